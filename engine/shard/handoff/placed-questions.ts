import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { PartitionQuestion } from '../../broker/partition-questions.ts';
import type { MarkerQuestion } from '../../broker/transaction-questions.ts';
import { topicNameHashOfString } from '../../metadata/columns/placement.ts';
import type { ShardPlacement, Slot } from '../../metadata/columns/shard-placement.ts';
import type { Questions } from '../partitions/questions.ts';

/** A question that has one answer for each of its partitions. */
export type ItemQuestion = PartitionQuestion | MarkerQuestion;
type Answer = (answers: unknown) => void;

export interface PlacedQuestionsOptions {
  readonly self: ThreadIndex;
  readonly placement: ShardPlacement;
  readonly clock: Clock;
  readonly questions: Questions;
  answerHere(question: ItemQuestion, answer: Answer): void;
}

/**
 * Hides handoffs from those who ask about partitions. A question waits while one of its partitions is being handed
 * off, and items that have another owner by now are passed on to it.
 */
export class PlacedQuestions {
  private readonly options: PlacedQuestionsOptions;
  private readonly unanswered = new Set<readonly Slot[]>();

  constructor(options: PlacedQuestionsOptions) {
    this.options = options;
  }

  /** The slots of the questions that this shard is answering. */
  busySlots(): Slot[] {
    return [...this.unanswered].flat();
  }

  answer(question: ItemQuestion, answer: Answer): void {
    const { placement, clock, self } = this.options;
    const slots = question.items.map((item) =>
      'row' in item
        ? placement.slotOfRow(item.row)
        : placement.slotOf(topicNameHashOfString(item.topic), item.partition),
    );
    const owners = slots.map((slot) => placement.settledOwnerOf(slot));
    if (owners.includes(-1)) clock.schedule(handoffLimits.retryMs, () => this.answer(question, answer));
    else if (owners.some((owner) => owner !== self)) this.passOn(question, owners, answer);
    else {
      this.unanswered.add(slots);
      this.options.answerHere(question, (answers) => {
        this.unanswered.delete(slots);
        answer(answers);
      });
    }
  }

  private passOn(question: ItemQuestion, owners: readonly ThreadIndex[], answer: Answer): void {
    const byOwner = Map.groupBy(owners.keys(), (index) => owners[index]!);
    const answers: unknown[] = new Array(owners.length);
    let left = byOwner.size;
    let hasOwnerDied = false;
    for (const [owner, indexes] of byOwner) {
      const items = indexes.map((index) => question.items[index]);
      this.options.questions.ask(owner, { ...question, items } as ItemQuestion, (given) => {
        if (given === undefined) hasOwnerDied = true;
        else for (const [at, index] of indexes.entries()) answers[index] = given[at];
        if (--left === 0) answer(hasOwnerDied ? undefined : answers);
      });
    }
  }
}
