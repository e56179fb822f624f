/** Renders the documentation of the soak tests whose samples are in results/. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSeconds } from '#bench/progress.ts';
import type { Timeline } from '#bench/soak/soak.ts';
import { verdictOf } from '#bench/soak/stability.ts';
import { repositoryRoot } from '../source-files.ts';

const soaks = [
  { file: 'soak', what: 'Three real nodes', command: 'npm run soak' },
  { file: 'simulated-day', what: 'Three simulated nodes', command: 'node test/simulation/day/main.ts' },
] as const;

/** Renders one line per soak test, with its chart. */
export function renderSoaks(directory = join(repositoryRoot, 'results')): string {
  const lines = soaks.map(({ file, what, command }) => {
    const path = join(directory, `${file}.json`);
    if (!existsSync(path)) return `- ${what} (\`${command}\`): no run is recorded.`;
    const scenario: Timeline = JSON.parse(readFileSync(path, 'utf8'));
    const length = formatSeconds((scenario.samples.at(-1)?.atMs ?? 0) / 1000);
    const said = `- ${what} for ${length} (\`${command}\`): ${verdictOf(scenario)}`;
    return `${said}.\n\n  ![chart](../../results/${file}.svg)\n`;
  });
  return lines.join('\n');
}
