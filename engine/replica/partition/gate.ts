import { assert } from '../../base/assert.ts';

/**
 * Requests to a partition wait here while the gate is closed: until the log is open, while the log is held, and while a
 * new role waits for replicated batches that are still being written. They pass in arrival order.
 */
export class Gate {
  /** The queued actions; undefined while the gate is open. */
  private waiting: (() => void)[] | undefined = [];
  isHeld = false;
  /** How many writes and truncations of a follower are in flight. */
  private replicationCount = 0;

  get isOpen(): boolean {
    return this.waiting === undefined;
  }

  get isReplicating(): boolean {
    return this.replicationCount > 0;
  }

  /** Runs `action` when the gate is open, which may be at once. */
  pass(action: () => void): void {
    if (this.waiting === undefined) action();
    else this.waiting.push(action);
  }

  /** Opens the gate, unless the log is held or replication is in flight; this is called again when that ends. */
  open(): void {
    const { waiting } = this;
    if (waiting === undefined || this.isHeld || this.replicationCount > 0) return;
    this.waiting = undefined;
    for (const [index, action] of waiting.entries()) {
      // An action may hold the log, and the later ones must not change it then.
      if (this.isHeld) {
        this.waiting = [...waiting.slice(index), ...(this.waiting ?? [])];
        return;
      }
      action();
    }
  }

  /** Closes the gate until `release`. Returns false if it has a holder already, whose release would open it. */
  hold(): boolean {
    if (this.isHeld) return false;
    this.isHeld = true;
    this.waiting ??= [];
    return true;
  }

  release(): void {
    this.isHeld = false;
    this.open();
  }

  /** Replication alone does not close the gate: followers serve consumers meanwhile. */
  replicationBegan(): void {
    this.replicationCount += 1;
  }

  replicationEnded(): void {
    assert(this.replicationCount > 0, 'partition: replication must begin before it ends');
    this.replicationCount -= 1;
  }

  /** Closes the gate until the replication in flight, if any, has ended. */
  closeForReplication(): void {
    if (this.replicationCount > 0) this.waiting ??= [];
  }
}
