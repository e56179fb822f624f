import { monotonicMs, sleep } from '#client/timers.ts';
import type { Fault } from './fault-types.ts';
import type { FaultDirectory } from './faults/fault-directory.ts';

const triggerTimeoutMs = 30_000;
const pollMs = 2;

/** The handle returned by `faults.add`. */
export class AddedFault implements Fault {
  readonly id: number;
  private readonly directory: FaultDirectory;
  private waiting: Promise<void> | undefined;
  private finalCount: number | undefined;

  constructor(id: number, directory: FaultDirectory) {
    this.id = id;
    this.directory = directory;
  }

  get count(): number {
    return Math.max(this.finalCount ?? 0, this.directory.count(this.id));
  }

  /** The wait starts lazily, so that an unawaited rule neither rejects nor keeps the process alive. */
  get triggered(): Promise<void> {
    this.waiting ??= this.untilTriggered();
    return this.waiting;
  }

  remove(): void {
    if (this.finalCount !== undefined) return;
    const state = this.directory.read();
    const rules = state.rules.filter(({ id }) => id !== this.id);
    if (rules.length < state.rules.length) this.directory.write({ ...state, rules });
    this.finalCount = this.count;
  }

  [Symbol.dispose](): void {
    this.remove();
  }

  private async untilTriggered(): Promise<void> {
    const endMs = monotonicMs() + triggerTimeoutMs;
    while (this.count === 0) {
      if (this.finalCount !== undefined) throw new Error(`fault ${this.id} was removed before a request matched it`);
      if (monotonicMs() > endMs) throw new Error(`no request matched fault ${this.id} in ${triggerTimeoutMs} ms`);
      await sleep(pollMs);
    }
  }
}
