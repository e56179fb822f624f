import { didYouMean } from '../base/similar-word.ts';
import { parseOverride } from '../metadata/config/properties.ts';

/** The command line of a node. */
export interface CommandLine {
  /** The properties file as it was given; undefined without one. */
  readonly file: string | undefined;
  readonly overrides: ReadonlyMap<string, string>;
  /** The client port. 0 selects an ephemeral port, and undefined keeps the configured one. */
  readonly port: number | undefined;
  /** Print only one line of JSON to standard output, when the node is ready. */
  readonly isJson: boolean;
}

export class UsageError extends Error {}

const usage = 'millrace [start] [server.properties] [--override key=value]… [--port N] [--json]';

/** Includes the options of other commands, which can appear as the first argument. */
const options = [
  '--override',
  '--port',
  '--json',
  '--faults',
  '--help',
  '--version',
  '--server',
  '--format',
  '--command-config',
];

/** Parses the arguments after `millrace`. Throws UsageError. */
export function readCommandLine(words: readonly string[]): CommandLine {
  const rest = words[0] === 'start' ? words.slice(1) : [...words];
  const overrides = new Map<string, string>();
  let file: string | undefined;
  let port: number | undefined;
  let isJson = false;
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--override') overrides.set(...parseOverride(valueAfter(word, 'key=value', rest)));
    else if (word === '--port') port = portOf(valueAfter(word, 'a port', rest));
    else if (word === '--json') isJson = true;
    else if (word.startsWith('-'))
      throw new UsageError(`unknown option ${word}${didYouMean(word, options)}; usage: ${usage}`);
    else if (file !== undefined)
      throw new UsageError(`only one properties file is allowed, but ${word} is a second one`);
    else file = word;
  }
  return { file, overrides, port, isJson };
}

function valueAfter(option: string, value: string, rest: string[]): string {
  const word = rest.shift();
  if (word === undefined) throw new UsageError(`${option} takes ${value}`);
  return word;
}

function portOf(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN;
  if (!(port <= 65_535)) throw new UsageError(`--port takes a number from 0 to 65535, not ${text}`);
  return port;
}
