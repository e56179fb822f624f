import { CommandError } from '#features/common/command-error.ts';
import type { PropertyValues } from '../../kit/property-values.ts';
import { groupFormatter, shareStateFormatter, transactionFormatter } from './coordinator-formatter.ts';
import { defaultFormatter, type Formatter } from './default-formatter.ts';

const prefix = 'org.apache.kafka.tools.consumer.';

/** Formatters by Java class name. Apache Kafka's command does not show LoggingMessageFormatter's log output either. */
const formatters: Readonly<Record<string, (properties: PropertyValues) => Formatter | Promise<Formatter>>> = {
  DefaultMessageFormatter: defaultFormatter,
  LoggingMessageFormatter: defaultFormatter,
  NoOpMessageFormatter: () => () => undefined,
  OffsetsMessageFormatter: () => groupFormatter(/OffsetCommitKey$/),
  GroupMetadataMessageFormatter: () => groupFormatter(/^GroupMetadataKey$/),
  ShareGroupMessageFormatter: () => groupFormatter(/^ShareGroup/),
  TransactionLogMessageFormatter: transactionFormatter,
  'group.share.ShareGroupStateMessageFormatter': shareStateFormatter,
};

/** Throws CommandError. */
export async function formatterOf(className: string, properties: PropertyValues): Promise<Formatter> {
  const name = className.startsWith(prefix) ? className.slice(prefix.length) : '';
  const make = Object.hasOwn(formatters, name) ? formatters[name] : undefined;
  if (make !== undefined) return make(properties);
  throw new CommandError(
    `${className}: the supported formatters in ${prefix} are ${Object.keys(formatters).join(', ')}`,
  );
}
