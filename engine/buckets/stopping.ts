// Cancellable waiting.
import { type StopSignal, StoreError } from '../base/object-store.ts';

export function abortedError(what: string): StoreError {
  return new StoreError('aborted', `${what} was stopped`);
}

export function checkSignal(signal: StopSignal | undefined, what: string): void {
  if (signal?.aborted) throw abortedError(what);
}

/** Settles with `work`, or rejects with `aborted` if the signal fires first. The work itself is not cancelled. */
export function untilStopped<T>(work: Promise<T>, signal: StopSignal | undefined, what: string): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const stop = () => reject(abortedError(what));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}

export async function pause(ms: number, signal: StopSignal | undefined, what: string): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  try {
    await untilStopped(new Promise((resolve) => (timer = setTimeout(resolve, ms))), signal, what);
  } finally {
    clearTimeout(timer);
  }
}
