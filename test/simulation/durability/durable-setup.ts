/** By default all records are durable, so any number of nodes may lose power at any time (docs/decisions/0068). */
import { isDurable } from '#engine/base/log-config.ts';
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import { minIsrKey } from '#engine/metadata/config/min-insync-replicas.ts';
import { cachingKey, internalCachingKey } from '#engine/metadata/write-caching.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import type { Coverage } from '../coverage.ts';
import type { SeedKind } from '../seed-kind.ts';
import type { World } from '../world/world.ts';

const noCaching = { name: cachingKey, value: 'false' };
const flushingAll = { name: 'flush.messages', value: '1' };
/** A journal rarely fills up, so half of the seeds have the smallest one. */
const journalSizes = [32_768, 65_536, 131_072, 32_768];

export const durablePaths = [
  'power failure',
  'power failure of all',
  'power failure with late boots',
  'a disk is emptied',
  'slow flushes',
  'a power failure leaves a journal',
  'a journal is checkpointed',
  'a journal overflows',
  'a replica is truncated',
] as const;

/**
 * Gives brokers the default settings of durability, except that journals hold so few frames that they wrap around and fill
 * up within a run. A minority of the seeds has write caching, an older broker or an explicit minimum ISR.
 */
export function withDurability(setup: Setup, world: World, { withCaching, withOutages }: SeedKind): Setup {
  if (withCaching === true || setup.dataPartitions === 0) return setup;
  const random = world.chance();
  const properties = new Map([
    ['millrace.journal.bytes', String(journalSizes[random.below(journalSizes.length)])],
    ['millrace.unclean.recovery.timeout.ms', String([0, 1_000, 10_000][random.below(3)])],
    ...setup.properties,
  ]);
  const brokersCache = random.oneIn(withOutages === true ? 2 : 8);
  const olderBroker = random.oneIn(8) ? 1 + random.below(3) : -1;
  // The minimum of a partition with an older broker is 1 by default, which does not survive the loss of a disk.
  const hasDefaultMinIsr = olderBroker < 0 && !random.oneIn(8);
  if (brokersCache) properties.set(cachingKey, 'true');
  if (hasDefaultMinIsr) properties.delete(minIsrKey);
  const durable: Setup = {
    ...setup,
    hasFlushQuorum: true,
    hasDefaultMinIsr,
    isDurable: !brokersCache,
    olderBroker,
    stops: setup.stops ?? { checkpointMs: 500 + random.below(3_000), fullCheckpointEvery: 1 + random.below(3) },
    writesCheckpoints: true,
    properties,
  };
  if (withOutages !== true) return durable;
  // Only the workload's topics opt out of the brokers' write caching, and the internal topics must be durable anyway.
  const durableConfig = !brokersCache ? undefined : random.oneIn(4) ? flushingAll : noCaching;
  if (random.oneIn(2)) return { ...durable, isDurable: true, durableConfig, outages: 'many' };
  // Most of these faults then meet a cluster that commits records.
  const calmer = { faultsMs: setup.faultsMs + 10_000, moveLeadersEveryMs: setup.moveLeadersEveryMs * 10 };
  return { ...durable, ...calmer, isDurable: true, durableConfig, outages: 'only' };
}

export function brokerProperties({ properties, hasFlushQuorum }: Setup): ReadonlyMap<string, string> {
  return hasFlushQuorum === true
    ? properties
    : new Map([...properties, [cachingKey, 'true'], [internalCachingKey, 'true']]);
}

/** The configs that a topic with three replicas needs to require two of them. */
export function minIsrConfigs({ hasDefaultMinIsr }: Setup): { name: string; value: string }[] {
  return hasDefaultMinIsr === true ? [] : [{ name: minIsrKey, value: '2' }];
}

/** The configs that a topic of the workload needs to be durable. */
export function durableConfigs({ durableConfig }: Setup): { name: string; value: string }[] {
  return durableConfig === undefined ? [] : [durableConfig];
}

/** Counts what the journals of a node have been through, before it loses power. */
export function countJournalPaths({ data, disk }: SimulatedNode, coverage: Coverage): void {
  if (data === null || !disk.names.some(isJournalName)) return;
  const counters = Metrics.total(data.threads.shards.map(({ metrics }) => metrics.cells.buffer as SharedArrayBuffer));
  coverage.count('a power failure leaves a journal');
  coverage.count('a journal is checkpointed', counters.journalCheckpoints);
  coverage.count('a journal overflows', counters.journalOverflows);
}

const checkedOffsets = new WeakMap<Partition, number>();

/**
 * When a leader commits records, a majority of the replicas or the whole ISR must have flushed them; during a reassignment,
 * both of the old and of the new replicas. A power failure reveals a breach only if it comes during the sync, so this is
 * checked after every event.
 */
export function checkCommittedIsDurable(cluster: Cluster): void {
  for (const { data } of cluster.nodes) {
    for (const { replicas } of data?.threads.shards ?? []) {
      for (const replica of replicas.table.live()) {
        if (!replica.isOnline) continue;
        const { highWatermark, logStartOffset } = replica.log;
        const checked = checkedOffsets.get(replica);
        if (highWatermark === checked) continue;
        checkedOffsets.set(replica, highWatermark);
        const hasCommitted =
          replica.role === 'leader' && highWatermark > Math.max(checked ?? highWatermark, logStartOffset);
        // A broker that wrongly caches the writes of an internal topic must not excuse itself.
        if (hasCommitted && (cluster.setup.isDurable === true || isDurable(replica.logConfig)))
          checkQuorum(cluster, replica);
      }
    }
  }
}

function checkQuorum({ brokers }: Cluster, leader: Partition): void {
  const { name, log, leadership, leaderEpoch, host } = leader;
  const { highWatermark } = log;
  // A replica that is down, or has restarted since its last fetch, may have flushed the records before.
  const unflushed = brokers
    .flatMap(({ data }) => data?.live() ?? [])
    .filter((each) => each.isOnline && each.name === name && each.leaderEpoch === leaderEpoch)
    .filter((each) => each.log.flushedOffset < highWatermark && (each === leader || each.sleepState.hasHeardFromLeader))
    .map((each) => each.host.replication.nodeId);
  const isr = leadership?.isr ?? [host.replication.nodeId];
  for (const set of leadership?.quorumSets ?? [isr]) {
    const lacking = set.filter((id) => unflushed.includes(id));
    if (2 * lacking.length < set.length || !lacking.some((id) => isr.includes(id))) continue;
    const detail = `${name} is committed up to ${highWatermark}, which ${lacking} of ${set} have not flushed`;
    throw new InvariantViolated('committed records are durable', detail);
  }
}
