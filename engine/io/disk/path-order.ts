/** Runs the operations on one path one after the other. */
export class PathOrder {
  private readonly waiting = new Map<string, (() => void)[]>();

  /** The operation must call `ended` once. */
  run(path: string, operation: (ended: () => void) => void): void {
    const start = () =>
      operation(() => {
        const next = this.waiting.get(path)!.shift();
        if (next === undefined) this.waiting.delete(path);
        else next();
      });
    const waiting = this.waiting.get(path);
    if (waiting !== undefined) waiting.push(start);
    else {
      this.waiting.set(path, []);
      start();
    }
  }
}
