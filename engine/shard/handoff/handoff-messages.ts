import type { Slot } from '../../metadata/columns/shard-placement.ts';
import type { ReleasedReplicas } from '../../replica/manager/replica-handoff.ts';

/** The work that one connection caused in one slot while traffic was sampled. With neither, it is pinned work. */
export interface Flow {
  /** `Peer.id`; `noConnection` for the work of a follower. */
  readonly connection: number;
  /** `noSlot` for per-request overhead. */
  readonly slot: Slot;
  /** In bytes: see `scalingLimits.requestBytes`. */
  readonly cost: number;
}

export const noSlot = -1;

/** From the coordinator to a shard. */
export type HandoffCommand =
  /** The slots are draining. The shard releases those that it can, and marks the rest as settled again. */
  | { readonly kind: 'releaseSlots'; readonly slots: readonly Slot[] }
  | { readonly kind: 'adoptSlots'; readonly slots: readonly Slot[]; readonly replicas: ReleasedReplicas }
  | { readonly kind: 'sampleTraffic' };

/** From a shard to the coordinator. */
export type HandoffReport =
  | { readonly kind: 'slotsReleased'; readonly slots: readonly Slot[]; readonly replicas: ReleasedReplicas }
  /** Sent when no slot named in `releaseSlots` is still draining, and all released slots have been reported. */
  | { readonly kind: 'releaseEnded' }
  | { readonly kind: 'slotsAdopted'; readonly slots: readonly Slot[] }
  | { readonly kind: 'trafficSampled'; readonly flows: readonly Flow[] };

/** Completes when every write that the receiving shard had routed before is in its ring. */
export interface BarrierRequest {
  readonly kind: 'barrier';
}
