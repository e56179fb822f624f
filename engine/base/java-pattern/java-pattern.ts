import { PatternError } from './nodes.ts';
import { parsePattern } from './parse.ts';
import { compileProgram, type PatternProgram } from './program.ts';
import { maxEffort, run } from './run.ts';

/** The texts of a match's groups. The first is the whole match; those of groups that did not match are null. */
export type Groups = readonly (string | null)[];

/**
 * A Java regular expression, as used in Apache Kafka's configs. JavaScript interprets many of them differently.
 * Matching has a step limit, so no expression can hang a thread.
 */
export class JavaPattern {
  readonly groupCount: number;
  readonly groupNames: ReadonlyMap<string, number>;
  private readonly program: PatternProgram;

  /** Throws PatternError. */
  constructor(pattern: string) {
    const parsed = parsePattern(pattern);
    this.groupCount = parsed.groupCount;
    this.groupNames = parsed.groupNames;
    this.program = compileProgram(parsed);
  }

  /** Whether the whole text matches. Throws PatternEffortError. */
  matches(text: string): boolean {
    return run(this.program, codePointsOf(text), 0, true, { left: maxEffort }) !== null;
  }

  /** Replaces each match in the text. Throws PatternEffortError. */
  replaceAll(text: string, replacement: (groups: Groups) => string): string {
    const codes = codePointsOf(text);
    const effort = { left: maxEffort };
    const partOf = (from: number, to: number): string =>
      codes
        .slice(from, to)
        .map((code) => String.fromCodePoint(code))
        .join('');
    let result = '';
    let copied = 0;
    for (let start = 0; start <= codes.length; ) {
      const found = run(this.program, codes, start, false, effort);
      if (found === null) {
        start++;
        continue;
      }
      const [from, to] = [found[0]!, found[1]!];
      const groups = Array.from({ length: this.groupCount + 1 }, (_, group) => {
        const [first, end] = [found[2 * group]!, found[2 * group + 1]!];
        return first < 0 ? null : partOf(first, end);
      });
      result += partOf(copied, from) + replacement(groups);
      copied = to;
      start = to > from ? to : to + 1;
    }
    return result + partOf(copied, codes.length);
  }
}

/** Returns why a pattern is invalid, or null if it is valid. */
export function patternError(pattern: string): string | null {
  try {
    compileProgram(parsePattern(pattern));
    return null;
  } catch (error) {
    if (error instanceof PatternError) return error.message;
    throw error;
  }
}

function codePointsOf(text: string): number[] {
  return Array.from(text, (letter) => letter.codePointAt(0)!);
}
