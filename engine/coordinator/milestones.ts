interface Milestone {
  left: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Named events that startup and shutdown wait for. */
export class Milestones {
  private readonly waiting = new Map<string, Milestone>();

  /** Resolves when `count` events of a kind have been noted. */
  expect(kind: string, count: number): Promise<void> {
    return new Promise((resolve, reject) => this.waiting.set(kind, { left: count, resolve, reject }));
  }

  note(kind: string): void {
    const expected = this.waiting.get(kind);
    if (expected === undefined) return;
    expected.left -= 1;
    if (expected.left > 0) return;
    this.waiting.delete(kind);
    expected.resolve();
  }

  /** Rejects the wait for an event. Returns false if nothing is waiting. */
  fail(kind: string, error: Error): boolean {
    const expected = this.waiting.get(kind);
    expected?.reject(error);
    return expected !== undefined;
  }
}
