/** The requests of a shard to the mirror thread. They wait for it, because it starts only with the first mirror. */
import type {
  MirrorReport,
  MirrorThreadCalls,
  PromotionCheck,
  PromotionRequest,
} from '#engine/protocol/mirror-report.ts';
import type { Link, Service } from '#engine/threads/link.ts';

export const reportsService: Service<null, readonly MirrorReport[]> = {
  name: 'reports',
  timeoutMs: 5000,
  isRetried: true,
};

export const prepareService: Service<PromotionRequest, PromotionCheck> = {
  name: 'prepare',
  timeoutMs: 25_000,
  isRetried: true,
};

export function mirrorThreadCalls(link: Link): MirrorThreadCalls {
  return {
    reports: (onResponse) => link.ask(reportsService, null, (_error, reports) => onResponse(reports ?? null)),
    prepare: (request, onResponse) => link.ask(prepareService, request, (_error, check) => onResponse(check ?? null)),
  };
}
