/** Options shared by `kafka-console-consumer.sh` and `kafka-console-share-consumer.sh`. */
import { type Option, OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { fileAndValues, type PropertyValues } from '../../kit/property-values.ts';
import { type RenamedOption, rejectBothNames, valuesOf, warnOfOldNames } from '../../kit/renamed-options.ts';

export interface PrintOptions {
  readonly formatter: string;
  readonly formatterProperties: PropertyValues;
  readonly maxMessages: number;
  /** The command exits if no record arrives within this time. */
  readonly timeoutMs: number;
  readonly tellsEnd: boolean;
}

export const renamedInBoth = {
  property: { old: 'consumer-property', now: 'command-property' },
  formatter: { old: 'property', now: 'formatter-property' },
} as const satisfies Record<string, RenamedOption>;

export const printOptions: readonly Option[] = [
  { name: 'max-messages', value: 'count', help: 'Exit after this many records.' },
  { name: 'timeout-ms', value: 'ms', help: 'Exit if no record arrives for this long.' },
  {
    name: 'formatter-property',
    value: 'key=value',
    help: 'A formatter property; may be given several times. print.timestamp, print.partition, print.offset, print.delivery, print.epoch, print.headers, print.key, print.value (true or false); key.separator, line.separator, headers.separator, null.literal; key.deserializer, value.deserializer, headers.deserializer.',
  },
  {
    name: 'formatter-config',
    value: 'file',
    help: 'A file of formatter properties; --formatter-property overrides it.',
  },
  {
    name: 'formatter',
    value: 'class',
    help: "One of Apache Kafka's: DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter, and for internal topics OffsetsMessageFormatter, GroupMetadataMessageFormatter, TransactionLogMessageFormatter, all in the package org.apache.kafka.tools.consumer.",
  },
  { name: 'key-deserializer', value: 'class', help: 'The same as the property key.deserializer.' },
  { name: 'value-deserializer', value: 'class', help: 'The same as the property value.deserializer.' },
  { name: 'command-config', value: 'file', help: 'A file of consumer properties.' },
  { name: 'command-property', value: 'key=value', help: 'A consumer property; overrides --command-config.' },
  { name: 'enable-systest-events', help: 'Print shutdown_complete at the end.' },
];

/** Throws CommandError. */
export function printOptionsOf(parsed: ParsedOptions, say: (line: string) => void): PrintOptions {
  const timeoutMs = parsed.integer('timeout-ms') ?? -1;
  const maxMessages = parsed.integer('max-messages') ?? -1;
  rejectBothNames(parsed, 'property', 'formatter-property');
  warnOfOldNames(parsed, [renamedInBoth.formatter], 'Option', say);
  const properties = fileAndValues(parsed.value('formatter-config'), valuesOf(parsed, renamedInBoth.formatter));
  for (const name of ['key', 'value']) {
    const className = parsed.value(`${name}-deserializer`);
    if (className !== undefined) properties.set(`${name}.deserializer`, className);
  }
  return {
    formatter: parsed.value('formatter') ?? 'org.apache.kafka.tools.consumer.DefaultMessageFormatter',
    formatterProperties: properties,
    maxMessages: maxMessages < 0 ? Number.POSITIVE_INFINITY : maxMessages,
    timeoutMs: timeoutMs < 0 ? Number.POSITIVE_INFINITY : timeoutMs,
    tellsEnd: parsed.has('enable-systest-events'),
  };
}

/** Throws OptionError if the options and properties specify different groups. `config` names the properties file. */
export function namedGroup(parsed: ParsedOptions, config: RenamedOption): string | undefined {
  const places = [
    parsed.value('group'),
    fileAndValues(undefined, valuesOf(parsed, renamedInBoth.property)).get('group.id'),
    fileAndValues(valuesOf(parsed, config)[0], []).get('group.id'),
  ];
  const groups = [...new Set(places.filter((group) => group !== undefined))];
  if (groups.length <= 1) return groups[0];
  const shown = groups.map((group) => `'${group}'`).join(', ');
  throw new OptionError(
    `The group ids provided in different places (directly using '--group', via '--consumer-property', or via '--${config.old}') do not match. Detected group ids: ${shown}`,
  );
}
