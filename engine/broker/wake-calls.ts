/** Answers a follower's questions about sleeping partitions (engine/protocol/wake-calls.ts). */
import type { NodeId } from '../base/brands.ts';
import { sleepLimits } from '../base/partition-limits.ts';
import { errorCode } from '../protocol/errors.ts';
import {
  type CallAnswer,
  type CallCursor,
  type CalledPartition,
  type CallPage,
  type CallRequest,
  noCursor,
} from '../protocol/wake-calls.ts';
import { clusterName } from '../security/acl-codes.ts';
import { askOwners, type OwnerItem, placeOf } from './ask-owners.ts';
import type { JoinItem } from './partition-questions.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** A question about the calls of one shard. `wait` is answered when `read` would give something new. */
export interface CallQuestion {
  readonly kind: 'calls';
  readonly step: 'wait' | 'read';
  readonly follower: NodeId;
  readonly cursor: CallCursor;
}

interface ReadPage extends CallPage {
  /** On the clock that all threads share. */
  readonly readAtMs: number;
}

const nothing: CallAnswer = { errorCode: 0, pages: [], refused: [] };

/** `asked` is null if the follower only wants to know whether this broker calls. */
export function answerFollower(
  follower: NodeId,
  asked: CallRequest | null,
  context: Request,
  services: BrokerServices,
  answer: (answer: CallAnswer) => void,
): void {
  if (!context.access.allows('ClusterAction', 'Cluster', clusterName)) {
    answer({ ...nothing, errorCode: errorCode.CLUSTER_AUTHORIZATION_FAILED });
    return;
  }
  context.exchange.isOfReplica = true;
  if (asked === null) answer(nothing);
  else if (asked.joins.length > 0) join(follower, asked, context, services, answer);
  else wait(follower, asked, context, services, answer);
}

function wait(
  follower: NodeId,
  { cursors, maxWaitMs }: CallRequest,
  { peer }: Request,
  services: BrokerServices,
  answer: (answer: CallAnswer) => void,
): void {
  const questions = Array.from(
    { length: services.placement.runningShards },
    (_, shard): CallQuestion => ({ kind: 'calls', step: 'wait', follower, cursor: cursors[shard] ?? noCursor }),
  );
  const waits: { cancel(): void }[] = [];
  let isOver = false;
  const end = (): void => {
    isOver = true;
    timer.cancel();
    peer.onClose = undefined;
    peer.hurry = undefined;
    for (const each of waits) each.cancel();
  };
  const giveUp = (): void => {
    end();
    answer(nothing);
  };
  let timer = services.clock.schedule(Math.min(Math.max(maxWaitMs, 0), sleepLimits.mostListenMs), giveUp);
  peer.onClose = giveUp;
  const giveUpAfter = (delayMs: number): void => {
    timer.cancel();
    timer = services.clock.schedule(delayMs, giveUp);
  };
  peer.hurry = () => giveUpAfter(0);
  for (const [shard, question] of questions.entries()) {
    if (isOver) return;
    const asked = services.askCalls(shard, question, (moved) => {
      if (isOver) return;
      // A shard that has died is asked again by the next request.
      if (moved === undefined) giveUpAfter(sleepLimits.leastListenMs);
      else {
        end();
        read(questions, services, answer);
      }
    });
    waits.push(asked);
  }
}

/**
 * All shards are read, so that a busy one does not keep the calls of the others waiting. The pages are in the order in
 * which they were read, because a partition may have been handed off in between.
 */
function read(questions: readonly CallQuestion[], services: BrokerServices, answer: (answer: CallAnswer) => void) {
  const pages: ReadPage[] = [];
  let left = questions.length;
  for (const [shard, question] of questions.entries()) {
    services.askCalls(shard, { ...question, step: 'read' }, (page) => {
      if (page !== undefined) pages.push(page as ReadPage);
      left -= 1;
      if (left === 0) answer({ ...nothing, pages: pages.sort((a, b) => a.readAtMs - b.readAtMs) });
    });
  }
}

function join(
  follower: NodeId,
  { joins, brokerEpoch }: CallRequest,
  context: Request,
  services: BrokerServices,
  answer: (answer: CallAnswer) => void,
): void {
  const items: OwnerItem<JoinItem, boolean>[] = [];
  const refused: CalledPartition[] = [];
  // A follower asks again for those that are left out.
  for (const { topicId, partition, leaderEpoch } of joins.slice(0, sleepLimits.joinsPerRequest)) {
    const place = placeOf(services, services.topics.findByIdUuid(topicId), partition);
    if (typeof place === 'number') continue;
    const { owner, row, topicGeneration } = place;
    const answered = (isTaken: boolean | undefined): void => {
      if (isTaken === false) refused.push({ topicId, partition });
    };
    items.push({ owner, item: { row, topicGeneration, leaderEpoch }, answered });
  }
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'joins', items: some, follower, brokerEpoch }),
    done: () => answer({ ...nothing, refused }),
  });
}
