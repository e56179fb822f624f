import { InvariantViolated } from './checker.ts';

/** `maybe`: the commit was sent, but no response shows its outcome. */
export type Outcome = 'open' | 'committed' | 'aborted' | 'maybe';

/** A client has received its producer ID and epoch, so earlier holders of the transactional ID are fenced. */
export interface ProducerSession {
  readonly transactionalId: string;
  readonly sentMs: number;
  readonly respondedMs: number;
}

interface WrittenRecord {
  readonly partition: number;
  readonly value: string;
  /** -1 until the record is acknowledged. */
  offset: number;
}

/** A transaction from its client's view. */
export interface Attempt {
  readonly serial: number;
  readonly by: ProducerSession;
  /** The number that the transaction consumes, which is also the committed offset. Null if it only produces. */
  readonly input: number | null;
  readonly records: WrittenRecord[];
  commitSentMs: number;
  outcome: Outcome;
}

/** Values by offset, for each partition. */
export type View = readonly ReadonlyMap<number, string>[];

export interface FinalViews {
  /** The views of a new read_committed consumer, and of one that starts in the middle of the log. */
  readonly committed: View;
  readonly committedFrom: { readonly offsets: readonly number[]; readonly view: View };
  readonly uncommitted: View;
  /** The view of a read_committed consumer during the run, and the offsets that it reached. */
  readonly online: { readonly ends: readonly number[]; readonly view: View };
  /** For each transactional id, the committed offset of its input. */
  readonly inputs: ReadonlyMap<string, number>;
}

/** Collects all transactions of a run, and checks them (like Jepsen's Kafka workload, and for exactly-once). */
export class Ledger {
  readonly #attempts: Attempt[] = [];
  readonly #begun = new Map<string, ProducerSession[]>();

  began(begun: ProducerSession): void {
    const known = this.#begun.get(begun.transactionalId) ?? [];
    this.#begun.set(begun.transactionalId, [...known, begun]);
  }

  attempt(by: ProducerSession, input: number | null): Attempt {
    const serial = this.#attempts.length;
    const attempt: Attempt = {
      serial,
      by,
      input,
      records: [],
      commitSentMs: Number.POSITIVE_INFINITY,
      outcome: 'open',
    };
    this.#attempts.push(attempt);
    return attempt;
  }

  /** Generates new values that identify their transaction. */
  write({ serial, records }: Attempt, partition: number, count: number): WrittenRecord[] {
    const added = Array.from({ length: count }, (_, index): WrittenRecord => {
      return { partition, value: `${serial}/${records.length + index}`, offset: -1 };
    });
    records.push(...added);
    return added;
  }

  ended(attempt: Attempt, outcome: Outcome): void {
    attempt.outcome = outcome;
    if (outcome !== 'committed') return;
    const { by, commitSentMs, serial } = attempt;
    for (const other of this.#begun.get(by.transactionalId) ?? []) {
      if (other.sentMs <= by.respondedMs || other.respondedMs >= commitSentMs) continue;
      const detail = `${nameOf(serial)} of ${by.transactionalId} is committed, and another client had begun before`;
      throw new InvariantViolated('fenced producers stay out', detail);
    }
  }

  /** Called when a read_committed consumer receives a value. */
  readCommitted(partition: number, offset: number, value: string): void {
    const attempt = this.#attempts[Number(value.split('/')[0])];
    const where = `${value} at ${offset} of ${partition}`;
    if (attempt === undefined) throw new InvariantViolated('nothing is read that nobody wrote', where);
    if (attempt.commitSentMs === Number.POSITIVE_INFINITY || attempt.outcome === 'aborted') {
      throw new InvariantViolated('aborted read', `${where}, whose transaction is ${attempt.outcome}`);
    }
  }

