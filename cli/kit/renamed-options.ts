/** Renamed options (KIP-1147). The old name is accepted with a warning, but not together with the new one. */
import { OptionError, type ParsedOptions } from './option-parser.ts';

export interface RenamedOption {
  readonly old: string;
  readonly now: string;
}

/** Throws OptionError if both names are given. The message lists them in argument order. */
export function rejectBothNames(parsed: ParsedOptions, first: string, second: string): void {
  if (parsed.has(first) && parsed.has(second)) {
    throw new OptionError(`Options --${first} and --${second} cannot be specified together.`);
  }
}

/** Writes a warning for each older name that is given; `opening` is the word before the name. */
export function warnOfOldNames(
  parsed: ParsedOptions,
  options: readonly RenamedOption[],
  opening: 'Warning:' | 'Option',
  say: (line: string) => void,
): void {
  for (const { old, now } of options) {
    if (parsed.has(old)) {
      say(`${opening} --${old} is deprecated and will be removed in a future version. Use --${now} instead.`);
    }
  }
}

/** The values under either name. */
export function valuesOf(parsed: ParsedOptions, { old, now }: RenamedOption): readonly string[] {
  return [...parsed.values(old), ...parsed.values(now)];
}
