/** The command line of `kafka-e2e-latency.sh`. */

import { CommandError } from '#features/common/command-error.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { fileAndValues, type PropertyValues } from '../../kit/property-values.ts';

export interface LatencyOptions {
  readonly bootstrap: string;
  readonly topic: string;
  readonly recordCount: number;
  readonly acks: string;
  readonly valueBytes: number;
  /** 0: records have no key. */
  readonly keyBytes: number;
  readonly headerCount: number;
  readonly headerKeyBytes: number;
  /** -1: header values are null. */
  readonly headerValueBytes: number;
  readonly properties: PropertyValues;
}

const program: OptionProgram = {
  summary: 'Write records one by one, and measure how long each takes to be read.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic; it is created if it does not exist. Required.' },
    { name: 'num-records', value: 'count', help: 'How many records to write. Required.' },
    { name: 'producer-acks', value: 'acks', help: "The producer's acks: all or 1. Required." },
    { name: 'record-size', value: 'bytes', help: 'The size of each value. Required.' },
    { name: 'record-key-size', value: 'bytes', isValueOptional: true, help: 'The size of each key; none by default.' },
    { name: 'num-headers', value: 'count', isValueOptional: true, help: 'How many headers a record has.' },
    { name: 'record-header-key-size', value: 'bytes', isValueOptional: true, help: 'The size of each header key.' },
    {
      name: 'record-header-size',
      value: 'bytes',
      isValueOptional: true,
      help: 'The size of each header value; -1 for null.',
    },
    {
      name: 'command-config',
      value: 'file',
      isValueOptional: true,
      help: 'A file of client properties.',
    },
  ],
};

/** The argument order of the legacy positional command line. */
const positional = ['bootstrap-server', 'topic', 'num-records', 'producer-acks', 'record-size', 'command-config'];
const required = positional.slice(0, 5);

function toNamedArguments(parameters: readonly string[], say: (line: string) => void): readonly string[] {
  const isNamed = parameters.some((word) => word.startsWith('--'));
  if (isNamed || parameters.length === 0) return parameters;
  if (parameters.length < 5 || parameters.length > 6) {
    throw new CommandError(
      `Invalid number of arguments. Expected 5 or 6 positional arguments, but got ${parameters.length}. Usage: bootstrap-server topic num-records producer-acks record-size [optional] command-config`,
    );
  }
  say(
    'WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named arguments instead: --bootstrap-server, --topic, --num-records, --producer-acks, --record-size, --command-config',
  );
  return parameters.flatMap((word, index) => [`--${positional[index]}`, word]);
}

/** Throws CommandError and TextRequested. */
export function parseLatencyOptions(parameters: readonly string[], say: (line: string) => void): LatencyOptions {
  const parsed = parseOptionProgram(program, toNamedArguments(parameters, say));
  requireOptions(parsed, ...required);
  const acks = parsed.value('producer-acks')!;
  if (acks !== 'all' && acks !== '1') {
    throw new OptionError(
      "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or 'all'.",
    );
  }
  const recordCount = parsed.integer('num-records')!;
  if (recordCount <= 0) throw new OptionError('Value for --num-records must be a positive integer.');
  return {
    bootstrap: requireAddresses(parsed.value('bootstrap-server')),
    topic: parsed.value('topic')!,
    recordCount,
    acks,
    valueBytes: size(parsed, 'record-size'),
    keyBytes: size(parsed, 'record-key-size'),
    headerKeyBytes: size(parsed, 'record-header-key-size'),
    headerValueBytes: size(parsed, 'record-header-size', -1),
    headerCount: size(parsed, 'num-headers'),
    properties: fileAndValues(parsed.value('command-config'), []),
  };
}

function size(parsed: ParsedOptions, name: string, min = 0): number {
  const value = parsed.integer(name) ?? 0;
  if (value >= min) return value;
  const nullable = min < 0 ? ' or -1 for null header value' : '';
  throw new OptionError(`Value for --${name} must be a non-negative integer${nullable}.`);
}
