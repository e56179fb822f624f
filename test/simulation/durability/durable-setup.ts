/** All records are durable, so any number of nodes may lose power at any time (docs/decisions/0068). */
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import type { Coverage } from '../coverage.ts';

const noCaching = { name: 'millrace.write.caching', value: 'false' };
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

/** The journals hold so few frames that they wrap around and fill up within a run. */
export function withDurability(setup: Setup, random: SeededRandom): Setup {
  const properties = new Map([
    ...setup.properties,
    ['millrace.journal.bytes', String(journalSizes[random.below(journalSizes.length)])],
    ['millrace.unclean.recovery.timeout.ms', String([0, 1_000, 10_000][random.below(3)])],
  ]);
  const hasOnlyOutages = random.oneIn(2);
  // Otherwise only the workload's topics set it, and the internal topics must follow.
  const isOfBrokers = random.oneIn(4);
  if (isOfBrokers) properties.set(noCaching.name, noCaching.value);
  return {
    ...setup,
    isDurable: true,
    durableConfig: isOfBrokers ? undefined : random.oneIn(5) ? flushingAll : noCaching,
    olderBroker: random.oneIn(5) ? 1 + random.below(3) : -1,
    losses: { checkpointMs: 500 + random.below(3_000), fullCheckpointEvery: 1 + random.below(3) },
    hasOnlyOutages,
    ...(hasOnlyOutages && { faultsMs: setup.faultsMs + 10_000, moveLeadersEveryMs: setup.moveLeadersEveryMs * 10 }),
    writesCheckpoints: true,
    properties,
  };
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
export function checkCommittedIsDurable({ brokers }: Cluster): void {
  const replicas = brokers.flatMap(({ data }) => data?.live() ?? []).filter(({ isOnline }) => isOnline);
  for (const leader of replicas) {
    const { role, name, log, leadership, leaderEpoch, host } = leader;
    const { highWatermark } = log;
    const hasAdvanced = highWatermark > (checkedOffsets.get(leader) ?? highWatermark);
    checkedOffsets.set(leader, highWatermark);
    if (role !== 'leader' || !hasAdvanced || highWatermark <= log.logStartOffset) continue;
    // A replica that is down, or has restarted since its last fetch, may have flushed the records before.
    const unflushed = replicas
      .filter((each) => each.name === name && each.leaderEpoch === leaderEpoch)
      .filter(
        (each) => each.log.flushedOffset < highWatermark && (each === leader || each.sleepState.hasHeardFromLeader),
      )
      .map((each) => each.host.replication.nodeId);
    const isr = leadership?.isr ?? [host.replication.nodeId];
    for (const set of leadership?.quorumSets ?? [isr]) {
      const lacking = set.filter((id) => unflushed.includes(id));
      if (2 * lacking.length < set.length || !lacking.some((id) => isr.includes(id))) continue;
      const detail = `${name} is committed up to ${highWatermark}, which ${lacking} of ${set} have not flushed`;
      throw new InvariantViolated('committed records are durable', detail);
    }
  }
}
