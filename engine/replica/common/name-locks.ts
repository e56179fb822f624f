/**
 * Serializes operations on each log's directory, so that a log is opened only after its predecessor of the same name
 * has been closed or renamed.
 */
export class NameLocks {
  /** Names in use, and the operations that wait for them. */
  private readonly waiting = new Map<string, ((release: () => void) => void)[]>();

  locked(): Iterable<string> {
    return this.waiting.keys();
  }

  isLocked(name: string): boolean {
    return this.waiting.has(name);
  }

  /** Calls `task` when the name is free, which may be at once. The task must call `release` once. */
  run(name: string, task: (release: () => void) => void): void {
    const queue = this.waiting.get(name);
    if (queue !== undefined) {
      queue.push(task);
      return;
    }
    this.waiting.set(name, []);
    this.start(name, task);
  }

  private start(name: string, task: (release: () => void) => void): void {
    task(() => {
      const next = this.waiting.get(name)?.shift();
      if (next === undefined) this.waiting.delete(name);
      else this.start(name, next);
    });
  }
}
