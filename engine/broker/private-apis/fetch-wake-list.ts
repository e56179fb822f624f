import type { NodeId } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { type LogVerdict, logVerdict } from '../../protocol/log-summary.ts';
import {
  type CompareLogsRequest,
  type FetchWakeListRequest,
  type FetchWakeListResponse,
  noCursor,
  type WakeListPartition,
} from '../../protocol/wake-list.ts';
import { askOwners, locatePartition, type OwnerItem } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { JoinItem, SummaryItem, TimedWakeListPage, WakeListQuery } from '../partition-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

const nothing: FetchWakeListResponse = { errorCode: 0, pages: [], rejectedJoins: [] };

/**
 * FetchWakeList: a follower's long poll for the sleeping partitions that it must fetch again (docs/decisions/0048). A
 * request without the extension is a probe, by which the follower learns that this broker serves the API.
 */
export const handleFetchWakeList: HandlerOf<'OffsetForLeaderEpoch'> = (request, context, services, respond) => {
  const { replicaId: follower, fetchWakeList, compareLogs } = request;
  const done = (wakeList: FetchWakeListResponse): void => respond({ wakeList });
  context.exchange.isFromReplica = true;
  if (compareLogs !== undefined)
    compare(follower, compareLogs, context, services, (logVerdicts) => respond({ wakeList: nothing, logVerdicts }));
  else if (fetchWakeList === undefined) done(nothing);
  else if (fetchWakeList.joins.length > 0) join(follower, fetchWakeList, context, services, done);
  else wait(follower, fetchWakeList, context, services, done);
};

function wait(
  follower: NodeId,
  { cursors, maxWaitMs }: FetchWakeListRequest,
  { peer }: Request,
  services: BrokerServices,
  respond: (response: FetchWakeListResponse) => void,
): void {
  const requests = Array.from(
    { length: services.placement.runningShards },
    (_, shard): WakeListQuery => ({ kind: 'wakeList', step: 'wait', follower, cursor: cursors[shard] ?? noCursor }),
  );
  const waits: { cancel(): void }[] = [];
  let isOver = false;
  const end = (): void => {
    isOver = true;
    timer.cancel();
    peer.onClose = undefined;
    peer.completeEarly = undefined;
    for (const each of waits) each.cancel();
  };
  const giveUp = (): void => {
    end();
    respond(nothing);
  };
  let timer = services.clock.schedule(Math.min(Math.max(maxWaitMs, 0), sleepLimits.maxListenMs), giveUp);
  peer.onClose = giveUp;
  const giveUpAfter = (delayMs: number): void => {
    timer.cancel();
    timer = services.clock.schedule(delayMs, giveUp);
  };
  peer.completeEarly = () => giveUpAfter(0);
  for (const [shard, request] of requests.entries()) {
    if (isOver) return;
    const asked = services.askWakeList(shard, request, (moved) => {
      if (isOver) return;
      // A shard that has died is asked again by the next request.
      if (moved === undefined) giveUpAfter(sleepLimits.minListenMs);
      else {
        end();
        read(requests, services, respond);
      }
    });
    waits.push(asked);
  }
}

/**
 * All shards are read, so that a busy one does not keep the wake-ups of the others waiting. The pages are in the order
 * in which they were read, because a partition may have been handed off in between.
 */
function read(
  requests: readonly WakeListQuery[],
  services: BrokerServices,
  respond: (response: FetchWakeListResponse) => void,
) {
  const pages: TimedWakeListPage[] = [];
  const oneDone = countdown(requests.length, () =>
    respond({ ...nothing, pages: pages.sort((a, b) => a.readAtMs - b.readAtMs) }),
  );
  for (const [shard, request] of requests.entries()) {
    services.askWakeList(shard, { ...request, step: 'read' }, (page) => {
      if (typeof page === 'object') pages.push(page);
      oneDone();
    });
  }
}

function join(
  follower: NodeId,
  { joins, brokerEpoch }: FetchWakeListRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: FetchWakeListResponse) => void,
): void {
  const items: OwnerItem<JoinItem, boolean>[] = [];
  const rejectedJoins: WakeListPartition[] = [];
  // The follower retries any joins beyond the limit.
  for (const { topicId, partition, leaderEpoch } of joins.slice(0, sleepLimits.joinsPerRequest)) {
    const place = locatePartition(services, services.topics.findByIdUuid(topicId), partition);
    if (typeof place === 'number') continue;
    const { owner, row, topicGeneration } = place;
    const onResponse = (isTaken: boolean | undefined): void => {
      if (isTaken === false) rejectedJoins.push({ topicId, partition });
    };
    items.push({ owner, item: { row, topicGeneration, leaderEpoch }, onResponse });
  }
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'joins', items: some, follower, brokerEpoch }),
    done: () => respond({ ...nothing, rejectedJoins }),
  });
}

/** The follower asks again for a partition that this broker does not lead yet, or that is beyond the limit. */
function compare(
  follower: NodeId,
  { logs, brokerEpoch }: CompareLogsRequest,
  context: Request,
  services: BrokerServices,
  respond: (verdicts: LogVerdict[]) => void,
): void {
  const items: OwnerItem<SummaryItem, LogVerdict>[] = [];
  const verdicts = logs.map((): LogVerdict => logVerdict.later);
  for (const [index, { topicId, partition, ...log }] of logs.slice(0, sleepLimits.joinsPerRequest).entries()) {
    const place = locatePartition(services, services.topics.findByIdUuid(topicId), partition);
    if (typeof place === 'number') continue;
    const { owner, row, topicGeneration } = place;
    const onResponse = (verdict: LogVerdict | undefined): void => {
      verdicts[index] = verdict ?? logVerdict.later;
    };
    items.push({ owner, item: { ...log, row, topicGeneration }, onResponse });
  }
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'summaries', items: some, follower, brokerEpoch }),
    done: () => respond(verdicts),
  });
}
