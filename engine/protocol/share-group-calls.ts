/** Calls to the thread that stores a share group (KIP-932). */

import type { AlterShareGroupOffsetsRequest } from './generated/alter-share-group-offsets-request.js';
import type { AlterShareGroupOffsetsResponse } from './generated/alter-share-group-offsets-response.js';
import type { DeleteShareGroupOffsetsRequest } from './generated/delete-share-group-offsets-request.js';
import type { DeleteShareGroupOffsetsResponse } from './generated/delete-share-group-offsets-response.js';
import type { DescribedGroup } from './generated/share-group-describe-response.js';
import type { ShareGroupHeartbeatRequest } from './generated/share-group-heartbeat-request.js';
import type { ShareGroupHeartbeatResponse } from './generated/share-group-heartbeat-response.js';
import type { GroupCaller } from './group-calls.ts';
import type { Init } from './types.ts';

export interface ShareHeartbeatCall {
  readonly api: 'shareHeartbeat';
  readonly request: ShareGroupHeartbeatRequest;
  readonly caller: GroupCaller;
}

export type ShareGroupCall =
  | ShareHeartbeatCall
  | { readonly api: 'shareDescribe'; readonly groupIds: readonly string[] }
  | { readonly api: 'sharePartitions'; readonly groupId: string }
  | { readonly api: 'alterShareOffsets'; readonly request: AlterShareGroupOffsetsRequest }
  | { readonly api: 'deleteShareOffsets'; readonly request: DeleteShareGroupOffsetsRequest };

export interface ShareGroupReplies {
  readonly shareHeartbeat: Init<ShareGroupHeartbeatResponse>;
  readonly shareDescribe: readonly Init<DescribedGroup>[];
  /** The partitions in which the group has state. */
  readonly sharePartitions: readonly { readonly topicName: string; readonly partitions: readonly number[] }[];
  readonly alterShareOffsets: Init<AlterShareGroupOffsetsResponse>;
  readonly deleteShareOffsets: Init<DeleteShareGroupOffsetsResponse>;
}
