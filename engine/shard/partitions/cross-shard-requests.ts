import type { ThreadIndex } from '../../base/brands.ts';
import type { Mesh } from '../../threads/mesh.ts';
import type { AskMessage, CancelMessage, ResponseMessage } from '../../threads/messages.ts';
import type { ShardRequest, ShardResponse } from './shard-requests.ts';

/**
 * Serves a request from any thread, synchronously or not. The returned function cancels a pending request, which then
 * needs no response.
 */
export type Responder = (request: ShardRequest, respond: (response: unknown) => void) => (() => void) | undefined;

/** Cancels a request, so that its response is no longer awaited. */
export interface PendingShardRequest {
  cancel(): void;
}

/** Infrequent requests between threads, each a control message with a response. */
export class ShardRequests {
  private readonly mesh: Mesh;
  private readonly responder: Responder;
  private readonly waiting = new Map<number, { thread: ThreadIndex; onResponse: (response: unknown) => void }>();
  /** Requests from other threads that can be cancelled, by thread and number. */
  private readonly open = new Map<ThreadIndex, Map<number, () => void>>();
  private nextId = 1;

  constructor(mesh: Mesh, responder: Responder) {
    this.mesh = mesh;
    this.responder = responder;
  }

  /**
   * `onResponse` gets undefined if the thread died before it could respond, or if the request or the response is too
   * large.
   */
  ask<Request extends ShardRequest>(
    thread: ThreadIndex,
    request: Request,
    onResponse: (response: ShardResponse<Request> | undefined) => void,
  ): PendingShardRequest {
    // A control message has no type, so both ends rely on `ShardResponse`.
    const responded = onResponse as (response: unknown) => void;
    if (thread === this.mesh.self) return this.requestLocally(request, responded);
    const id = this.nextId;
    this.nextId += 1;
    this.waiting.set(id, { thread, onResponse: responded });
    const sent = this.mesh.sendControl(thread, { type: 'ask', id, request } satisfies AskMessage);
    if (!sent) {
      this.waiting.delete(id);
      responded(undefined);
    }
    return {
      cancel: () => {
        if (!this.waiting.delete(id)) return;
        this.mesh.sendControl(thread, { type: 'cancel', id } satisfies CancelMessage);
      },
    };
  }

  asked(thread: ThreadIndex, { id, request }: AskMessage): void {
    const asker = this.mesh.link(thread);
    let hasResponse = false;
    const cancel = this.responder(request as ShardRequest, (response) => {
      hasResponse = true;
      // A dead thread's successor reuses its request IDs.
      if (asker.isDead) return;
      this.open.get(thread)?.delete(id);
      const sent = this.mesh.sendControl(thread, { type: 'response', id, response } satisfies ResponseMessage);
      if (!sent) this.mesh.sendControl(thread, { type: 'response', id, response: undefined } satisfies ResponseMessage);
    });
    if (cancel === undefined || hasResponse) return;
    const open = this.open.get(thread) ?? new Map<number, () => void>();
    this.open.set(thread, open);
    open.set(id, cancel);
  }

  onResponse({ id, response }: ResponseMessage): void {
    const waiting = this.waiting.get(id);
    this.waiting.delete(id);
    waiting?.onResponse(response);
  }

  cancelled(thread: ThreadIndex, { id }: CancelMessage): void {
    const open = this.open.get(thread);
    const cancel = open?.get(id);
    open?.delete(id);
    cancel?.();
  }

  failPeer(thread: ThreadIndex): void {
    const open = this.open.get(thread);
    this.open.delete(thread);
    for (const cancel of open?.values() ?? []) cancel();
    for (const [id, waiting] of this.waiting) {
      if (waiting.thread !== thread) continue;
      this.waiting.delete(id);
      waiting.onResponse(undefined);
    }
  }

  private requestLocally(request: ShardRequest, onResponse: (response: unknown) => void): PendingShardRequest {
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
