import { respondToCallRequest } from './partitions/partition-requests.ts';
import type { ShardRequest } from './partitions/shard-requests.ts';
import type { ProduceRouter } from './produce/produce-router.ts';
import type { Shard } from './shard.ts';
import { isScrubRequest } from './shard-scrubbing.ts';

/** Routes each request to the part of the shard that handles it. The handler may return a function that cancels it. */
export function requestHandler(shard: Shard, produceRouter: ProduceRouter, sharedMs: () => number) {
  return (request: ShardRequest, respond: (response: unknown) => void): (() => void) | undefined => {
    if (request.kind === 'monitoring') return shard.monitoring.respond(request, respond);
    if (request.kind === 'wakeList') return respondToCallRequest(shard.replicas, request, respond, sharedMs);
    if (request.kind === 'groups') return shard.groups.ask(request, respond);
    if (request.kind === 'share') return shard.shares.respond(request, respond);
    if (request.kind === 'shareState') return shard.shareState.machines.ask(request, respond);
    if (request.kind === 'transactions') return shard.transactions.machines.ask(request, respond);
    if (isScrubRequest(request)) return shard.scrubbing.respond(request, respond);
    if (request.kind === 'barrier') produceRouter.whenSent(() => respond(true));
    else shard.handoffs.requests.respond(request, respond);
    return undefined;
  };
}
