/** Handles `--help`, `--version` and usage errors for the commands that use `option-parser.ts`. */

import { CommandError } from '#features/common/command-error.ts';
import { type Option, OptionError, optionsHelp, type ParsedOptions, parseOptions } from './option-parser.ts';
import { TextRequested } from './usage-error.ts';

/** The release of Apache Kafka whose commands ours match; `--version` prints it. */
export const kafkaVersion = '4.4.0';

export interface OptionProgram {
  readonly summary: string;
  /** Without `--help` and `--version`, which every command has. */
  readonly options: readonly Option[];
}

const common: readonly Option[] = [
  { name: 'help', help: 'Show this help.' },
  { name: 'version', help: 'Show the release of Apache Kafka that this command matches.' },
];

/**
 * Throws TextRequested for `--version`. For `--help` or an empty command line, throws CommandError with the help text,
 * because Apache Kafka's commands exit with status 1 there.
 */
export function parseOptionProgram({ summary, options }: OptionProgram, parameters: readonly string[]): ParsedOptions {
  const known = [...options, ...common];
  const parsed = parseOptions(known, parameters);
  if (parameters.length === 0 || parsed.has('help')) throw new CommandError(`${summary}\n${optionsHelp(known)}`);
  if (parsed.has('version')) throw new TextRequested(kafkaVersion);
  return parsed;
}

/**
 * Throws OptionError unless exactly one of the actions is given.
 *
 * @param text the actions as the error names them.
 */
export function requireOneAction<Action extends string>(
  parsed: ParsedOptions,
  actions: readonly Action[],
  text = actions.map((name) => `--${name}`).join(', '),
): Action {
  const [action, ...others] = actions.filter((name) => parsed.has(name));
  if (action !== undefined && others.length === 0) return action;
  throw new OptionError(`Command must include exactly one action: ${text}`);
}
