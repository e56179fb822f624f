import { answerCallQuestion } from './partitions/partition-questions.ts';
import type { ShardRequest } from './partitions/shard-requests.ts';
import type { ProduceRouter } from './produce/produce-router.ts';
import type { Shard } from './shard.ts';

/** Routes each request to the part of the shard that handles it. The handler may return a function that cancels it. */
export function questionHandler(shard: Shard, produceRouter: ProduceRouter, sharedMs: () => number) {
  return (question: ShardRequest, answer: (answer: unknown) => void): (() => void) | undefined => {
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
