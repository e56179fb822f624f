/** The FetchWakeList messages about sleeping partitions (docs/decisions/0048). */
import type { WakeListCursor } from './generated/offset-for-leader-epoch-request.js';
import type { WakeListEntry } from './generated/offset-for-leader-epoch-response.js';

export type {
  ClosedLog,
  CompareLogsRequest,
  EmptyReplicaJoin,
  FetchWakeListRequest,
} from './generated/offset-for-leader-epoch-request.js';
export type { FetchWakeListResponse, WakeListPage } from './generated/offset-for-leader-epoch-response.js';
export type { WakeListCursor, WakeListEntry };

export type WakeListPartition = Pick<WakeListEntry, 'topicId' | 'partition'>;

/** The cursor of a follower that has read nothing yet. */
export const noCursor: WakeListCursor = { generation: 0, position: 0 };
