/** Calls to the thread that stores a group: the messages of the group APIs, for one group or partition at a time. */

import type { DescribedGroup as DescribedConsumerGroup } from './generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatRequest } from './generated/consumer-group-heartbeat-request.js';
import type { ConsumerGroupHeartbeatResponse } from './generated/consumer-group-heartbeat-response.js';
import type { DeletableGroupResult } from './generated/delete-groups-response.js';
import type { DescribedGroup } from './generated/describe-groups-response.js';
import type { HeartbeatRequest } from './generated/heartbeat-request.js';
import type { HeartbeatResponse } from './generated/heartbeat-response.js';
import type { JoinGroupRequest } from './generated/join-group-request.js';
import type { JoinGroupResponse } from './generated/join-group-response.js';
import type { LeaveGroupRequest } from './generated/leave-group-request.js';
import type { LeaveGroupResponse } from './generated/leave-group-response.js';
import type { ListedGroup } from './generated/list-groups-response.js';
import type { OffsetCommitRequest } from './generated/offset-commit-request.js';
import type { OffsetCommitResponse } from './generated/offset-commit-response.js';
import type { OffsetDeleteRequest } from './generated/offset-delete-request.js';
import type { OffsetDeleteResponse } from './generated/offset-delete-response.js';
import type { OffsetFetchRequestGroup } from './generated/offset-fetch-request.js';
import type { OffsetFetchResponseGroup } from './generated/offset-fetch-response.js';
import type { SyncGroupRequest } from './generated/sync-group-request.js';
import type { SyncGroupResponse } from './generated/sync-group-response.js';
import type { ShareGroupCall, ShareGroupReplies } from './share-group-calls.ts';
import type { StreamsCall, StreamsReplies } from './streams-calls.ts';
import type { MachineProducer } from './topic-machine.ts';
import type { Init } from './types.ts';

/** The calling client and its API version. */
export interface GroupCaller {
  readonly clientId: string;
  /** The address with a leading slash, as shown in member descriptions. */
  readonly clientHost: string;
  /** `User:name`, if access control lists limit which topics it may see. */
  readonly principal?: string;
  readonly version: number;
}

/** `patternFault`: the error in the request's regular expression; null if it has none. */
export interface ConsumerHeartbeatCall {
  readonly api: 'consumerHeartbeat';
  readonly request: ConsumerGroupHeartbeatRequest;
  readonly caller: GroupCaller;
  readonly patternFault: string | null;
}

export type GroupCall =
  | ConsumerHeartbeatCall
  | ShareGroupCall
  | StreamsCall
  | { readonly api: 'joinGroup'; readonly request: JoinGroupRequest; readonly caller: GroupCaller }
  | { readonly api: 'syncGroup'; readonly request: SyncGroupRequest }
  | { readonly api: 'heartbeat'; readonly request: HeartbeatRequest }
  | { readonly api: 'leaveGroup'; readonly request: LeaveGroupRequest }
  /** Topics have both names and IDs, regardless of the version. `version` selects the error codes. */
  | {
      readonly api: 'offsetCommit';
      readonly request: OffsetCommitRequest;
      readonly version: number;
      /** The offsets belong to the open transaction of this producer. */
      readonly producer?: MachineProducer;
    }
  /** One request's offset lookups for several groups. `repeatedBytes` limits the size of duplicate results. */
  | {
      readonly api: 'offsetFetch';
      readonly requests: readonly OffsetFetchRequestGroup[];
      readonly requireStable: boolean;
      readonly repeatedBytes: number;
    }
  | { readonly api: 'offsetDelete'; readonly request: OffsetDeleteRequest }
  | { readonly api: 'describeGroups'; readonly groupIds: readonly string[] }
  | { readonly api: 'consumerDescribe'; readonly groupIds: readonly string[] }
  | { readonly api: 'listGroups'; readonly statesFilter: readonly string[]; readonly typesFilter: readonly string[] }
  | { readonly api: 'deleteGroups'; readonly groupIds: readonly string[] }
  | { readonly api: 'describeRebalances'; readonly groupId: string };

export type GroupApi = GroupCall['api'];

/** The response to each call. */
export interface GroupReplies extends ShareGroupReplies, StreamsReplies {
  readonly consumerHeartbeat: Init<ConsumerGroupHeartbeatResponse>;
  readonly joinGroup: Init<JoinGroupResponse>;
  readonly syncGroup: Init<SyncGroupResponse>;
  readonly heartbeat: Init<HeartbeatResponse>;
  readonly leaveGroup: Init<LeaveGroupResponse>;
  readonly offsetCommit: Init<OffsetCommitResponse>;
  readonly offsetFetch: readonly Init<OffsetFetchResponseGroup>[];
  readonly offsetDelete: Init<OffsetDeleteResponse>;
  readonly describeGroups: readonly Init<DescribedGroup>[];
  readonly consumerDescribe: readonly Init<DescribedConsumerGroup>[];
  readonly listGroups: readonly Init<ListedGroup>[];
  readonly deleteGroups: readonly Init<DeletableGroupResult>[];
  /** Oldest first. */
  readonly describeRebalances: readonly PastRebalance[];
}

/** The total number of members, and the names of some. */
export interface NamedMembers {
  readonly count: number;
  readonly names: readonly string[];
}

export interface PastRebalance {
  /** Wall clock. */
  readonly atMs: number;
  readonly protocol: 'classic' | 'consumer' | 'share' | 'streams';
  /** The generation or group epoch that the rebalance started. */
  readonly epochOrGeneration: number;
  readonly reason: string;
  readonly joined: NamedMembers;
  readonly left: NamedMembers;
  readonly timedOut: NamedMembers;
}

export type GroupReply = GroupReplies[GroupApi];
