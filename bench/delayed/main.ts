/** `npm run bench:delayed`: 100,000 records that become due within a minute, with kill -9 in the middle. */
import { runParts } from '../steps.ts';
import { measureDelays } from './lateness.ts';

await runParts(
  {
    'delayed-1-node': (options, progress) => measureDelays(1, options, progress),
    'delayed-3-nodes': (options, progress) => measureDelays(3, options, progress),
  },
  ['--rounds', '3', '--seconds', '60'],
);
