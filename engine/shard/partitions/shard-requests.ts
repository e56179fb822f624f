/** The requests that shards send each other through `ShardRequests`, and the type of the response to each. */

import type { GroupRequest, GroupResponse } from '../../broker/group-requests.ts';
import type {
  PartitionRequest,
  PartitionResults,
  WakeListQuery,
  WakeListResult,
} from '../../broker/partition-requests.ts';
import type { TransactionRequest, TransactionResponse } from '../../broker/transaction-requests.ts';
import type { ScrubbedSegment } from '../../log/scrub/verification.ts';
import type { FetchStrayResponse } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import type { ShardLoad } from '../../protocol/load-report.ts';
import type { ScrubStatus } from '../../protocol/scrub-report.ts';
import type { SharePartitionRequest, ShareResponses } from '../../protocol/share-calls.ts';
import type { StateResult } from '../../protocol/share-state.ts';
import type { StrayLogReport } from '../../protocol/stray-report.ts';
import type { ReadPosition } from '../../protocol/unread-times.ts';
import type { RepairOutcome } from '../../scrub/repair/segment-repair.ts';
import type { BarrierRequest } from '../handoff/handoff-messages.ts';
import type { UnreadResponse } from '../monitoring/local-unread.ts';
import type { ScrubRequest } from '../shard-scrubbing.ts';
import type { ShareStateRequest } from '../share/state/local-coordinators.ts';
import type { MachineResponse } from '../topic-machines/machine-kind.ts';

export type MonitoringRequest =
  | { readonly kind: 'monitoring'; readonly about: 'load'; readonly withGroups: boolean }
  | { readonly kind: 'monitoring'; readonly about: 'unread'; readonly positions: readonly ReadPosition[] };

export type ShardRequest =
  | PartitionRequest
  | WakeListQuery
  | GroupRequest
  | TransactionRequest
  | ShareStateRequest
  | SharePartitionRequest
  | MonitoringRequest
  | ScrubRequest
  | BarrierRequest;

type PartitionResponses = { readonly [Kind in keyof PartitionResults]: readonly PartitionResults[Kind][] };

/** By the kind of the request. */
interface ShardResponses extends PartitionResponses {
  readonly wakeList: WakeListResult;
  readonly groups: GroupResponse;
  readonly transactions: TransactionResponse;
  readonly shareState: MachineResponse<readonly StateResult[]>;
  readonly barrier: true;
  readonly scrub: ScrubStatus | null;
  readonly suspectLog: true;
  readonly abandoned: true;
  readonly waits: true;
  readonly endWaits: true;
  readonly readStray: FetchStrayResponse;
  readonly describeStrays: StrayLogReport | null;
  readonly listOwnStrays: readonly string[] | null;
  readonly describeSegments: readonly ScrubbedSegment[] | null;
  readonly repairLog: readonly RepairOutcome[] | null;
}

interface MonitoringResponses {
  readonly load: ShardLoad;
  readonly unread: readonly UnreadResponse[];
}

export type ShardResponse<Request extends ShardRequest> = Request extends SharePartitionRequest
  ? ShareResponses[Request['step']]
  : Request extends MonitoringRequest
    ? MonitoringResponses[Request['about']]
    : ShardResponses[Exclude<Request['kind'], 'share' | 'monitoring'>];
