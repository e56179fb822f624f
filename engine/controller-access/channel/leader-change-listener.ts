import type { MetadataListener } from '../../quorum/metadata-log.ts';

/** Reports when the quorum has a new leader. It ignores the records. */
export class LeaderChangeListener implements MetadataListener {
  readonly isInTransaction = false;
  readonly #changed: () => void;

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  leaderChanged(): void {
    this.#changed();
  }

  becameLeader(): void {
    this.#changed();
  }

  resigned(): void {
    this.#changed();
  }

  replay(): void {}

  committed(): void {}

  beginSnapshot(): void {}

  endSnapshot(): void {}

  snapshotRecords(): null {
    return null;
  }
}
