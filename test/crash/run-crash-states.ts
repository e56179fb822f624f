/**
 * `node test/crash/run-crash-states.ts [--seeds 4] [--seed 1] [--life PART] [--subsets 12] [--drops 60]` checks the
 * crash states of every scenario, or of those whose name contains PART, and records the outcome in results/. If a step
 * has more than `--subsets` unsynced changes, `--drops` of its states are sampled.
 */
import { parseArgs } from 'node:util';
import { recordRun } from '../support/nodes/recovery-results.ts';
import { type ExplorationResult, exhaustive, explore } from './states/crash-life.ts';
import { lives } from './states/lives.ts';

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '4' },
    seed: { type: 'string', default: '1' },
    subsets: { type: 'string', default: String(exhaustive.allSubsetsUpTo) },
    drops: { type: 'string', default: String(exhaustive.dropsPerStep) },
    life: { type: 'string', default: '' },
  },
});
const firstSeed = Number(values.seed);
const seeds = Number(values.seeds);
const choices = { ...exhaustive, allSubsetsUpTo: Number(values.subsets), dropsPerStep: Number(values.drops) };

await recordRun('crash-states', { firstSeed, seeds, ...choices }, async () => {
  const explored: (ExplorationResult & { readonly life: string; readonly seed: number })[] = [];
  for (const { name, life } of lives.filter((each) => each.name.includes(values.life))) {
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      explored.push({ life: name, seed, ...(await explore(name, life, seed, choices)) });
      console.log(JSON.stringify(explored.at(-1)));
    }
  }
  return { states: explored.reduce((sum, { states, killed }) => sum + states + killed, 0), explored };
});
