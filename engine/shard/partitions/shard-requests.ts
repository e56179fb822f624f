/** The requests that shards send each other through `Questions`, and the type of the response to each. */
import type { GroupAnswer, GroupQuestion } from '../../broker/group-questions.ts';
import type {
  PartitionQuestion,
  PartitionResults,
  WakeListQuery,
  WakeListResult,
} from '../../broker/partition-questions.ts';
import type { MarkerQuestion, TransactionAnswer, TransactionQuestion } from '../../broker/transaction-questions.ts';
import type { ShardLoad } from '../../protocol/load-report.ts';
import type { ShareQuestion, ShareResponses } from '../../protocol/share-calls.ts';
import type { StateResult } from '../../protocol/share-state.ts';
import type { ReadPosition } from '../../protocol/unread-times.ts';
import type { BarrierQuestion } from '../handoff/handoff-messages.ts';
import type { ShareStateQuestion } from '../share-state/local-coordinators.ts';
import type { MachineAnswer } from '../topic-machines/machine-kind.ts';
import type { UnreadAnswer } from '../watch/local-unread.ts';

export type WatchQuestion =
  | { readonly kind: 'watch'; readonly about: 'load'; readonly withGroups: boolean }
  | { readonly kind: 'watch'; readonly about: 'unread'; readonly positions: readonly ReadPosition[] };

export type ShardRequest =
  | PartitionQuestion
  | WakeListQuery
  | GroupQuestion
  | TransactionQuestion
  | MarkerQuestion
  | ShareStateQuestion
  | ShareQuestion
  | WatchQuestion
  | BarrierQuestion;

type PartitionResponses = { readonly [Kind in keyof PartitionResults]: readonly PartitionResults[Kind][] };

/** By the kind of the request. */
interface ShardResponses extends PartitionResponses {
  readonly calls: WakeListResult;
  readonly groups: GroupAnswer;
  readonly transactions: TransactionAnswer;
  readonly markers: readonly number[];
  readonly shareState: MachineAnswer<readonly StateResult[]>;
  readonly barrier: true;
}

interface WatchResponses {
  readonly load: ShardLoad;
  readonly unread: readonly UnreadAnswer[];
}

export type ShardResponse<Request extends ShardRequest> = Request extends ShareQuestion
  ? ShareResponses[Request['step']]
  : Request extends WatchQuestion
    ? WatchResponses[Request['about']]
    : ShardResponses[Exclude<Request['kind'], 'share' | 'watch'>];
