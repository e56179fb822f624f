/** The command line of `kafka-producer-perf-test.sh`. */
import type { ProducerSettings } from '#client/producer.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { type Argument, type Arguments, parseArguments, type Subcommand } from '../../kit/argument-parser.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { producerSettings } from '../../kit/client-settings.ts';
import { fileAndValues } from '../../kit/property-values.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { UsageError } from '../../kit/usage-error.ts';
import {
  type BytesGenerator,
  keys,
  monotonicPayloads,
  payloadsOfFile,
  randomNumbers,
  randomPayloads,
} from './payloads.ts';

export interface PerfOptions {
  readonly topic: string;
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly producer: ProducerSettings;
  readonly recordCount: number;
  /** Records per second; Infinity for no limit. */
  readonly throughput: number;
  readonly warmupCount: number;
  readonly intervalMs: number;
  readonly showsMetrics: boolean;
  readonly payload: BytesGenerator;
  readonly key: BytesGenerator;
}

/** Enough to keep brokers busy. A larger buffer would only add queueing latency. */
const bufferBytes = 8 * 1024 * 1024;

const programName = 'kafka-producer-perf-test';
const properties = { value: 'KEY=VALUE', multiple: true, takesMany: true } as const;

const known: readonly Argument[] = [
  { name: 'bootstrap-server', value: 'HOST:PORT', help: 'Brokers to connect to, separated by commas.' },
  { name: 'topic', value: 'TOPIC', required: true, help: 'The topic to write to.' },
  { name: 'num-records', value: 'COUNT', required: true, help: 'How many records to send.' },
  { name: 'record-size', value: 'BYTES', help: 'Send records of this many random letters.' },
  { name: 'payload-file', value: 'FILE', help: 'Send lines of this file, in random order.' },
  { name: 'payload-monotonic', help: 'Send increasing numbers, starting at 0.' },
  {
    name: 'payload-delimiter',
    value: 'TEXT',
    help: 'The delimiter between payloads in the file; a newline by default.',
  },
  {
    name: 'throughput',
    value: 'RATE',
    required: true,
    help: 'The approximate maximum number of records per second; -1 for no limit.',
  },
  { name: 'command-property', ...properties, help: 'Producer properties, such as linger.ms=10 batch.size=65536.' },
  { name: 'command-config', value: 'FILE', help: 'A file of producer properties.' },
  { name: 'producer-props', ...properties, help: 'Deprecated alias of --command-property.' },
  { name: 'producer.config', value: 'FILE', help: 'Deprecated alias of --command-config.' },
  { name: 'print-metrics', help: 'Print producer metrics at the end.' },
  { name: 'transactional-id', value: 'ID', help: 'Not supported: this command does not use transactions.' },
  { name: 'transaction-duration-ms', value: 'MS', help: 'Not supported: this command does not use transactions.' },
  {
    name: 'warmup-records',
    value: 'COUNT',
    help: 'The number of warm-up records to exclude from the steady-state summary.',
  },
  { name: 'reporting-interval', value: 'MS', help: 'How often progress is printed; 5000 by default.' },
  {
    name: 'key-distribution',
    value: 'KIND',
    help: 'The key distribution: none (the default), range or random. See --record-key-range.',
  },
  { name: 'record-key-range', value: 'COUNT', help: 'The exclusive upper bound of the numeric keys.' },
  {
    name: 'random-seed',
    value: 'NUMBER',
    help: 'The seed for random payloads and keys; 0 by default.',
  },
];

const command: Subcommand = {
  summary: 'Measure how fast records can be written to a topic.',
  arguments: known,
  exclusive: [{ names: ['record-size', 'payload-file', 'payload-monotonic'], required: true }],
};

function usageError(why: string): UsageError {
  return new UsageError(
    `usage: ${programName} [-h] --topic TOPIC --num-records COUNT --throughput RATE ...`,
    `${programName}: error: ${why}`,
  );
}

function integer(given: Arguments, name: string): number | undefined {
  const text = given.value(name);
  if (text === undefined) return undefined;
  if (/^[+-]?\d{1,15}$/.test(text)) return Number(text);
  throw usageError(`argument --${name}: could not convert '${text}' to a whole number`);
}

