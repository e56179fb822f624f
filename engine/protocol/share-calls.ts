/** Requests from a connection's shard to the owners of share partitions, as plain data. Offsets are numbers. */
import type { ShareProgress } from './share-progress.ts';

/** The acknowledgement types (KIP-932). KIP-1222 added `renew`. */
export const acknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface Acknowledgement {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Either one type for all records, or one per record. */
  readonly types: readonly number[];
  /** For the dead letters that this acknowledgement causes. */
  readonly errorMessage?: string | undefined;
  /** A release that does not count against the delivery limit. */
  readonly isUncounted?: boolean;
}

/** Records that are locked for a member. */
export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  /** Set on the final delivery attempt if the previous attempt may have crashed its consumer. */
  readonly isSuspect?: true;
}

export interface ShareOutcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const succeeded: ShareOutcome = { errorCode: 0, errorMessage: null };

/** A partition that this node leads. */
export interface ShareItem {
  readonly row: number;
  readonly topicGeneration: number;
}

export interface RankedShareItem extends ShareItem {
  /** The partition's position in the session's order. */
  readonly rank: number;
}

interface MemberRequest<Item> {
  readonly kind: 'share';
  readonly groupId: string;
  readonly memberId: string;
  readonly items: readonly Item[];
}

/** The limits of a ShareFetch. */
export interface ShareFetchParams {
  readonly maxRecords: number;
  readonly batchSize: number;
  /** `record_limit` of KIP-1206: no more than `maxRecords`, even if that divides a batch. */
  readonly isStrict: boolean;
  readonly minBytes: number;
  readonly maxBytes: number;
  /** The first batch is taken however large it is. */
  readonly takesOneBatch: boolean;
  readonly waitMs: number;
  /** Partitions are served from this rank on, and then from the lowest. */
  readonly firstRank?: number;
}

/** The response has a `ShareDelivery` for each item that has records or an error. */
export interface SharePartitionFetch extends Omit<MemberRequest<never>, 'items'> {
  readonly step: 'fetch';
  /** Identifies the member's partition list. */
  readonly routesId: number;
  /** Null if the owner already has the list. */
  readonly items: readonly RankedShareItem[] | null;
  /** Unique in the node. */
  readonly fetchId: number;
  readonly params: ShareFetchParams;
}

export interface ShareDelivery extends ShareOutcome {
  /** The index of the item in the request. */
  readonly index: number;
  readonly records: Uint8Array;
  readonly acquired: readonly AcquiredRange[];
}

/** Unless noted, the response has a `ShareOutcome` for each item. */
export type SharePartitionRequest =
  | SharePartitionFetch
  /** Completes a fetch at once. Cancelling its request would lose a response in flight, with its locks. */
  | { readonly kind: 'share'; readonly step: 'stop'; readonly fetchId: number }
  | (MemberRequest<ShareItem & { readonly batches: readonly Acknowledgement[] }> & { readonly step: 'acknowledge' })
  /** The member never got these records. */
  | (MemberRequest<ShareItem & { readonly acquired: readonly AcquiredRange[] }> & { readonly step: 'giveBack' })
  /** The member's session has ended. */
  | (MemberRequest<ShareItem> & { readonly step: 'leave' })
  | (MemberRequest<ShareItem> & { readonly step: 'progress' })
  /** The member opens a session on another shard. The response is the number of sessions that stay on this one. */
  | { readonly kind: 'share'; readonly step: 'opened'; readonly groupId: string; readonly memberId: string };

/** The response to each step. */
export interface ShareResponses {
  /** `unknownRoutes`: the owner no longer has the list, so the request must be repeated with it. */
  readonly fetch: readonly ShareDelivery[] | 'unknownRoutes';
  readonly stop: null;
  readonly acknowledge: readonly ShareOutcome[];
  readonly giveBack: readonly ShareOutcome[];
  readonly leave: readonly ShareOutcome[];
  /** Null for a partition that no member uses. */
  readonly progress: readonly (ShareProgress | null)[];
  readonly opened: number;
}

export function acquiredCount(acquired: readonly AcquiredRange[]): number {
  let count = 0;
  for (const { firstOffset, lastOffset } of acquired) count += lastOffset - firstOffset + 1;
  return count;
}
