import type { GroupQuestion } from '../broker/group-questions.ts';
import type { PartitionQuestion, WakeListQuery } from '../broker/partition-questions.ts';
import type { MarkerQuestion, TransactionQuestion } from '../broker/transaction-questions.ts';
import type { ShareQuestion } from '../protocol/share-calls.ts';
import type { BarrierQuestion } from './handoff/handoff-messages.ts';
import { answerCallQuestion } from './partitions/partition-questions.ts';
import type { ProduceRouter } from './produce/produce-router.ts';
import type { Shard } from './shard.ts';
import type { ShareStateQuestion } from './share-state/local-coordinators.ts';
import type { WatchQuestion } from './watch/shard-watch.ts';

/** The requests that other threads send to a shard. */
type Question =
  | PartitionQuestion
  | WakeListQuery
  | GroupQuestion
  | TransactionQuestion
  | MarkerQuestion
  | ShareStateQuestion
  | ShareQuestion
  | BarrierQuestion
  | WatchQuestion;

/** Routes each request to the part of the shard that handles it. The handler may return a function that cancels it. */
export function questionHandler(shard: Shard, produceRouter: ProduceRouter, sharedMs: () => number) {
  return (request: unknown, answer: (answer: unknown) => void): (() => void) | undefined => {
    const question = request as Question;
    if (question.kind === 'watch') return shard.watch.answer(question, answer);
    if (question.kind === 'calls') return answerCallQuestion(shard.replicas, question, answer, sharedMs);
    if (question.kind === 'groups') return shard.groups.ask(question, answer);
    if (question.kind === 'share') return shard.shares.answer(question, answer);
    if (question.kind === 'shareState') return shard.shareState.machines.ask(question, answer);
    if (question.kind === 'transactions') return shard.transactions.answer(question, answer);
    if (question.kind === 'barrier') produceRouter.whenSent(() => answer(true));
    else shard.handoffs.questions.answer(question, answer);
    return undefined;
  };
}
