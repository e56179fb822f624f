import { sumGauge } from './collect-shards.ts';
import { sumScalar } from './collect-traffic.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';

/** What the leaders of share partitions count. */
export function collectShares(out: Exposition, source: MetricsSource): void {
  out.begin('kafka_server_sharegroupmetrics_recordacknowledgements_total');
  out.sample(sumScalar(source, 'shareAccepts'), 'Accept');
  out.sample(sumScalar(source, 'shareReleases'), 'Release');
  out.sample(sumScalar(source, 'shareRejects'), 'Reject');
  out.sample(sumScalar(source, 'shareRenewals'), 'Renew');
  out.single('kafka_server_sharesessioncache_sharesessionscount', sumGauge(source, 'shareSessions'));
  out.single('kafka_server_sharesessioncache_sharepartitionscount', sumGauge(source, 'shareSessionPartitions'));
  out.single('kafka_server_sharesessioncache_sharesessionevictions_total', sumScalar(source, 'shareEvictions'));
  out.single('millrace_share_lock_timeouts_total', sumScalar(source, 'shareLockTimeouts'));
  out.single('millrace_share_dead_letters_total', sumScalar(source, 'shareDeadLetters'));
  out.single('millrace_share_dead_letter_failures_total', sumScalar(source, 'shareFailedDeadLetterWrites'));
}
