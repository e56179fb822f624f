/**
 * Parses the command lines of Apache Kafka's newer tools (kafka-storage, kafka-metadata-quorum, kafka-features ...):
 * subcommands, `-h`, required arguments, and errors that begin with the usage.
 */
import { type ParseArgsConfig, parseArgs } from 'node:util';
import { kafkaVersion } from './option-program.ts';
import { TextRequested, UsageError } from './usage-error.ts';

export interface Argument {
  /** Without dashes. */
  readonly name: string;
  readonly short?: string;
  /** The value's placeholder. Omit it for a flag. */
  readonly value?: string;
  readonly required?: true;
  /** May be given several times. */
  readonly multiple?: true;
  /** Consumes all values up to the next argument: `--props a=1 b=2`. Use with `multiple`. */
  readonly takesMany?: true;
  readonly help: string;
}

export interface Subcommand {
  readonly summary: string;
  readonly arguments: readonly Argument[];
  /** Groups of mutually exclusive arguments. A `required` group needs exactly one of its arguments. */
  readonly exclusive?: readonly { readonly names: readonly string[]; readonly required?: true }[];
  /** The placeholder for positional arguments, such as `FILE`. Without it, they are rejected. */
  readonly words?: string;
}

export interface Program<Name extends string> {
  /** The name shown in the usage, such as `kafka-storage`. */
  readonly name: string;
  readonly summary: string;
  readonly commands: Readonly<Record<Name, Subcommand>>;
  /** Arguments that may appear before or after the subcommand. */
  readonly common?: readonly Argument[];
  /** Mutually exclusive groups within `common`. */
  readonly exclusive?: Subcommand['exclusive'];
}

export class Arguments {
  readonly words: readonly string[];
  private readonly given: Readonly<Record<string, string | boolean | (string | boolean)[] | undefined>>;

  constructor(given: Arguments['given'], words: readonly string[]) {
    this.given = given;
    this.words = words;
  }

  has(name: string): boolean {
    return this.given[name] !== undefined;
  }

  value(name: string): string | undefined {
    return this.given[name] as string | undefined;
  }

  values(name: string): readonly string[] {
    return (this.given[name] ?? []) as string[];
  }
}

export interface Parsed<Name extends string> {
  readonly command: Name;
  readonly arguments: Arguments;
}

/** Throws UsageError, and TextRequested for `--help` and `--version`. */
export function parseProgram<Name extends string>(program: Program<Name>, parameters: readonly string[]): Parsed<Name> {
  if (asksForVersion(parameters)) throw new TextRequested(kafkaVersion);
  const names = Object.keys(program.commands) as Name[];
  const usage = `usage: ${[program.name, '[-h]', ...words(program.common ?? [])].join(' ')} {${names.join(',')}} ...`;
  const refuse = (why: string) => new UsageError(usage, `${program.name}: error: ${why}`);
  const at = commandIndex(program.common ?? [], parameters);
  const first = parameters[at];
  if (parameters.slice(0, at).some(asksForHelp) || (first !== undefined && asksForHelp(first))) {
    throw new TextRequested(programHelp(program, usage));
  }
  if (first === undefined) throw refuse('too few arguments');
  const command = completed(names, first);
  if (command === undefined) {
    throw refuse(`invalid choice: '${first}' (choose from ${names.map((name) => `'${name}'`).join(', ')})`);
  }
  const own = program.commands[command];
  const all: Subcommand = {
    ...own,
    arguments: [...(program.common ?? []), ...own.arguments],
    exclusive: [...(program.exclusive ?? []), ...(own.exclusive ?? [])],
  };
  // A prefix needs to be unique only among the arguments that Java accepts in its place.
  const rest = [
    ...inLongForms(program.common ?? [], parameters.slice(0, at)),
    ...inLongForms(own.arguments, parameters.slice(at + 1)),
  ];
  return { command, arguments: parseArguments(program.name, all, rest, command) };
}

/** Apache Kafka's tools of this kind reject `--version`, although its other tools support it. */
const asksForVersion = ([word, ...more]: readonly string[]): boolean => word === '--version' && more.length === 0;
const asksForHelp = (word: string): boolean => word === '-h' || word === '--help';

/** The index of the subcommand, after the common arguments and their values. */
function commandIndex(common: readonly Argument[], parameters: readonly string[]): number {
  let index = 0;
  while (index < parameters.length && parameters[index]!.startsWith('-')) {
    const word = inLongForm(common, parameters[index]!);
    const argument = common.find(({ name, short }) => word === `--${name}` || word === `-${short}`);
    index += argument?.value === undefined ? 1 : 2;
  }
  return index;
}

