/** Calls to the thread that stores a streams group (KIP-1071), and their responses. */
import type { DescribedGroup, Subtopology } from './generated/streams-group-describe-response.js';
import type { StreamsGroupHeartbeatRequest, TopicInfo } from './generated/streams-group-heartbeat-request.js';
import type { StreamsGroupHeartbeatResponse } from './generated/streams-group-heartbeat-response.js';
import type { StreamsGroupTopologyDescriptionUpdateRequest } from './generated/streams-group-topology-description-update-request.js';
import type { StreamsGroupTopologyDescriptionUpdateResponse } from './generated/streams-group-topology-description-update-response.js';
import type { GroupCaller } from './group-calls.ts';
import type { Init } from './types.ts';

/** The non-error group statuses in a heartbeat response. */
export const statusCode = {
  staleTopology: 0,
  missingSourceTopics: 1,
  incorrectlyPartitionedTopics: 2,
  missingInternalTopics: 3,
  shutdownApplication: 4,
  assignmentDelayed: 5,
  missingClientTags: 6,
} as const;

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

/** Whether a described group comes with the description of its topology (KIP-1331). */
export const descriptionStatus = { notRequested: 0, notStored: 1, error: 2, available: 3 } as const;

/** The node types in a topology description. */
export const nodeType = { source: 1, processor: 2, sink: 3 } as const;

export interface StreamsHeartbeatCall {
  readonly api: 'streamsHeartbeat';
  readonly request: StreamsGroupHeartbeatRequest;
  readonly caller: GroupCaller;
}

export interface StreamsDescribeCall {
  readonly api: 'streamsDescribe';
  readonly groupIds: readonly string[];
  readonly withDescription: boolean;
}

export interface StreamsDescriptionCall {
  readonly api: 'streamsDescription';
  readonly request: StreamsGroupTopologyDescriptionUpdateRequest;
}

export type StreamsCall = StreamsHeartbeatCall | StreamsDescribeCall | StreamsDescriptionCall;

export interface StreamsReplies {
  readonly streamsHeartbeat: {
    readonly response: Init<StreamsGroupHeartbeatResponse>;
    /** Internal topics that the broker is to create for the client. */
    readonly missing?: readonly TopicInfo[];
  };
  readonly streamsDescribe: readonly Init<DescribedGroup>[];
  readonly streamsDescription: Init<StreamsGroupTopologyDescriptionUpdateResponse>;
}

/** The distinct topics that the subtopologies refer to. */
export function topicsOf(subtopologies: readonly Init<Subtopology>[] | null | undefined): string[] {
  const names = (subtopologies ?? []).flatMap((part) => [
    ...(part.sourceTopics ?? []),
    ...(part.repartitionSinkTopics ?? []),
    ...[...(part.repartitionSourceTopics ?? []), ...(part.stateChangelogTopics ?? [])].map(({ name = '' }) => name),
  ]);
  return [...new Set(names)];
}
