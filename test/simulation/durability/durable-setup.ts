/** All records are durable, so any number of nodes may lose power at any time (docs/decisions/0068). */
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import type { Coverage } from '../coverage.ts';

const brokerKey = 'log.flush.interval.messages';
/** A journal rarely fills up, so half of the seeds have the smallest one. */
const journalSizes = [32_768, 65_536, 131_072, 32_768];

export const durablePaths = [
  'power failure',
  'power failure of all',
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
  // Otherwise only the workload's topics set it, and the internal topics must follow.
  if (random.oneIn(4)) properties.set(brokerKey, '1');
  return { ...setup, isDurable: true, writesCheckpoints: true, properties };
}

/** The configs that a topic of the workload needs to be durable. */
export function durableConfigs({ isDurable, properties }: Setup): { name: string; value: string }[] {
  return isDurable === true && !properties.has(brokerKey) ? [{ name: 'flush.messages', value: '1' }] : [];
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
 * Whatever is committed must be on disk on the leader and on every in-sync follower. A power failure reveals a breach
 * only if it comes during the sync, so this is checked after every event.
 */
export function checkCommittedIsDurable({ brokers }: Cluster): void {
  const replicas = brokers.flatMap(({ data }) => data?.live() ?? []).filter(({ isOnline }) => isOnline);
  for (const leader of replicas) {
    if (leader.role !== 'leader') continue;
    const { highWatermark, logStartOffset } = leader.log;
    // The high watermark of a new leader comes from an earlier ISR.
    if (highWatermark <= Math.max(logStartOffset, leader.leadership?.epochStartOffset ?? 0)) continue;
    for (const { name, log, leaderEpoch, host } of replicas) {
      const isInSync = leader.leadership?.isr.includes(host.replication.nodeId) ?? host === leader.host;
      if (name !== leader.name || leaderEpoch !== leader.leaderEpoch || !isInSync) continue;
      // A replica that has restarted may have lost records, and is about to leave the ISR.
      if (log.flushedOffset >= Math.min(highWatermark, log.logEndOffset)) continue;
      const detail = `${name} is committed up to ${highWatermark}, and flushed up to ${log.flushedOffset} on ${host.replication.nodeId}`;
      throw new InvariantViolated('committed records are durable', detail);
    }
  }
}
