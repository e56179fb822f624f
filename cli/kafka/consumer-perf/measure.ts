/** Options shared by `kafka-consumer-perf-test.sh` and `kafka-share-consumer-perf-test.sh`. */
import { CommandError } from '#features/common/command-error.ts';
import { type Option, OptionError, type ParsedOptions, rejectConflictingOptions } from '../../kit/option-parser.ts';
import { fileAndValues } from '../../kit/property-values.ts';

export interface MeasureOptions {
  readonly recordCount: number;
  readonly timeoutMs: number;
  readonly intervalMs: number;
  readonly dateFormat: string;
  readonly isDetailed: boolean;
  readonly hidesHeader: boolean;
  readonly showsMetrics: boolean;
}

export const measureOptions: readonly Option[] = [
  { name: 'num-records', value: 'count', help: 'How many records to read. Required.' },
  { name: 'messages', value: 'count' },
  {
    name: 'timeout',
    value: 'ms',
    isValueOptional: true,
    help: 'Exit if no record arrives for this long; 10000 by default.',
  },
  {
    name: 'reporting-interval',
    value: 'ms',
    help: 'How often --show-detailed-stats prints a line; 5000 by default.',
  },
  { name: 'hide-header', help: 'Do not print the header row.' },
  {
    name: 'date-format',
    value: 'format',
    help: 'The timestamp format, as a SimpleDateFormat pattern: yyyy-MM-dd HH:mm:ss:SSS.',
  },
  { name: 'print-metrics', help: 'Print consumer metrics at the end.' },
  { name: 'command-config', value: 'file', help: 'A file of consumer properties.' },
  { name: 'command-property', value: 'key=value', help: 'A consumer property; overrides --command-config.' },
  { name: 'socket-buffer-size', value: 'bytes', help: 'Accepted but ignored.' },
  { name: 'consumer.config', value: 'file' },
];

/** Also returns the consumer properties. Throws CommandError. */
export function measureOptionsOf(
  parsed: ParsedOptions,
  say: (line: string) => void,
): MeasureOptions & { readonly properties: Map<string, string> } {
  rejectConflictingOptions(parsed, 'consumer.config', ['command-config']);
  if (parsed.has('messages')) say('Warning: --messages is deprecated. Use --num-records instead.');
  if (parsed.has('consumer.config')) say('Warning: --consumer.config is deprecated. Use --command-config instead.');
  const intervalMs = parsed.integer('reporting-interval') ?? 5000;
  if (intervalMs <= 0) throw new CommandError('Reporting interval must be greater than 0.');
  const properties = fileAndValues(
    parsed.value('command-config') ?? parsed.value('consumer.config'),
    parsed.values('command-property'),
  );
  return {
    properties,
    recordCount: (parsed.integer('num-records') ?? parsed.integer('messages'))!,
    timeoutMs: parsed.integer('timeout') ?? 10_000,
    intervalMs,
    dateFormat: parsed.value('date-format') ?? 'yyyy-MM-dd HH:mm:ss:SSS',
    isDetailed: parsed.has('show-detailed-stats'),
    hidesHeader: parsed.has('hide-header'),
    showsMetrics: parsed.has('print-metrics'),
  };
}

export function requireOneOf(parsed: ParsedOptions, one: string, other: string): void {
  if (parsed.has(one) !== parsed.has(other)) return;
  throw new OptionError(`Exactly one of the following arguments is required: [${one}], [${other}]`);
}
