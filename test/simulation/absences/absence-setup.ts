import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Setup } from '../cluster/setup.ts';
import { compactedTopic, drawLossSetup } from '../losses/loss-setup.ts';

export const deleteRetentionMs = 1_000;

/** A dedicated controller and four brokers, so that any of them may be down. A copy takes several retention times. */
export function drawAbsenceSetup(random: SeededRandom): Setup {
  const setup = drawLossSetup(random);
  return {
    ...setup,
    voters: [1],
    firstVoters: [1],
    controllersOnly: [1],
    observers: [2, 3, 4, 5],
    dataSegmentBytes: 400 + random.below(1_000),
    properties: new Map([
      ...setup.properties,
      ['replica.lag.time.max.ms', '2000'],
      ['replica.fetch.max.bytes', String(100 + random.below(500))],
      ['replica.fetch.backoff.ms', '100'],
      ['replication.quota.window.num', '2'],
      ['follower.replication.throttled.rate', String(random.oneIn(4) ? 1e9 : 3_000 + random.below(2_000))],
      ['log.cleaner.backoff.ms', '300'],
      ['producer.id.expiration.ms', random.oneIn(4) ? '86400000' : '500'],
      ['producer.id.expiration.check.interval.ms', '500'],
      ['transaction.partition.verification.enable', 'false'],
      ['millrace.unclean.recovery.timeout.ms', '3000'],
    ]),
  };
}

export function absenceTopic({ dataSegmentBytes }: Setup, allowsUnclean: boolean): object {
  const configs = Object.entries({
    'cleanup.policy': 'compact',
    'delete.retention.ms': deleteRetentionMs,
    'min.cleanable.dirty.ratio': 0.05,
    'internal.segment.bytes': dataSegmentBytes,
    'follower.replication.throttled.replicas': '*',
    'min.insync.replicas': allowsUnclean ? 1 : 2,
    'unclean.leader.election.enable': allowsUnclean,
  }).map(([name, value]) => ({ name, value: String(value) }));
  return { name: compactedTopic, numPartitions: 1, replicationFactor: 3, assignments: [], configs };
}
