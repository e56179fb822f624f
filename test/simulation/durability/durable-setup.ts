/** All records are durable, so any number of nodes may lose power at any time (docs/decisions/0068). */
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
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
    ['millrace.unclean.recovery.timeout.ms', String([0, 1_000, 4_000][random.below(3)])],
  ]);
  // Otherwise only the workload's topics set it, and the internal topics must follow.
  const isOfBrokers = random.oneIn(4);
  if (isOfBrokers) properties.set(noCaching.name, noCaching.value);
  return {
    ...setup,
    isDurable: true,
    durableConfig: isOfBrokers ? undefined : random.oneIn(5) ? flushingAll : noCaching,
    olderBroker: random.oneIn(5) ? 1 + random.below(3) : -1,
    losses: { checkpointMs: 500 + random.below(3_000), fullCheckpointEvery: 1 + random.below(3) },
    hasOnlyOutages: random.oneIn(2),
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

/**
 * What a leader commits must be flushed by a majority of the replicas, or by the whole ISR. A power failure reveals a breach
 * only if it comes during the sync, so this is checked after every event.
 */
export function checkCommittedIsDurable({ brokers }: Cluster): void {
  const replicas = brokers.flatMap(({ data }) => data?.live() ?? []).filter(({ isOnline }) => isOnline);
  for (const { role, name, log, leadership, leaderEpoch, host } of replicas) {
    if (role !== 'leader') continue;
    const { highWatermark, logStartOffset } = log;
    // The high watermark of a new leader comes from an earlier ISR.
    if (highWatermark <= Math.max(logStartOffset, leadership?.epochStartOffset ?? 0)) continue;
    // A replica that has restarted may have lost records, and is about to leave the ISR.
    const unflushed = replicas
      .filter((each) => each.name === name && each.leaderEpoch === leaderEpoch)
      .filter((each) => each.log.flushedOffset < Math.min(highWatermark, each.log.logEndOffset))
      .map((each) => each.host.replication.nodeId);
    const isr = leadership?.isr ?? [host.replication.nodeId];
    if (!isr.some((id) => unflushed.includes(id))) continue;
    const replicaCount = 1 + (leadership?.followers.length ?? 0);
    if (2 * (replicaCount - unflushed.length) > replicaCount) continue;
    const detail = `${name} is committed up to ${highWatermark}, which ${unflushed.join(' and ')} have not flushed`;
    throw new InvariantViolated('committed records are durable', detail);
  }
}
