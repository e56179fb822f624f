/** Renders the documentation of the soak tests whose samples are in results/published. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSeconds } from '#bench/progress.ts';
import { publishedDirectory } from '#bench/published/runs.ts';
import type { Timeline } from '#bench/soak/soak.ts';
import { verdictOf } from '#bench/soak/stability.ts';

const threeShards = ['num.io.threads', 'millrace.shards.min', 'millrace.shards.max'].map(
  (key) => `--property ${key}=3`,
);
const soaks = [
  {
    file: 'soak',
    what: 'Three real nodes with three shards each, mutual TLS and ACLs',
    command: `npm run bench -- soak --minutes 121 --secured ${threeShards.join(' ')}`,
  },
  { file: 'simulated-day', what: 'Three simulated nodes', command: 'node test/simulation/day/main.ts' },
] as const;

/** Renders one line per soak test, with its chart. */
export function renderSoaks(directory = publishedDirectory): string {
  const lines = soaks.map(({ file, what, command }) => {
    const path = join(directory, `${file}.json`);
    if (!existsSync(path)) return `- ${what} (\`${command}\`): no run is recorded.`;
    const scenario: Timeline & { at: string; commit: string; dirty: boolean } = JSON.parse(readFileSync(path, 'utf8'));
    const length = formatSeconds((scenario.samples.at(-1)?.atMs ?? 0) / 1000);
    const origin = `commit ${scenario.commit}${scenario.dirty ? '-dirty' : ''}, ${scenario.at.slice(0, 10)}`;
    const said = `- ${what}, for ${length} (\`${command}\`; ${origin}): ${verdictOf(scenario)}`;
    return `${said}.\n\n  ![chart](../../results/published/${file}.svg)\n`;
  });
  return lines.join('\n');
}
