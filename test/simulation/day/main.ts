/** Simulates a day of soak test load: `node test/simulation/day/main.ts [--hours 24] [--seed 1] [--out PATH]`. */
import { parseArgs } from 'node:util';
import { reportVerdict, saverOf } from '#bench/soak/outcome.ts';
import { simulateSoak } from './simulated-stage.ts';

const { values } = parseArgs({
  options: {
    hours: { type: 'string', default: '24' },
    seed: { type: 'string', default: '1' },
    out: { type: 'string', default: 'results/simulated-day' },
  },
});
const [forMs, seed] = [Number(values.hours) * 3_600_000, Number(values.seed)];
if (!(forMs > 0 && Number.isInteger(seed))) throw new Error('--hours takes a number above 0, and --seed a whole one');
/** Every run has this many beats, so a beat lasts one minute in a 24-hour run. */
const beats = 1440;
const save = saverOf(values.out, 'Three simulated nodes under a load of every kind');
const scenario = await simulateSoak({ seed, forMs, beatMs: Math.max(1000, Math.round(forMs / beats)) });
save(scenario);
reportVerdict(scenario);
