/** `npm run bench:mirror`: a mirror beside MirrorMaker 2, which is the peer here, and with 100,000 partitions. */
import { runParts } from '../steps.ts';
import { measureCopying } from './copying.ts';
import { measurePartitions } from './partitions.ts';

await runParts({ 'mirror-copying': measureCopying, 'mirror-partitions': measurePartitions }, [
  '--warm',
  '30',
  '--rounds',
  '7',
  '--max-gb',
  '0.5',
  '--ballast-gb',
  '6',
]);
