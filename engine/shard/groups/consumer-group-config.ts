import type { ConsumerGroupConfig } from '../../groups/types.ts';
import { consumerGroupSettings } from '../../metadata/config/group-settings.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import type { ShardConfig } from '../shard-config.ts';

const ofBroker = new WeakMap<ConfigValues, ConsumerGroupConfig>();

/** A group's effective config: its overrides, within the broker's limits, and otherwise the broker's defaults. */
export function consumerGroupConfig(
  { effective: { values } }: ShardConfig,
  own: ReadonlyMap<string, string> | undefined,
): ConsumerGroupConfig {
  const known = own === undefined ? ofBroker.get(values) : undefined;
  if (known !== undefined) return known;
  const config = configOf(values, own);
  if (own === undefined) ofBroker.set(values, config);
  return config;
}

function configOf(values: ConfigValues, own: ReadonlyMap<string, string> | undefined): ConsumerGroupConfig {
  const offload = own?.get('consumer.assignor.offload.enable');
  return {
    ...consumerGroupSettings(own, values),
    offloadsAssignment:
      offload === undefined ? values.boolean('group.consumer.assignor.offload.enable') : offload === 'true',
    maxSize: values.number('group.consumer.max.size'),
    assignors: values.list('group.consumer.assignors').map(assignorName),
    migrationPolicy: values.text('group.consumer.migration.policy').toLowerCase() as Policy,
    patternRefreshMs: values.number('group.consumer.regex.refresh.interval.ms'),
  };
}

type Policy = ConsumerGroupConfig['migrationPolicy'];

/** Turns `org.apache.kafka.coordinator.group.assignor.RangeAssignor` into `range`. */
function assignorName(name: string): string {
  return /(\w+)Assignor$/.exec(name)?.[1]?.toLowerCase() ?? name;
}