  /** Runs the final checks once the cluster is idle. */
  check(views: FinalViews): void {
    for (const [name, view] of Object.entries({ committed: views.committed, uncommitted: views.uncommitted })) {
      checkOnce(view, `to a reader of ${name} records`);
    }
    this.#checkAcknowledged(views.uncommitted);
    for (const attempt of this.#attempts) checkAtomic(attempt, views.committed);
    checkSame(views.committed, views.online.view, (partition, offset) => offset < views.online.ends[partition]!);
    const { offsets, view } = views.committedFrom;
    checkSame(views.committed, view, (partition, offset) => offset >= offsets[partition]!);
    for (const [transactionalId, done] of views.inputs) this.#checkInput(transactionalId, done, views.committed);
  }

  /** Acknowledged records must stay, even those of aborted transactions. */
  #checkAcknowledged(view: View): void {
    for (const { records } of this.#attempts) {
      for (const { partition, offset, value } of records) {
        const found = view[partition]!.get(offset);
        if (offset < 0 || found === value) continue;
        throw new InvariantViolated('lost write', `${value} at ${offset} of ${partition}: ${found} is there`);
      }
    }
  }

  /** Exactly once: each number of the input up to the committed offset is in exactly one committed transaction. */
  #checkInput(transactionalId: string, done: number, view: View): void {
    const taken = new Map<number, number>();
    for (const attempt of this.#attempts) {
      const { input, by, serial } = attempt;
      if (input === null || by.transactionalId !== transactionalId || !isVisible(attempt, view)) continue;
      const before = taken.get(input);
      if (before !== undefined) {
        const detail = `${nameOf(before)} and ${nameOf(serial)} of ${transactionalId} both have input ${input}`;
        throw new InvariantViolated('duplicate', detail);
      }
      taken.set(input, serial);
    }
    for (let input = 0; input < Math.max(done, taken.size); input++) {
      if (input < done && taken.has(input)) continue;
      const detail = `of ${transactionalId} up to ${done} is committed, and ${taken.size} transactions are: not ${input}`;
      throw new InvariantViolated('offsets are part of their transaction', detail);
    }
  }
}

function nameOf(serial: number): string {
  return `transaction ${serial}`;
}

function checkOnce(view: View, to: string): void {
  const places = new Map<string, string>();
  for (const [partition, values] of view.entries()) {
    for (const [offset, value] of values) {
      const place = `${offset} of ${partition}`;
      const before = places.get(value);
      if (before !== undefined) throw new InvariantViolated('duplicate', `${value} is at ${before} and ${place} ${to}`);
      places.set(value, place);
    }
  }
}

/** Whether a read_committed consumer received any record of the transaction. */
function isVisible({ records }: Attempt, view: View): boolean {
  return records.some(({ partition, offset, value }) => view[partition]!.get(offset) === value);
}

/** Readers must see all records of a transaction, or none. */
function checkAtomic(attempt: Attempt, view: View): void {
  const { outcome, serial, records } = attempt;
  const isThere = isVisible(attempt, view);
  if (!isThere && outcome !== 'committed') return;
  const missing = records.find(({ partition, offset, value }) => view[partition]!.get(offset) !== value);
  if (missing === undefined) return;
  const detail = `${nameOf(serial)} is ${outcome}, and ${missing.value} at ${missing.offset} of ${missing.partition} is not read`;
  throw new InvariantViolated(isThere ? 'torn transaction' : 'lost write', detail);
}

/** Two readers must see the same records, as far as both have read. */
function checkSame(all: View, other: View, isIncluded: (partition: number, offset: number) => boolean): void {
  for (const [partition, values] of all.entries()) {
    for (const [offset, value] of values) {
      if (!isIncluded(partition, offset) || other[partition]!.get(offset) === value) continue;
      throw new InvariantViolated('unseen record', `a reader passed ${value} at ${offset} of ${partition}`);
    }
    for (const [offset, value] of other[partition]!) {
      if (values.get(offset) === value) continue;
      throw new InvariantViolated('aborted read', `only one reader was given ${value} at ${offset} of ${partition}`);
    }
  }
}
