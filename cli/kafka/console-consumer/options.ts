/** The command line of `kafka-console-consumer.sh`. */
import type { ReaderSettings } from '#client/reader.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { CommandError } from '#features/common/command-error.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { readerSettings } from '../../kit/client-settings.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { topicPattern } from '../../kit/name-pattern.ts';
import { OptionError, type ParsedOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { fileAndValues } from '../../kit/property-values.ts';
import { type RenamedOption, rejectBothNames, valuesOf, warnOfOldNames } from '../../kit/renamed-options.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { namedGroup, type PrintOptions, printOptions, printOptionsOf, renamedInBoth } from './common-options.ts';

export interface ConsumerOptions extends PrintOptions {
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly reader: ReaderSettings;
  /** The topic that must exist before consuming starts; null with a pattern. */
  readonly topic: string | null;
  readonly skipsErrors: boolean;
}

const renamed = {
  ...renamedInBoth,
  config: { old: 'consumer.config', now: 'command-config' },
} as const satisfies Record<string, RenamedOption>;

const program: OptionProgram = {
  summary: 'Print the records of topics.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic to read. This or --include is required.' },
    { name: 'include', value: 'pattern', help: 'Consume all topics whose whole name matches this regular expression.' },
    { name: 'partition', value: 'number', help: 'Read only this partition of the topic.' },
    {
      name: 'offset',
      value: 'offset',
      help: 'The start offset in that partition: a number, earliest or latest (the default).',
    },
    { name: 'from-beginning', help: 'Start from the earliest record if the group has no committed offset.' },
    { name: 'group', value: 'id', help: 'The consumer group to join and commit offsets for.' },
    ...printOptions,
    { name: 'isolation-level', value: 'level', help: 'read_uncommitted (the default) or read_committed.' },
    { name: 'skip-message-on-error', help: 'Skip records that cannot be printed, instead of exiting.' },
    ...Object.values(renamed).map(({ old }) => ({ name: old, value: 'value' })),
  ],
};

/** Throws CommandError and TextRequested. */
export function parseConsumerOptions(parameters: readonly string[], say: (line: string) => void): ConsumerOptions {
  const parsed = parseOptionProgram(program, parameters);
  rejectBothNames(parsed, 'consumer-property', 'command-property');
  rejectBothNames(parsed, 'consumer.config', 'command-config');
  warnOfOldNames(parsed, [renamed.property, renamed.config], 'Option', say);
  requireConsistent(parsed);
  const [config] = valuesOf(parsed, renamed.config);
  const properties = fileAndValues(config, valuesOf(parsed, renamed.property));
  const group = groupOf(parsed);
  setReset(parsed, properties);
  if (parsed.has('isolation-level')) properties.set('isolation.level', parsed.value('isolation-level')!);
  const printing = printOptionsOf(parsed, say);
  const topic = parsed.value('topic') ?? null;
  return {
    bootstrap: requireAddresses(parsed.value('bootstrap-server')),
    connect: { clientId: 'console-consumer', ...toolSettings(properties) },
    reader: { ...readerSettings(properties), ...sourceOf(parsed, topic), ...(group === undefined ? {} : { group }) },
    topic,
    ...printing,
    skipsErrors: parsed.has('skip-message-on-error'),
  };
}

function requireConsistent(parsed: ParsedOptions): void {
  if (parsed.has('topic') === parsed.has('include')) {
    throw new OptionError('Exactly one of the following arguments is required: [topic], [include]');
  }
  if (parsed.has('partition') && !parsed.has('topic')) {
    throw new OptionError('The topic is required when partition is specified.');
  }
  if (parsed.has('from-beginning') && parsed.has('offset')) {
    throw new OptionError('Options from-beginning and offset cannot be specified together.');
  }
  if (parsed.has('offset') && !parsed.has('partition')) {
    throw new OptionError('The partition is required when offset is specified.');
  }
  requireOptions(parsed, 'bootstrap-server');
}

/** Throws OptionError. */
function groupOf(parsed: ParsedOptions): string | undefined {
  const group = namedGroup(parsed, renamed.config);
  if (group !== undefined && parsed.has('partition')) {
    throw new OptionError('Options group and partition cannot be specified together.');
  }
  return group;
}

function setReset(parsed: ParsedOptions, properties: Map<string, string>): void {
  const reset = properties.get('auto.offset.reset');
  if (!parsed.has('from-beginning')) return;
  if (reset !== undefined && reset !== 'earliest') {
    throw new CommandError(
      `Can't simultaneously specify --from-beginning and 'auto.offset.reset=${reset}', please remove one option`,
    );
  }
  properties.set('auto.offset.reset', 'earliest');
}

function sourceOf(parsed: ParsedOptions, topic: string | null): Pick<ReaderSettings, 'topics' | 'partitions'> {
  const partition = parsed.integer('partition');
  if (topic === null) return { topics: topicPattern(parsed.value('include')!) };
  if (partition === undefined) return { topics: [topic] };
  return { partitions: [{ topic, partition, from: offsetOf(parsed) }] };
}

function offsetOf(parsed: ParsedOptions): number | 'earliest' | 'latest' {
  const text = parsed.value('offset') ?? (parsed.has('from-beginning') ? 'earliest' : 'latest');
  const place = text.toLowerCase();
  if (place === 'earliest' || place === 'latest') return place;
  if (/^\+?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new OptionError(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.`,
  );
}
