import type { ShadowEntry } from '../cluster/log-shadow.ts';
import { type Checker, InvariantViolated, nameOf, type ObservedNode } from './checker.ts';

/** Log matching: if two logs have a batch with the same epoch and offset, they are identical up to that batch. */
export class LogsMatch implements Checker {
  readonly #chains = new Map<string, number>([['0@0', 0]]);

  /** Returns the cumulative checksum at this end offset and epoch, as recorded by the original writer. */
  chainAt(endOffset: number, epoch: number): number | undefined {
    return this.#chains.get(`${endOffset}@${epoch}`);
  }

  opened(node: ObservedNode): void {
    this.appended(node, node.shadow.entries);
  }

  appended(node: ObservedNode, entries: readonly ShadowEntry[]): void {
    for (const { endOffset, epoch, chain } of entries) {
      const name = `${endOffset}@${epoch}`;
      const before = this.#chains.get(name);
      if (before !== undefined && before !== chain) {
        throw new InvariantViolated('logs match', `${nameOf(node)} has another log up to ${name} than others had`);
      }
      this.#chains.set(name, chain);
    }
  }
}
