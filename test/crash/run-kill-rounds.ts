/**
 * `node test/crash/run-kill-rounds.ts [--rounds 50] [--seed 9]` runs kill -9 under load, and appends a line to
 * results/.
 */
import { parseArgs } from 'node:util';
import { runKillRounds } from '../support/nodes/kill-rounds.ts';
import { recordRun } from '../support/nodes/recovery-results.ts';

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '50' }, seed: { type: 'string', default: '9' } },
});
const options = { rounds: Number(values.rounds), seed: Number(values.seed) };
await recordRun('kill-rounds', options, (t) => runKillRounds(options, t));
