/**
 * Makes opens and renames mutually exclusive. An open that raced with a rename would miss the file, or create an empty
 * one at the old path. Opens may run concurrently; a rename waits for running opens, and later opens wait for the
 * rename.
 */
export class RenameGate {
  #opens = 0;
  #renaming = false;
  #waitingOpens: (() => void)[] = [];
  #waitingRenames: (() => void)[] = [];

  /** Whether an open has to wait for a rename. */
  get isClosed(): boolean {
    return this.#renaming || this.#waitingRenames.length > 0;
  }

  enterOpen(go: () => void): void {
    if (this.isClosed) {
      this.#waitingOpens.push(go);
      return;
    }
    this.#opens++;
    go();
  }

  leaveOpen(): void {
    this.#opens--;
    this.#advance();
  }

  enterRename(go: () => void): void {
    this.#waitingRenames.push(go);
    this.#advance();
  }

  leaveRename(): void {
    this.#renaming = false;
    this.#advance();
  }

  #advance(): void {
    if (this.#renaming) return;
    if (this.#waitingRenames.length > 0) {
      if (this.#opens > 0) return;
      this.#renaming = true;
      this.#waitingRenames.shift()!();
      return;
    }
    const opens = this.#waitingOpens;
    this.#waitingOpens = [];
    this.#opens += opens.length;
    for (const go of opens) go();
  }
}
