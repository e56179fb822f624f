/** `npm run bench -- claims`: tests published claims about Apache Kafka's speed, alternating between it and Millrace. */

import { hostname, tmpdir } from 'node:os';
import { storageKindsOf } from '../memory-disk.ts';
import { readOptions, takeOptions, usualWarmSeconds, wordsOf } from '../options.ts';
import { runMain } from '../run-main.ts';
import { runSteps } from '../steps.ts';
import { writePage } from '../stored.ts';
import { measures } from './measure.ts';

const usage = `usage: npm run bench -- claims [options]      each claim in memory and on a disk: about three hours
  --on memory|disk    only there
  --disk DIR          a directory on a disk (${tmpdir()})
  --memory DIR        a directory in memory (by default the same as in \`npm run bench\`)
  --out PAGE          an HTML page with charts (.cache/bench/claims.html)
  --list --only NAME --rounds N (5) --seconds S (2) --warm-up S (0.7) --warm S (${usualWarmSeconds}) --ballast-gb N --shards N
  --no-ours --no-peer --results FILE   as in \`npm run bench\`
`;
const defaults = `--rounds 5 --first-rounds 1 --seconds 2 --warm-up 0.7 --warm ${usualWarmSeconds} --no-sink`.split(
  ' ',
);

await runMain(async () => {
  const { values, rest } = takeOptions(process.argv.slice(2), ['on', 'disk', 'memory', 'out']);
  if (rest.includes('--help')) return void process.stdout.write(usage);
  const { on, disk = tmpdir(), memory, out = '.cache/bench/claims.html' } = values;
  const steps = storageKindsOf(on).flatMap((place) => {
    const root = wordsOf({ disk, 'log-root': memory }, [place === 'disk' ? 'disk' : 'log-root']);
    const options = readOptions([...defaults, ...rest, ...root], hostname())!;
    const suffix = `${place === 'disk' ? ' disk' : ''}${options.shards === undefined ? '' : ` shards=${options.shards}`}`;
    const chosen = Object.entries(measures).filter(([name]) => name.includes(options.only));
    return chosen.map(([name, measure]) => ({ name: `claim ${name}${suffix}`, options, measure }));
  });
  const lines = await runSteps(steps);
  if (lines.length > 0) writePage(lines, out);
});
