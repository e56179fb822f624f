import type { NodeId, Uuid } from '../base/brands.ts';
import { controllerLimits } from './limits.ts';

/** A request for permission to stop a node, and what the controller has to remember of it. */
export interface StopRequest {
  readonly nodeId: NodeId;
  /** The node's process; null if it has no registration. */
  readonly incarnationId: Uuid | null;
  /**
   * `waiting`: the node was asked to stop. `planned`: a command waits until it may stop the node. `allowed`: the
   * permission is in no registration, because a command may still fail to stop the node, or there is no registration.
   */
  readonly is: 'waiting' | 'planned' | 'allowed';
  readonly isOfCommand?: true;
}

export interface KnownStopRequest extends StopRequest {
  /** When this request was first received. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The latest request about each node. They expire, and a new controller has none, so their senders repeat them. */
export class StopRequests {
  /** When this controller became active. */
  activeSinceMs = 0;
  private readonly requests = new Map<NodeId, KnownStopRequest>();

  activate(nowMs: number): void {
    this.activeSinceMs = nowMs;
    this.requests.clear();
  }

  heard(request: StopRequest, nowMs: number): void {
    for (const [id, { untilMs, is, isOfCommand }] of this.requests) {
      // Commands hold a lease, so the earlier one has ended. If it has failed, its permission must not delay this one.
      const isSuperseded = request.isOfCommand && isOfCommand && is === 'allowed' && id !== request.nodeId;
      if (isSuperseded || untilMs < nowMs) this.requests.delete(id);
    }
    const sinceMs = this.find(request.nodeId, request.incarnationId, nowMs)?.sinceMs ?? nowMs;
    const { stopRequestMs, stopPermissionMs } = controllerLimits;
    const untilMs = nowMs + (request.is === 'allowed' ? stopPermissionMs : stopRequestMs);
    this.requests.set(request.nodeId, { ...request, sinceMs, untilMs });
  }

  /** A request about an earlier process of the node does not count. */
  find(id: NodeId, incarnationId: Uuid | null, nowMs: number): KnownStopRequest | undefined {
    const request = this.requests.get(id);
    return request?.incarnationId === incarnationId && nowMs <= request.untilMs ? request : undefined;
  }
}
