import { PassiveListener } from '../../quorum/passive-listener.ts';

/** Reports when the quorum has a new leader. It ignores the records. */
export class LeaderChangeListener extends PassiveListener {
  readonly #changed: () => void;

  constructor(changed: () => void) {
    super();
    this.#changed = changed;
  }

  override leaderChanged(): void {
    this.#changed();
  }

  override becameLeader(): void {
    this.#changed();
  }

  override resigned(): void {
    this.#changed();
  }
}
