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
    dataSegmentBytes: 300 + random.below(500),
    properties: new Map([
      ...setup.properties,
      ['replica.lag.time.max.ms', '2000'],
      ['replica.fetch.max.bytes', String(100 + random.below(500))],
      ['replica.fetch.backoff.ms', '100'],
      ['replication.quota.window.num', '2'],
      ['log.cleaner.backoff.ms', '300'],
      ['producer.id.expiration.ms', random.oneIn(4) ? '86400000' : '500'],
      ['producer.id.expiration.check.interval.ms', '500'],
      ['transaction.partition.verification.enable', 'false'],
      ['millrace.unclean.recovery.timeout.ms', '3000'],
    ]),
  };
}

export function absenceTopic({ dataSegmentBytes, hasDefaultMinIsr }: Setup, allowsUnclean: boolean): object {
  const configs = Object.entries({
    'cleanup.policy': 'compact',
    'delete.retention.ms': deleteRetentionMs,
    'min.cleanable.dirty.ratio': 0.05,
    'internal.segment.bytes': dataSegmentBytes,
    'follower.replication.throttled.replicas': '*',
    ...((allowsUnclean || hasDefaultMinIsr !== true) && { 'min.insync.replicas': allowsUnclean ? 1 : 2 }),
    'unclean.leader.election.enable': allowsUnclean,
  }).map(([name, value]) => ({ name, value: String(value) }));
  return { name: compactedTopic, numPartitions: 1, replicationFactor: 3, assignments: [], configs };
}

/** The IncrementalAlterConfigs request that limits how fast replicas outside the ISR copy. */
export function throttleRequest(random: SeededRandom): object {
  const value = String(random.oneIn(4) ? 1e9 : 900 + random.below(400));
  const configs = [{ name: 'follower.replication.throttled.rate', configOperation: 0, value }];
  return { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false };
}
