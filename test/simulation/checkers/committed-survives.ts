import type { LeaderEpoch, Offset } from '#engine/base/brands.ts';
import type { LogShadow, ShadowEntry } from '../cluster/log-shadow.ts';
import { type Checker, InvariantViolated, nameOf, type ObservedNode } from './checker.ts';

const invariant = 'what is committed stays';

/**
 * No two nodes commit different batches at an offset. Committed batches are never truncated, and every leader has them.
 */
export class CommittedSurvives implements Checker {
  readonly #history = new Map<Offset, number>([[0, 0]]);
  /**
   * The committed batches in the order in which their commits were first observed, each with the epoch at that time.
   */
  readonly #committed: { readonly endOffset: Offset; readonly chain: number; readonly inEpoch: LeaderEpoch }[] = [];
  end: Offset = 0;

  highWatermark(node: ObservedNode, from: Offset, to: Offset, inEpoch: LeaderEpoch): void {
    for (const { endOffset, chain, epoch } of node.shadow.between(from, to)) {
      const known = this.#history.get(endOffset);
      if (known === undefined && endOffset > this.end) {
        this.#history.set(endOffset, chain);
        this.#committed.push({ endOffset, chain, inEpoch });
        this.end = endOffset;
      } else if (known !== chain) {
        const detail = `${nameOf(node)} commits up to ${endOffset}@${epoch} another history than others did`;
        throw new InvariantViolated(invariant, detail);
      }
    }
  }

  /** A follower of an earlier epoch's leader may truncate batches that a later leader commits without counting it. */
  truncated(node: ObservedNode, entries: readonly ShadowEntry[], inEpoch: LeaderEpoch): void {
    for (const { endOffset, epoch, chain } of entries) {
      if (this.#history.get(endOffset) !== chain) continue;
      const committed = this.#committed.find((each) => each.endOffset === endOffset);
      if (committed !== undefined && committed.inEpoch > inEpoch) continue;
      throw new InvariantViolated(invariant, `${nameOf(node)} truncates ${endOffset}@${epoch}, which is committed`);
    }
  }

  /** Whether the log has every committed batch. A log of an earlier epoch may be as long without having them. */
  areAllIn(shadow: LogShadow): boolean {
    return shadow.endingAt(this.end)?.chain === this.#history.get(this.end);
  }

  /** A leader has everything that was committed in earlier epochs. A stale leader may lack later commits. */
  leads(node: ObservedNode, epoch: LeaderEpoch): void {
    const last = this.#committed.findLast(({ inEpoch }) => inEpoch < epoch);
    if (last === undefined || node.shadow.endingAt(last.endOffset)?.chain === last.chain) return;
    const { endOffset } = node.shadow.end;
    const detail = `${nameOf(node)} leads epoch ${epoch} with a log up to ${endOffset}, without all up to ${last.endOffset}`;
    throw new InvariantViolated(invariant, detail);
  }
}
