/** The command line of `kafka-consumer-perf-test.sh`. */
import type { ReaderSettings } from '#client/reader.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { readerSettings } from '../../kit/client-settings.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { topicPattern } from '../../kit/name-pattern.ts';
import { requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { type MeasureOptions, measureOptions, measureOptionsOf, requireOneOf } from './measure.ts';

export interface ConsumerPerfOptions extends MeasureOptions {
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly reader: ReaderSettings;
}

const program: OptionProgram = {
  summary: 'Measure how fast records can be read from topics.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic to read. This or --include is required.' },
    { name: 'include', value: 'pattern', help: 'Consume all topics whose whole name matches this regular expression.' },
    { name: 'group', value: 'id', help: 'The consumer group; a new one by default.' },
    {
      name: 'from-latest',
      help: 'Start from the latest offset instead of the earliest if the group has no committed offset.',
    },
    { name: 'show-detailed-stats', help: 'Print a line for each interval, instead of one at the end.' },
    { name: 'fetch-size', value: 'bytes', help: 'The maximum bytes per partition in a fetch.' },
    ...measureOptions,
  ],
};

/** Throws CommandError and TextRequested. */
export function parseConsumerPerfOptions(
  parameters: readonly string[],
  say: (line: string) => void,
): ConsumerPerfOptions {
  const parsed = parseOptionProgram(program, parameters);
  requireOneOf(parsed, 'messages', 'num-records');
  requireOneOf(parsed, 'topic', 'include');
  requireOptions(parsed, 'bootstrap-server');
  const { properties, ...measure } = measureOptionsOf(parsed, say);
  const fetchSize = parsed.integer('fetch-size');
  if (fetchSize !== undefined) properties.set('max.partition.fetch.bytes', String(fetchSize));
  const topic = parsed.value('topic');
  return {
    bootstrap: requireAddresses(parsed.value('bootstrap-server')),
    connect: { clientId: 'perf-consumer-client', ...toolSettings(properties) },
    reader: {
      ...readerSettings(properties),
      topics: topic === undefined ? topicPattern(parsed.value('include')!) : topic.split(','),
      group:
        parsed.value('group') ?? properties.get('group.id') ?? `perf-consumer-${Math.floor(Math.random() * 100_000)}`,
      from: parsed.has('from-latest') ? 'latest' : 'earliest',
    },
    ...measure,
  };
}
