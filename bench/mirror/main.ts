/**
 * `npm run bench -- mirror`: compares a mirror with MirrorMaker 2 as the peer, and measures it with 100,000 partitions.
 */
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
