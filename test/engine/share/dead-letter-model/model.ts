/** A reference model of `millrace dlq`, based on the records that really failed. It uses no hashes or timestamps. */

/**
 * `copies` and `bare` are share groups whose dead letters do and do not copy the record. Each kind has its own target.
 */
export const kinds = ['copies', 'bare', 'retry'] as const;
export type Kind = (typeof kinds)[number];

/** One record in one log. A replay creates a new record with the same value. */
export interface Failure {
  readonly kind: Kind;
  readonly value: string;
  /** The position at which the record failed. A recreated topic reuses positions. */
  readonly place: string;
  isStored: boolean;
  /** Whether a producer forged the dead letter, naming a topic that does not feed the dead-letter topic. */
  readonly isForged: boolean;
}

export interface ModelDeadLetter {
  readonly failure: Failure;
  readonly partition: number;
  readonly offset: number;
  /** Logical times on the model's clock. */
  readonly writtenAt: number;
  replayedAt: number | null;
}

export interface Selection {
  readonly only?: ModelDeadLetter | undefined;
  readonly kind?: Kind | undefined;
  readonly again?: boolean | undefined;
}

export const positionOf = ({ partition, offset }: Pick<ModelDeadLetter, 'partition' | 'offset'>): string =>
  `${partition}:${offset}`;

/** Returns null if undecidable, which happens when the source record is gone and both dead letters are identical. */
function isSameRecord(a: ModelDeadLetter, b: ModelDeadLetter): boolean | null {
  if (a === b) return true;
  const [first, second] = (a.writtenAt < b.writtenAt ? [a, b] : [b, a]).map(({ failure }) => failure);
  if (second.isStored) return first === second;
  const looksAlike = first.kind === second.kind && first.place === second.place && first.value === second.value;
  return looksAlike && first.kind !== 'bare' ? null : false;
}

export class DeadLetterModel {
  /** By partition, then by offset. */
  letters: ModelDeadLetter[] = [];
  /** The kinds whose topic exists and, for a share group, has been read by it. */
  readonly confirmed = new Set<Kind>(['retry']);
  private clock = 0;

  add(failure: Failure, partition: number, offset: number): void {
    this.letters.push({ failure, partition, offset, writtenAt: ++this.clock, replayedAt: null });
    this.letters.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
  }

  /** When the letter or a duplicate was last replayed. */
  replayedAt(letter: ModelDeadLetter): number | null {
    const times = this.letters.flatMap((sent) => {
      const at = sent.replayedAt;
      return at !== null && (isSameRecord(sent, letter) ?? letter.writtenAt < at) ? at : [];
    });
    return times.length === 0 ? null : Math.max(...times);
  }

  isReplayed(letter: ModelDeadLetter): boolean {
    return this.replayedAt(letter) !== null;
  }

  isRefused({ failure }: ModelDeadLetter): boolean {
    return failure.isForged || !this.confirmed.has(failure.kind);
  }

  list(kind?: Kind): ModelDeadLetter[] {
    const own = this.letters.filter(({ failure }) => kind === undefined || failure.kind === kind);
    const hides = (a: ModelDeadLetter, b: ModelDeadLetter) =>
      isSameRecord(a, b) !== false && this.isReplayed(a) === this.isReplayed(b);
    return own.filter((letter, index) => !own.slice(0, index).some((earlier) => hides(earlier, letter)));
  }

  replay({ only, kind, again = false }: Selection) {
    const outcome = {
      sent: [] as ModelDeadLetter[],
      alreadyReplayed: 0,
      gone: [] as string[],
      skipped: [] as string[],
    };
    for (const letter of only === undefined ? this.list(kind) : [only]) {
      if (this.isReplayed(letter) && !again) outcome.alreadyReplayed += 1;
      else if (letter.failure.kind === 'bare' && !letter.failure.isStored) outcome.gone.push(positionOf(letter));
      else if (this.isRefused(letter)) outcome.skipped.push(positionOf(letter));
      else outcome.sent.push(letter);
    }
    for (const letter of outcome.sent) letter.replayedAt = ++this.clock;
    return outcome;
  }

  /**
   * Returns the number of deleted dead letters. A dead letter stays marked as replayed when its duplicate is deleted.
   */
  purge(onlyReplayed: boolean): number {
    const before = this.letters;
    const times = before.map((letter) => this.replayedAt(letter));
    for (const [index, letter] of before.entries()) letter.replayedAt = times[index];
    const stops = onlyReplayed ? before.filter(({ replayedAt }) => replayedAt === null) : [];
    this.letters = before.filter((each) =>
      stops.some((at) => at.partition === each.partition && at.offset <= each.offset),
    );
    return before.length - this.letters.length;
  }
}
