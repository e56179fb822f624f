// File system calls for a directory store. On a hung network file system, each call occupies a thread of the
// process-wide pool. Concurrency is therefore limited, and callers can stop waiting.
import { type StopSignal, StoreError, type StoreFailure } from '../base/object-store.ts';
import { checkSignal, untilStopped } from './stopping.ts';

/** A call that is queued or running for this long fails as `unreachable`. */
const defaultLimitMs = 120_000;

const reasons: Readonly<Record<string, StoreFailure>> = {
  ENOENT: 'missing',
  EACCES: 'forbidden',
  EPERM: 'forbidden',
  EROFS: 'forbidden',
  ENOSPC: 'full',
  EDQUOT: 'full',
  EFBIG: 'full',
  ENAMETOOLONG: 'refused',
  ENOTDIR: 'refused',
  EISDIR: 'refused',
  EEXIST: 'refused',
};

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return codes.includes((error as NodeJS.ErrnoException).code ?? '');
}

/** Returns null if `work` fails with one of the error codes. */
export async function nullOnCodes<T>(work: Promise<T>, ...codes: string[]): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (hasCode(error, ...codes)) return null;
    throw error;
  }
}

export class FileCalls {
  private freeCount: number;
  private readonly waiting = new Set<() => void>();
  private readonly timeoutMs: number;

  constructor(parallelCount: number, limitMs = defaultLimitMs) {
    this.timeoutMs = limitMs;
    this.freeCount = parallelCount;
  }

  /** Rejects with StoreError. `undo` cleans up a result that arrives after the caller has given up. */
  async run<T>(
    what: string,
    signal: StopSignal | undefined,
    call: () => Promise<T>,
    undo?: (late: T) => Promise<void>,
  ): Promise<T> {
    checkSignal(signal, what);
    if (this.freeCount > 0) this.freeCount--;
    else await this.acquire(what, signal);
    const work = call().finally(() => this.release());
    try {
      return await this.withTimeout(work, signal, what);
    } catch (error) {
      if (undo !== undefined) void Promise.allSettled([work.then(undo)]);
      if (error instanceof StoreError) throw error;
      const { code = '', message } = error as NodeJS.ErrnoException;
      throw new StoreError(reasons[code] ?? 'unreachable', `${what} failed: ${message.split(',')[0]}`);
    }
  }

  private async withTimeout<T>(work: Promise<T>, signal: StopSignal | undefined, what: string): Promise<T> {
    const { promise: late, reject } = Promise.withResolvers<never>();
    const fail = () => reject(new StoreError('unreachable', `${what} failed: no response for ${this.timeoutMs} ms`));
    const timer = setTimeout(fail, this.timeoutMs);
    try {
      return await untilStopped(Promise.race([work, late]), signal, what);
    } finally {
      clearTimeout(timer);
    }
  }

  private async acquire(what: string, signal: StopSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.waiting.add(resolve);
    try {
      await this.withTimeout(promise, signal, what);
    } catch (error) {
      // The permit may have been granted at the same moment.
      if (!this.waiting.delete(resolve)) this.release();
      throw error;
    }
  }

  private release(): void {
    const [next] = this.waiting;
    if (next === undefined) this.freeCount++;
    else {
      this.waiting.delete(next);
      next();
    }
  }
}
