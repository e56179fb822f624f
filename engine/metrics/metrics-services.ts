/** The requests between the metrics thread and the other threads. */
import type { ClientPush } from '../protocol/client-push.ts';
import type { MirrorReport } from '../protocol/mirror-report.ts';
import type { TierReport } from '../protocol/tier-report.ts';
import type { TrafficReport } from '../protocol/traffic-report.ts';
import type { Service } from '../threads/link.ts';
import type { LagReport } from './lag.ts';
import { oldestReportMs, shardWaitMs } from './lag-reports.ts';
import type { ShareReport } from './share-activity.ts';

/** A report that comes too late for one scrape still serves the next. */
const untilStale = { timeoutMs: oldestReportMs, isRetried: true };

/** Served by shards. */
export const lagService: Service<null, LagReport> = { name: 'lag', ...untilStale };
export const shareActivityService: Service<null, ShareReport> = { name: 'shareActivity', ...untilStale };
export const trafficService: Service<null, TrafficReport> = {
  name: 'traffic',
  timeoutMs: shardWaitMs,
  isRetried: true,
};

/** Notifications to the metrics thread. */
export const clientPushed: Service<ClientPush, void> = { name: 'clientPushed' };
export const tierReported: Service<TierReport, void> = { name: 'tierReported' };
export const mirrorsReported: Service<readonly MirrorReport[], void> = { name: 'mirrorsReported' };
