/** Arguments shared by the verifiable producer and consumer. */
import { type Argument, type Arguments, parseArguments } from '../../kit/argument-parser.ts';
import { fileAndValues } from '../../kit/property-values.ts';
import { UsageError } from '../../kit/usage-error.ts';

export interface VerifiableProgram {
  readonly name: string;
  readonly summary: string;
  readonly arguments: readonly Argument[];
  /** The older name of `--command-config`. */
  readonly oldConfig: string;
}

export class VerifiableArguments {
  readonly properties: Map<string, string>;
  private readonly program: VerifiableProgram;
  private readonly given: Arguments;

  constructor(program: VerifiableProgram, given: Arguments, warn: (line: string) => void) {
    this.program = program;
    this.given = given;
    const { oldConfig } = program;
    if (given.has(oldConfig)) {
      if (given.has('command-config'))
        throw this.usageError(`--${oldConfig} and --command-config cannot be specified together.`);
      warn(
        `Option --${oldConfig} has been deprecated and will be removed in a future version. Use --command-config instead.`,
      );
    }
    this.properties = fileAndValues(given.value('command-config') ?? given.value(oldConfig), []);
  }

  has(name: string): boolean {
    return this.given.has(name);
  }

  text(name: string): string | undefined {
    return this.given.value(name);
  }

  /** Throws UsageError. */
  integer(name: string): number | undefined {
    const text = this.given.value(name);
    if (text === undefined || /^[+-]?\d{1,15}$/.test(text)) return text === undefined ? undefined : Number(text);
    throw this.usageError(`argument --${name}: could not convert '${text}' to a whole number`);
  }

  /** Returns Infinity if the value is negative or missing. */
  limit(name: string): number {
    const value = this.integer(name) ?? -1;
    return value < 0 ? Number.POSITIVE_INFINITY : value;
  }

  private usageError(why: string): UsageError {
    return new UsageError(`usage: ${this.program.name} [-h] ...`, `${this.program.name}: error: ${why}`);
  }
}

/** Throws UsageError and TextRequested. */
export function parseVerifiable(
  program: VerifiableProgram,
  parameters: readonly string[],
  warn: (line: string) => void,
): VerifiableArguments {
  const known: readonly Argument[] = [
    {
      name: 'bootstrap-server',
      value: 'HOST:PORT',
      required: true,
      help: 'Brokers to connect to, separated by commas.',
    },
    ...program.arguments,
    { name: 'command-config', value: 'FILE', help: 'A file of client properties.' },
    { name: program.oldConfig, value: 'FILE', help: 'Deprecated alias of --command-config.' },
  ];
  const parsed = parseArguments(program.name, { summary: program.summary, arguments: known }, parameters);
  return new VerifiableArguments(program, parsed, warn);
}
