/** The command line of `kafka-share-consumer-perf-test.sh`. */
import type { ConnectSettings } from '#client/settings.ts';
import type { ShareConsumerSettings } from '#client/share/consumer.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { shareSettings } from '../../kit/client-settings.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { type MeasureOptions, measureOptions, measureOptionsOf, requireOneOf } from './measure.ts';

export interface SharePerfOptions extends MeasureOptions {
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly consumer: ShareConsumerSettings;
  /** One for each consumer. */
  readonly clientIds: readonly string[];
  readonly showsConsumers: boolean;
}

/** The largest share group size that any broker allows. */
const maxConsumers = 1000;

const program: OptionProgram = {
  summary: 'Measure how fast a share group reads and accepts the records of a topic.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic to read. Required.' },
    { name: 'group', value: 'id', help: 'The share group; perf-share-consumer by default.' },
    { name: 'threads', value: 'count', help: 'How many consumers share the work; 1 by default.' },
    { name: 'show-consumer-stats', help: 'Print a line for each consumer at the end.' },
    { name: 'show-detailed-stats', help: 'Print a line for each consumer and interval.' },
    { name: 'fetch-size', value: 'bytes', help: 'The maximum bytes in a fetch; 1048576 by default.' },
    ...measureOptions,
  ],
};

/** Throws CommandError and TextRequested. */
export function parseSharePerfOptions(parameters: readonly string[], say: (line: string) => void): SharePerfOptions {
  const parsed = parseOptionProgram(program, parameters);
  requireOptions(parsed, 'topic', 'bootstrap-server');
  requireOneOf(parsed, 'messages', 'num-records');
  const { properties, ...measure } = measureOptionsOf(parsed, say);
  properties.set('fetch.max.bytes', String(parsed.integer('fetch-size') ?? 1024 * 1024));
  const count = parsed.integer('threads') ?? 1;
  if (count < 1 || count > maxConsumers) throw new OptionError(`--threads must be from 1 to ${maxConsumers}`);
  const clientId = properties.get('client.id') ?? 'perf-share-consumer-client';
  return {
    ...measure,
    bootstrap: requireAddresses(parsed.value('bootstrap-server')),
    connect: toolSettings(properties),
    consumer: shareSettings(properties, parsed.value('group') ?? 'perf-share-consumer', parsed.value('topic')!),
    clientIds: count === 1 ? [clientId] : Array.from({ length: count }, (_, index) => `${clientId}-${index + 1}`),
    showsConsumers: parsed.has('show-consumer-stats'),
  };
}
