import type { GroupContext } from '../types.ts';

/** The settings of a streams group, named like their keys. */
export interface StreamsSettings {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly initialRebalanceDelayMs: number;
  readonly taskOffsetIntervalMs: number;
  readonly standbyReplicas: number;
  readonly warmupReplicas: number;
  readonly acceptableRecoveryLag: bigint;
  /** Client tags that every member should have. */
  readonly tags: readonly string[];
  /** Another thread may compute large assignments. */
  readonly offloadsAssignment: boolean;
  readonly maxSize: number;
  /** Whether members are asked for a description of their topology. */
  readonly keepsDescriptions: boolean;
}

/** The group's own values within the broker's limits, which may have changed since; otherwise the broker's values. */
export function settingsOf(context: GroupContext, groupId: string): StreamsSettings {
  const { own, broker } = context.settings(groupId);
  const text = (key: string): string =>
    own?.get(`streams.${key}`)?.trim() ?? String(broker.get(`group.streams.${key}`));
  const number = (key: string): number => Number(text(key));
  const atLeast = (key: string): number => Math.max(number(key), broker.number(`group.streams.min.${key}`));
  const inRange = (key: string): number => Math.min(atLeast(key), broker.number(`group.streams.max.${key}`));
  return {
    sessionTimeoutMs: inRange('session.timeout.ms'),
    heartbeatIntervalMs: inRange('heartbeat.interval.ms'),
    assignmentIntervalMs: inRange('assignment.interval.ms'),
    initialRebalanceDelayMs: number('initial.rebalance.delay.ms'),
    taskOffsetIntervalMs: atLeast('task.offset.interval.ms'),
    standbyReplicas: Math.min(number('num.standby.replicas'), broker.number('group.streams.max.standby.replicas')),
    warmupReplicas: Math.min(number('num.warmup.replicas'), broker.number('group.streams.max.warmup.replicas')),
    acceptableRecoveryLag: BigInt(text('acceptable.recovery.lag')),
    tags: text('rack.aware.assignment.tags')
      .split(',')
      .flatMap((tag) => tag.trim() || []),
    offloadsAssignment: text('assignor.offload.enable').toLowerCase() === 'true',
    maxSize: broker.number('group.streams.max.size'),
    keepsDescriptions: broker.get('group.streams.topology.description.plugin.class') !== null,
  };
}

/** A change of these settings begins a new epoch. */
export function assignmentConfigs({ standbyReplicas, tags }: StreamsSettings): ReadonlyMap<string, string> {
  const configs = new Map([['num.standby.replicas', String(standbyReplicas)]]);
  if (tags.length > 0) configs.set('rack.aware.assignment.tags', tags.join(','));
  return configs;
}
