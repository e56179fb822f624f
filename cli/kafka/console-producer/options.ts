/** The command line of `kafka-console-producer.sh`. */
import type { ProducerSettings } from '#client/producer.ts';
import { type ConnectSettings, defaultSettings } from '#client/settings.ts';
import { CommandError } from '#features/common/command-error.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { producerSettings } from '../../kit/client-settings.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { type ParsedOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { fileAndValues, integerProperty } from '../../kit/property-values.ts';
import { type RenamedOption, rejectBothNames, valuesOf, warnOfOldNames } from '../../kit/renamed-options.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { type LineFormat, lineFormat } from './line-reader.ts';

export interface ProducerOptions {
  readonly topic: string;
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly producer: ProducerSettings;
  readonly format: LineFormat;
  /** Whether each send completes before the next line is read. */
  readonly isSync: boolean;
}

const renamed = {
  property: { old: 'producer-property', now: 'command-property' },
  config: { old: 'producer.config', now: 'command-config' },
  reader: { old: 'property', now: 'reader-property' },
} as const satisfies Record<string, RenamedOption>;

/** Options that override a producer property. */
const shortcuts: Readonly<Record<string, string>> = {
  timeout: 'linger.ms',
  'request-required-acks': 'acks',
  'request-timeout-ms': 'request.timeout.ms',
  'message-send-max-retries': 'retries',
  'retry-backoff-ms': 'retry.backoff.ms',
  'socket-buffer-size': 'send.buffer.bytes',
  'max-memory-bytes': 'buffer.memory',
  'batch-size': 'batch.size',
  'max-partition-memory-bytes': 'batch.size',
  'metadata-expiry-ms': 'metadata.max.age.ms',
  'max-block-ms': 'max.block.ms',
};

const program: OptionProgram = {
  summary: 'Write each line of standard input to a topic.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic to write to. Required.' },
    {
      name: 'reader-property',
      value: 'key=value',
      help: 'How a line becomes a record; may be given several times. parse.key and parse.headers (true or false): the line has "headers, headers.delimiter, key, key.separator, value" or only the parts that are enabled. key.separator and headers.delimiter are tabs, headers.separator is a comma and headers.key.separator a colon unless set. null.marker: a part with this text is null. ignore.error=true: a line that lacks a separator is a value.',
    },
    { name: 'reader-config', value: 'file', help: 'A file of reader properties; --reader-property overrides it.' },
    { name: 'command-config', value: 'file', help: 'A file of producer properties.' },
    { name: 'command-property', value: 'key=value', help: 'A producer property; overrides --command-config.' },
    {
      name: 'compression-codec',
      value: 'codec',
      isValueOptional: true,
      help: 'none, gzip (without a value), snappy, lz4 or zstd.',
    },
    { name: 'sync', help: 'Wait for the response to each record before the next one is sent.' },
    { name: 'timeout', value: 'ms', help: 'How long to wait for a batch to fill.' },
    { name: 'batch-size', value: 'bytes', help: 'The batch size in bytes.' },
    { name: 'request-required-acks', value: 'acks', help: 'all or -1 (all in-sync replicas), 1 (the leader) or 0.' },
    { name: 'request-timeout-ms', value: 'ms', help: 'The request timeout.' },
    { name: 'max-block-ms', value: 'ms', help: 'How long to wait for topic metadata.' },
    { name: 'max-memory-bytes', value: 'bytes', help: 'The maximum bytes of buffered and in-flight records.' },
    { name: 'retry-backoff-ms', value: 'ms', help: 'The backoff before a retry.' },
    { name: 'metadata-expiry-ms', value: 'ms', help: 'How long metadata is cached before it is refreshed.' },
    {
      name: 'line-reader',
      value: 'class',
      help: 'Only org.apache.kafka.tools.LineMessageReader, which is the default.',
    },
    { name: 'message-send-max-retries', value: 'count', help: 'Accepted but ignored: retries are limited by time.' },
    { name: 'socket-buffer-size', value: 'bytes', help: 'Accepted but ignored.' },
    { name: 'max-partition-memory-bytes', value: 'bytes' },
    ...Object.values(renamed).map(({ old }) => ({ name: old, value: 'value' })),
  ],
};

const defaultReader = 'org.apache.kafka.tools.LineMessageReader';

/** Throws CommandError and TextRequested. */
export function parseProducerOptions(parameters: readonly string[], say: (line: string) => void): ProducerOptions {
  const parsed = parseOptionProgram(program, parameters);
  requireOptions(parsed, 'topic');
  rejectBothNames(parsed, 'command-config', 'producer.config');
  rejectBothNames(parsed, 'command-property', 'producer-property');
  rejectBothNames(parsed, 'reader-property', 'property');
  warnOfOldNames(parsed, Object.values(renamed), 'Warning:', say);
  if (parsed.has('max-partition-memory-bytes')) {
    say(
      'Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead.',
    );
  }
  const bootstrap = requireAddresses(parsed.value('bootstrap-server'));
  const reader = parsed.value('line-reader') ?? defaultReader;
  if (reader !== defaultReader) throw new CommandError(`${reader}: the only supported line reader is ${defaultReader}`);
  const format = lineFormat(fileAndValues(parsed.value('reader-config'), valuesOf(parsed, renamed.reader)));
  const properties = producerProperties(parsed);
  return {
    topic: parsed.value('topic')!,
    bootstrap,
    connect: {
      clientId: 'console-producer',
      ...toolSettings(properties),
      callTimeoutMs: integerProperty(properties, 'max.block.ms', 'LONG') ?? defaultSettings.callTimeoutMs,
    },
    producer: producerSettings(properties),
    format,
    isSync: parsed.has('sync'),
  };
}

function producerProperties(parsed: ParsedOptions): Map<string, string> {
  const [config] = valuesOf(parsed, renamed.config);
  const properties = fileAndValues(config, valuesOf(parsed, renamed.property));
  if (parsed.has('compression-codec')) {
    properties.set('compression.type', parsed.value('compression-codec') || 'gzip');
  }
  for (const [option, key] of Object.entries(shortcuts)) {
    if (!parsed.has(option)) continue;
    const value = option === 'request-required-acks' ? parsed.value(option) : parsed.integer(option);
    properties.set(key, String(value));
  }
  return properties;
}