/** Throws UsageError if the value is given but not positive. */
function positive(given: Arguments, name: string): number | undefined {
  const value = integer(given, name);
  if (value === undefined || value > 0) return value;
  throw usageError(`--${name} should be greater than zero.`);
}

/** Throws CommandError and TextRequested. */
export function parsePerfOptions(parameters: readonly string[], say: (line: string) => void): PerfOptions {
  const given = parseArguments(programName, command, parameters);
  const recordCount = positive(given, 'num-records')!;
  const warmupCount = Math.max(0, integer(given, 'warmup-records') ?? 0);
  if (warmupCount >= recordCount) {
    throw usageError(
      'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
    );
  }
  positive(given, 'record-size');
  const settings = producerProperties(given, say);
  if (given.has('transactional-id') || given.has('transaction-duration-ms')) {
    throw usageError('--transactional-id and --transaction-duration-ms: this command does not support transactions');
  }
  const throughput = integer(given, 'throughput')!;
  if (throughput === 0) throw usageError('--throughput 0 would send nothing; -1 stands for no limit.');
  const intervalMs = positive(given, 'reporting-interval') ?? 5000;
  const key = keysOf(given);
  return {
    topic: given.value('topic')!,
    bootstrap: requireAddresses(settings.get('bootstrap.servers')),
    connect: { clientId: 'perf-producer-client', ...toolSettings(settings) },
    producer: { bufferBytes, ...producerSettings(settings) },
    recordCount,
    throughput: throughput < 0 ? Number.POSITIVE_INFINITY : throughput,
    warmupCount,
    intervalMs,
    key,
    showsMetrics: given.has('print-metrics'),
    payload: payloadsOf(given, recordCount, say),
  };
}

function producerProperties(given: Arguments, say: (line: string) => void): Map<string, string> {
  const places = ['bootstrap-server', 'command-property', 'producer-props', 'producer.config', 'command-config'];
  if (!places.some((name) => given.has(name))) {
    throw usageError(
      'At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.',
    );
  }
  for (const [now, old] of [
    ['command-property', 'producer-props'],
    ['command-config', 'producer.config'],
  ] as const) {
    if (given.has(now) && given.has(old)) throw usageError(`--${now} and --${old} cannot be specified together.`);
    if (!given.has(old)) continue;
    say(`Option --${old} has been deprecated and will be removed in a future version. Use --${now} instead.`);
  }
  const words = [...given.values('producer-props'), ...given.values('command-property')];
  const invalid = words.find((word) => !/^[^=]+=/.test(word));
  if (invalid !== undefined) throw usageError(`Invalid property: ${invalid}`);
  const settings = fileAndValues(given.value('command-config') ?? given.value('producer.config'), words);
  const bootstrap = given.value('bootstrap-server');
  if (bootstrap !== undefined) settings.set('bootstrap.servers', bootstrap);
  return settings;
}

function payloadsOf(given: Arguments, recordCount: number, say: (line: string) => void): BytesGenerator {
  const random = randomNumbers(integer(given, 'random-seed') ?? 0);
  const file = given.value('payload-file');
  if (file !== undefined) {
    const delimiter = (given.value('payload-delimiter') ?? '\\n').replaceAll('\\n', '\n');
    return payloadsOfFile(file, delimiter, random, say);
  }
  return given.has('payload-monotonic')
    ? monotonicPayloads
    : randomPayloads(integer(given, 'record-size')!, recordCount, random);
}

function keysOf(given: Arguments): BytesGenerator {
  const range = positive(given, 'record-key-range');
  const distribution = given.value('key-distribution') ?? 'none';
  if (!['none', 'range', 'random'].includes(distribution)) {
    throw usageError(
      `argument --key-distribution: invalid choice: '${distribution}' (choose from 'none', 'range', 'random')`,
    );
  }
  if (distribution !== 'none' && range === undefined) {
    throw usageError("--record-key-range is required when --key-distribution is 'range' or 'random'.");
  }
  if (distribution === 'none' && range !== undefined) {
    throw usageError("--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
  }
  return keys(distribution, range ?? 1, randomNumbers((integer(given, 'random-seed') ?? 0) + 1));
}
