/** Reads script.txt, whose header explains its syntax, and the recordings of its steps. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Outcome } from './outcome.ts';

/** Oldest first. */
export const releases = ['f2bcebd7', '05d2930f', 'a2cd0355', '48777d56', '1c8325e0', 'bef9a4cc'];

export interface Step {
  /** The line's text, with a number added to repeated lines. */
  readonly name: string;
  /** The index of the first release that can run this step. */
  readonly since: number;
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
      const [, pluses, tilde, text] = /^(\+*)(~?) ?(.*)$/.exec(line)!;
      const [, caller = 'admin', action, input, captured] = /^(?:(\w+): )?(.*?)(?: << (.*?))?(?: >> (\w+))?$/.exec(
        text,
      )!;
      const count = (counts.get(text) ?? 0) + 1;
      counts.set(text, count);
      const name = count === 1 ? text : `${text} #${count}`;
      return {
        name,
        since: pluses.length,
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

export const recordingPath = (release: string): string => join(import.meta.dirname, `${release}.jsonl`);

/** A file has only the steps whose outcome is new or differs from the previous release. */
export function readRecording(release: string): Map<string, Outcome> {
  const texts = releases
    .slice(0, releases.indexOf(release) + 1)
    .map((each) => readFileSync(recordingPath(each), 'utf8'));
  return new Map(texts.flatMap((text) => text.split('\n').filter(Boolean)).map((line) => JSON.parse(line)));
}
