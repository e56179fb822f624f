import { type Checker, InvariantViolated } from './checker.ts';
import type { CommitOutcome, GroupCommit, OffsetsRead } from './group-events.ts';

interface KnownCommit {
  readonly sentMs: number;
  /** When the offset was first known to be committed. */
  committedMs: number;
  isRefused: boolean;
}

const invariant = 'committed offsets stay';

/** A fetched offset is the last acknowledged commit or a later one, so commits are neither lost nor rolled back. */
export class DurableOffsetCommits implements Checker {
  readonly #partitions = new Map<string, Map<number, KnownCommit>>();

  commitSent({ member, offsets, sentMs }: GroupCommit): void {
    for (const [partition, offset] of offsets) {
      this.#of(member.groupId, partition).set(offset, {
        sentMs,
        committedMs: Number.POSITIVE_INFINITY,
        isRefused: false,
      });
    }
  }

  onCommitResponse({ member, offsets }: GroupCommit, outcome: CommitOutcome, atMs: number): void {
    for (const [partition, offset] of offsets) {
      const known = this.#of(member.groupId, partition).get(offset)!;
      if (outcome === 'acknowledged') known.committedMs = Math.min(known.committedMs, atMs);
      if (outcome === 'refused') known.isRefused = true;
    }
  }

  offsetsRead({ groupId, offsets, sentMs }: OffsetsRead, atMs: number): void {
    for (const [partition, offset] of offsets) this.#read(groupId, partition, offset, sentMs, atMs);
  }

  #read(groupId: string, partition: number, offset: number, sentMs: number, atMs: number): void {
    const all = this.#of(groupId, partition);
    const found = all.get(offset);
    const where = `${groupId} reads ${offset} of partition ${partition}`;
    if (offset >= 0 && (found === undefined || found.isRefused)) {
      throw new InvariantViolated(
        invariant,
        `${where}, which ${found === undefined ? 'nobody' : 'a refused request'} committed`,
      );
    }
    const committedMs = found?.committedMs ?? Number.NEGATIVE_INFINITY;
    for (const [other, known] of all) {
      if (known.committedMs < sentMs && committedMs < known.sentMs) {
        throw new InvariantViolated(invariant, `${where}, and ${other} was committed after it`);
      }
    }
    if (found !== undefined) found.committedMs = Math.min(committedMs, atMs);
  }

  #of(groupId: string, partition: number): Map<number, KnownCommit> {
    const name = `${groupId}-${partition}`;
    let known = this.#partitions.get(name);
    if (known === undefined) this.#partitions.set(name, (known = new Map()));
    return known;
  }
}
