/**
 * Parses the option syntax of most Apache Kafka commands: `--name value`, `--name=value`, unique prefixes, and one dash
 * instead of two. The error messages match theirs.
 */
import { CommandError } from '#features/common/command-error.ts';

export interface Option {
  /** Without dashes. A name of one letter may be combined with others: `-ab`. */
  readonly name: string;
  /** Other names of the same option. */
  readonly aliases?: readonly string[];
  /** The value's placeholder in the help text. Omit it for a flag. */
  readonly value?: string;
  /** The value may be left out. */
  readonly isValueOptional?: true;
  /** The help text. Options without one are accepted but hidden. */
  readonly help?: string;
}

/** An invalid command line. Each command decides what it prints beside the message. */
export class OptionError extends CommandError {}

export class ParsedOptions {
  /** The positional arguments. */
  readonly words: readonly string[];
  /** The option names in command-line order. */
  readonly order: readonly string[];
  private readonly given: ReadonlyMap<string, readonly string[]>;

  constructor(
    given: ReadonlyMap<string, readonly string[]>,
    words: readonly string[],
    order: readonly string[] = [...given.keys()],
  ) {
    this.given = given;
    this.words = words;
    this.order = order;
  }

  has(name: string): boolean {
    return this.given.has(name);
  }

  /** The value of a single-valued option. Throws OptionError if the option is repeated. */
  value(name: string): string | undefined {
    const values = this.values(name);
    if (values.length > 1) {
      throw new OptionError(`Found multiple arguments for option ${name}, but you asked for only one`);
    }
    return values[0];
  }

  /** Like `value`, for integers. Throws OptionError. */
  integer(name: string): number | undefined {
    const text = this.value(name);
    if (text === undefined) return undefined;
    const number = Number(text);
    if (!/^[+-]?\d+$/.test(text) || !Number.isSafeInteger(number)) {
      throw new OptionError(`Cannot parse argument '${text}' of option ${name}`);
    }
    return number;
  }

  /** All values, in their order. */
  values(name: string): readonly string[] {
    return this.given.get(name) ?? [];
  }
}

/** Throws OptionError. */
export function parseOptions(options: readonly Option[], parameters: readonly string[]): ParsedOptions {
  const names = new Map(options.flatMap((option) => namesOf(option).map((name) => [name, option] as const)));
  const given = new Map<string, string[]>();
  const words: string[] = [];
  const order: string[] = [];
  const rest = [...parameters].reverse();
  const take = (option: Option, name: string, inline: string | undefined): void => {
    order.push(option.name);
    const values = given.get(option.name) ?? [];
    given.set(option.name, values);
    if (option.value === undefined) {
      // Java ignores the value of a flag, so `--execute=false` would execute.
      if (inline !== undefined && !/^(true)?$/i.test(inline))
        throw new OptionError(`Option ${name} does not take an argument`);
      return;
    }
    if (inline !== undefined) values.push(inline);
    else if (option.isValueOptional === true) {
      if (rest.length > 0 && (!looksLikeOption(rest.at(-1)!) || /^-\d+$/.test(rest.at(-1)!))) values.push(rest.pop()!);
    } else if (rest.length === 0) throw new OptionError(`Option ${name} requires an argument`);
    else values.push(rest.pop()!);
  };
  while (rest.length > 0) {
    const word = rest.pop()!;
    if (word === '--') {
      words.push(...rest.reverse());
      break;
    }
    if (!looksLikeOption(word)) {
      words.push(word);
      continue;
    }
    const [, dashes, name, , inline] = /^(--?)([^=]*)(=(.*))?$/s.exec(word)!;
    const option = findOption(names, name);
    if (option !== undefined) take(option, name, inline);
    else if (dashes === '-')
      for (const letter of shortOptions(names, word.slice(1))) take(letter, letter.name, undefined);
    else throw new OptionError(`${name} is not a recognized option`);
  }
  return new ParsedOptions(given, words, order);
}

function looksLikeOption(word: string): boolean {
  return word.startsWith('-') && word !== '-';
}

function namesOf(option: Option): readonly string[] {
  return [option.name, ...(option.aliases ?? [])];
}

function findOption(names: ReadonlyMap<string, Option>, name: string): Option | undefined {
  const exact = names.get(name);
  if (exact !== undefined || name === '') return exact;
  const longer = new Set([...names].filter(([each]) => each.startsWith(name)).map(([, option]) => option));
  return longer.size === 1 ? [...longer][0] : undefined;
}

/** Resolves combined single-letter options, such as `-ab`. */
function shortOptions(names: ReadonlyMap<string, Option>, text: string): Option[] {
  return [...text].map((letter) => {
    const option = names.get(letter);
    if (option === undefined) throw new OptionError(`${letter} is not a recognized option`);
    return option;
  });
}

/** Throws OptionError unless all of these options are given. */
export function requireOptions(parsed: ParsedOptions, ...names: readonly string[]): void {
  for (const name of names) {
    if (!parsed.has(name)) throw new OptionError(`Missing required argument "[${name}]"`);
  }
}

/** Throws OptionError if `name` is given together with one of the others. */
export function rejectConflictingOptions(parsed: ParsedOptions, name: string, others: readonly string[]): void {
  const other = parsed.has(name) ? others.find((each) => parsed.has(each)) : undefined;
  if (other !== undefined) throw new OptionError(`Option "[${name}]" can't be used with option "[${other}]"`);
}

/** Formats the options and their help in two columns, wrapped to `width`. */
export function optionsHelp(options: readonly Option[], width = 100): string {
  const shown = options.filter(({ help }) => help !== undefined).sort((a, b) => (a.name < b.name ? -1 : 1));
  const rows = shown.map((option) => {
    const names = namesOf(option).map((name) => (name.length === 1 ? `-${name}` : `--${name}`));
    return [`${names.join(', ')}${valueText(option)}`, option.help!] as const;
  });
  const left = Math.min(44, Math.max(6, ...rows.map(([name]) => name.length))) + 2;
  const lines = [['Option', 'Description'] as const, ...rows].flatMap(([name, help]) => {
    const texts = wrap(help, width - left);
    if (name.length > left - 2) return [name, ...texts.map((text) => ' '.repeat(left) + text)];
    return texts.map((text, index) => (index === 0 ? name : '').padEnd(left) + text);
  });
  return lines.join('\n');
}

function valueText({ value, isValueOptional }: Option): string {
  if (value === undefined) return '';
  return isValueOptional === true ? ` [${value}]` : ` <${value}>`;
}

function wrap(text: string, width: number): string[] {
  const lines = [''];
  for (const word of text.split(' ')) {
    const line = lines.at(-1)!;
    if (line === '') lines[lines.length - 1] = word;
    else if (line.length + 1 + word.length <= width) lines[lines.length - 1] = `${line} ${word}`;
    else lines.push(word);
  }
  return lines;
}
