import type { PartitionRow } from '../base/brands.ts';
import type { GroupApi, GroupCall, GroupReplies } from '../protocol/group-calls.ts';

/** The topic whose partitions store groups and their offsets. */
export const offsetsTopic = '__consumer_offsets';

/** A call to one partition's group coordinator. It is plain data, because it may be sent to another thread. */
export interface GroupRequest {
  readonly kind: 'groups';
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly call: GroupCall;
}

/** A non-zero `errorCode` means that the call did not reach the coordinator. */
export type GroupResponse<A extends GroupApi = GroupApi> =
  { readonly errorCode: 0; readonly reply: GroupReplies[A] } | { readonly errorCode: number; readonly reply: null };
