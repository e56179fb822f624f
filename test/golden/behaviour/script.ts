/** Reads script.txt, whose header explains its syntax, and the last release's recording of its steps. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Outcome } from './outcome.ts';

export interface Step {
  /** The line's text, with a number added to repeated lines. */
  readonly name: string;
  readonly isRepeatable: boolean;
  readonly caller: string;
  readonly action: string;
  readonly input: string | undefined;
  readonly captured: string | undefined;
}

export function readScript(): Step[] {
  const lines = readFileSync(join(import.meta.dirname, 'script.txt'), 'utf8').split('\n');
  const counts = new Map<string, number>();
  return lines
    .filter((line) => /^[^#]/.test(line))
    .flatMap(expand)
    .map((line) => {
      const [, tilde, text] = /^(~?) ?(.*)$/.exec(line)!;
      const [, caller = 'admin', action, input, captured] = /^(?:(\w+): )?(.*?)(?: << (.*?))?(?: >> (\w+))?$/.exec(
        text,
      )!;
      const count = (counts.get(text) ?? 0) + 1;
      counts.set(text, count);
      const name = count === 1 ? text : `${text} #${count}`;
      return {
        name,
        isRepeatable: tilde !== '' || action.startsWith('GET '),
        caller,
        action,
        input,
        captured,
      };
    });
}

function expand(line: string): string[] {
  const match = /\(([^()]*\|[^()]*)\)/.exec(line);
  return match === null ? [line] : match[1].split('|').flatMap((each) => expand(line.replace(match[0], () => each)));
}

export const recordingPath = join(import.meta.dirname, 'release.jsonl');

export function readRecording(): Map<string, Outcome> {
  const lines = readFileSync(recordingPath, 'utf8').trim().split('\n');
  return new Map(lines.map((line) => JSON.parse(line)));
}