/** Parses the arguments of a subcommand, or of a command that has none. Throws the same errors as `parseProgram`. */
export function parseArguments(
  program: string,
  { summary, arguments: known, exclusive = [], words: positional }: Subcommand,
  parameters: readonly string[],
  subcommand?: string,
): Arguments {
  if (subcommand === undefined && asksForVersion(parameters)) throw new TextRequested(kafkaVersion);
  const behind = positional === undefined ? [] : [positional];
  const usage = [
    'usage:',
    program,
    ...(subcommand === undefined ? [] : [subcommand]),
    '[-h]',
    ...words(known),
    ...behind,
  ];
  const refuse = (why: string) => new UsageError(usage.join(' '), `${program}: error: ${why}`);
  const options: NonNullable<ParseArgsConfig['options']> = { help: { type: 'boolean', short: 'h' } };
  for (const { name, short, value, multiple } of known) {
    const type = value === undefined ? 'boolean' : 'string';
    options[name] = { type, multiple: multiple ?? false, ...(short === undefined ? {} : { short }) };
  }
  let parsed: ReturnType<typeof parseArgs>;
  try {
    const args = withNegativeNumbers(known, expandMultiValues(known, inLongForms(known, parameters)));
    parsed = parseArgs({ args, options, strict: true, allowPositionals: positional !== undefined });
  } catch (error) {
    throw refuse((error as Error).message);
  }
  const { values, positionals } = parsed;
  if (values.help === true) throw new TextRequested(argumentsHelp(usage.join(' '), summary, known));
  const label = (name: string) => flagsOf(known.find((each) => each.name === name)!).join('/');
  for (const { names, required } of exclusive) {
    const both = names.filter((name) => values[name] !== undefined);
    if (both.length > 1) throw refuse(`argument ${label(both[1]!)}: not allowed with argument ${label(both[0]!)}`);
    if (both.length === 0 && required) throw refuse(`one of the arguments ${names.map(label).join(' ')} is required`);
  }
  const missing = known.find(({ name, required }) => required === true && values[name] === undefined);
  if (missing !== undefined) throw refuse(`argument ${flagsOf(missing).join('/')} is required`);
  return new Arguments(values, positionals);
}

/** The name itself, or the only one that begins with `text`. */
function completed<Name extends string>(names: readonly Name[], text: string): Name | undefined {
  const longer = names.filter((name) => name.startsWith(text));
  return longer.length === 1 && text !== '' ? longer[0] : longer.find((name) => name === text);
}

function inLongForms(known: readonly Argument[], parameters: readonly string[]): string[] {
  const end = parameters.includes('--') ? parameters.indexOf('--') : parameters.length;
  return parameters.map((word, at) => (at < end ? inLongForm(known, word) : word));
}

/** Rewrites the forms that Java's argparse4j accepts and `parseArgs` does not: `-t=VALUE`, and unique prefixes. */
function inLongForm(known: readonly Argument[], word: string): string {
  const [, dashes, text, value = ''] = /^(--?)([^=]+)(=.*)?$/s.exec(word) ?? [];
  if (text === undefined) return word;
  const name =
    dashes === '--'
      ? completed(['help', ...known.map((each) => each.name)], text)
      : known.find(({ short }) => short === text && value !== '')?.name;
  return name === undefined ? word : `--${name}${value}`;
}

/** Repeats the name of a `takesMany` argument before each of its values. */
function expandMultiValues(known: readonly Argument[], parameters: readonly string[]): string[] {
  const named: string[] = [];
  let current: Argument | undefined;
  for (const word of parameters) {
    const isName = word.startsWith('--');
    if (isName) current = known.find(({ name, takesMany }) => takesMany === true && word === `--${name}`);
    if (current === undefined) named.push(word);
    else if (!isName) named.push(`--${current.name}=${word}`);
  }
  return named;
}

/** `parseArgs` mistakes the `-1` in `--throughput -1` for an option, so rewrite it as `--throughput=-1`. */
function withNegativeNumbers(known: readonly Argument[], parameters: readonly string[]): string[] {
  const joined: string[] = [];
  for (const word of parameters) {
    const before = joined.at(-1);
    const argument = known.find(({ name, short }) => before === `--${name}` || before === `-${short}`);
    if (/^-\d+(\.\d+)?$/.test(word) && argument?.value !== undefined) {
      joined[joined.length - 1] = `--${argument.name}=${word}`;
    } else joined.push(word);
  }
  return joined;
}

/** Long name first, as Apache Kafka's commands write them. */
function flagsOf({ name, short }: Argument): string[] {
  return [`--${name}`, ...(short === undefined ? [] : [`-${short}`])];
}

function words(known: readonly Argument[]): string[] {
  return known.map(({ name, value, required }) => {
    const shown = value === undefined ? `--${name}` : `--${name} ${value}`;
    return required === true ? shown : `[${shown}]`;
  });
}

function programHelp({ summary, commands }: Program<string>, usage: string): string {
  const width = Math.max(22, ...Object.keys(commands).map((name) => name.length + 2));
  const lines = Object.entries(commands).map(([name, command]) => `  ${name.padEnd(width)}${command.summary}`);
  return [usage, '', summary, '', ...lines].join('\n');
}

function argumentsHelp(usage: string, summary: string, known: readonly Argument[]): string {
  const lines = known.flatMap((argument) => [
    `  ${[`--${argument.name} ${argument.value ?? ''}`.trimEnd(), ...flagsOf(argument).slice(1)].join(', ')}`,
    `      ${argument.help}`,
  ]);
  return [usage, '', summary, ...(lines.length > 0 ? ['', ...lines] : [])].join('\n');
}
