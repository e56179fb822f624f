/** Validates combinations of tiered storage topic configs. The messages are Apache Kafka's. */
import { invalidValue } from './types.ts';
import type { ConfigValues } from './values.ts';

const units = [
  { total: 'retention.bytes', local: 'local.retention.bytes', lag: 'remote.copy.lag.bytes' },
  { total: 'retention.ms', local: 'local.retention.ms', lag: 'remote.copy.lag.ms' },
] as const;
/** The keys for one unit of measure. */
type Unit = (typeof units)[number];

/** `before`: the topic's values without the change. */
export function tierProblem(topic: ConfigValues, before: () => ConfigValues, broker: ConfigValues): string | null {
  if (!topic.boolean('remote.storage.enable')) {
    if (topic.boolean('remote.log.delete.on.disable') || !before().boolean('remote.storage.enable')) return null;
    return (
      'It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and ' +
      'turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable ' +
      'remote storage and delete all remote data, please set ' +
      '`remote.storage.enable=false,remote.log.delete.on.disable=true`.'
    );
  }
  if (!broker.boolean('remote.log.storage.system.enable')) {
    return 'Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.';
  }
  const problems = [localRetentionProblem, copyLagProblem, readOnlyProblem].flatMap((check) =>
    units.map((unit) => check(topic, unit)),
  );
  return compactionProblem(topic, before) ?? problems.find((problem) => problem !== null) ?? null;
}

function compactionProblem(topic: ConfigValues, before: () => ConfigValues): string | null {
  const isCompacted = (values: ConfigValues): boolean => values.list('cleanup.policy').includes('compact');
  if (!isCompacted(topic)) return null;
  if (!topic.boolean('millrace.remote.compacted')) {
    return 'Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.';
  }
  // The cleaner would remove the evidence of aborted transactions whose records are in remote storage.
  const hasDirtyTier = before().boolean('remote.storage.enable') && !isCompacted(before());
  return hasDirtyTier ? 'Compaction cannot be enabled on a topic that is already tiered.' : null;
}

function limits(topic: ConfigValues, unit: Unit): { total: bigint; local: bigint } {
  return { total: topic.get(unit.total) as bigint, local: topic.get(unit.local) as bigint };
}

function localRetentionProblem(topic: ConfigValues, unit: Unit): string | null {
  const { total, local } = limits(topic, unit);
  if (total < 0n || local === -2n || (local >= 0n && local <= total)) return null;
  const why =
    local === -1n
      ? `Value must not be -1 as ${unit.total} value is set as ${total}.`
      : `Value must not be more than ${unit.total} property value: ${total}`;
  return invalidValue(unit.local, String(local), why);
}

function copyLagProblem(topic: ConfigValues, unit: Unit): string | null {
  const { total, local } = limits(topic, unit);
  const effective = local === -2n ? total : local;
  const lag = topic.get(unit.lag) as bigint;
  if (effective < 0n || lag <= effective) return null;
  const why = `Value must not exceed ${unit.local} (effective value: ${effective})`;
  return invalidValue(unit.lag, String(lag), why);
}

function readOnlyProblem(topic: ConfigValues, unit: Unit): string | null {
  const { total, local } = limits(topic, unit);
  if (!topic.boolean('remote.log.copy.disable') || local === -2n || local === total) return null;
  return (
    `When \`remote.log.copy.disable\` is set to true, the \`${unit.local}\` and \`${unit.total}\` must be ` +
    'set to the identical value because there will be no more logs copied to the remote storage.'
  );
}
