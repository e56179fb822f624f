import type { LeaderEpoch } from '#engine/base/brands.ts';
import { type Checker, InvariantViolated, nameOf, type ObservedNode } from './checker.ts';

/** Each epoch has at most one leader, which cannot lead that epoch again after a restart. */
export class OneLeaderAnEpoch implements Checker {
  readonly #leaders = new Map<LeaderEpoch, string>();

  get elections(): number {
    return this.#leaders.size;
  }

  leads(node: ObservedNode, epoch: LeaderEpoch): void {
    const name = nameOf(node);
    const before = this.#leaders.get(epoch);
    if (before !== undefined && before !== name) {
      throw new InvariantViolated('one leader an epoch', `${name} leads epoch ${epoch}, which ${before} led`);
    }
    this.#leaders.set(epoch, name);
  }
}
