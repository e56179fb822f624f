import type { ThreadIndex } from '../../base/brands.ts';
import type { Cancelable, Link, Service } from '../../threads/link.ts';
import type { ShardRequest, ShardResponse } from './shard-requests.ts';

/**
 * Serves a request from any shard, synchronously or not. The returned function cancels a pending request, which then
 * needs no response.
 */
export type Responder = (request: ShardRequest, respond: (response: unknown) => void) => (() => void) | undefined;

/** It has no timeout, because requests such as JoinGroup and ShareFetch wait for as long as their clients ask. */
const shardService: Service<ShardRequest, unknown> = { name: 'shard' };

/** Sends each request to the shard that owns its subject: over the link to it, or directly if it is this shard. */
export class ShardRequests {
  private readonly links: ReadonlyMap<ThreadIndex, Link>;
  private readonly self: ThreadIndex;
  private readonly responder: Responder;

  constructor(links: ReadonlyMap<ThreadIndex, Link>, self: ThreadIndex, responder: Responder) {
    this.links = links;
    this.self = self;
    this.responder = responder;
    for (const link of links.values()) link.serveCancelable(shardService, responder);
  }

  /** `onResponse` gets undefined for any `LinkError`. Each API has its own error code for that. */
  ask<Request extends ShardRequest>(
    shard: ThreadIndex,
    request: Request,
    onResponse: (response: ShardResponse<Request> | undefined) => void,
  ): Cancelable {
    // One service carries all kinds of requests, so both ends rely on `ShardResponse`.
    const responded = onResponse as (response: unknown) => void;
    return shard === this.self ? this.askLocally(request, responded) : this.askPeer(shard, request, responded);
  }

  private askPeer(shard: ThreadIndex, request: ShardRequest, onResponse: (response: unknown) => void): Cancelable {
    return this.links.get(shard)!.ask(shardService, request, (_error, response) => onResponse(response));
  }

  private askLocally(request: ShardRequest, onResponse: (response: unknown) => void): Cancelable {
    let isOver = false;
    const cancel = this.responder(request, (response) => {
      if (isOver) return;
      isOver = true;
      onResponse(response);
    });
    return {
      cancel: () => {
        if (isOver) return;
        isOver = true;
        cancel?.();
      },
    };
  }
}
