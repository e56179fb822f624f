import type { Peer, Request } from './request.ts';

/** Builds a response in steps, between which the thread does other work. */
export type ResponseSteps<T> = Iterator<unknown, T, undefined>;

/**
 * The responses of a thread that are too long to build in one turn. They are built in steps, and other requests run in
 * between. Only one is built at a time, because each occupies megabytes until it is sent.
 */
export class LongResponses {
  /** Calls `next` in a later turn. */
  private readonly defer: (next: () => void) => void;
  private isBuilding = false;
  private readonly waiting = new Map<Peer, () => void>();

  constructor(later: (next: () => void) => void) {
    this.defer = later;
  }

  /** Whether `make` may be called now. If another response is being built, `begin` is called when that finishes. */
  mayBegin(peer: Peer, begin: () => void): boolean {
    if (this.isBuilding) this.waiting.set(peer, begin);
    return !this.isBuilding;
  }

  /**
   * Runs the steps, one in each turn. `done` gets their result, `failed` what they or `done` throw. If the connection
   * is gone, neither is called.
   */
  make<T>(request: Request, steps: ResponseSteps<T>, done: (made: T) => void, failed: (error: unknown) => void): void {
    this.isBuilding = true;
    this.defer(() => {
      if (!isDone(request, steps, done, failed)) {
        this.make(request, steps, done, failed);
        return;
      }
      this.isBuilding = false;
      this.beginNext();
    });
  }

  /**
   * Like `make`, for gathering a response's data. A single step runs immediately, and longer work is queued. A queued
   * request retains nothing, and is handled again from the start.
   */
  prepare<T>(
    request: Request,
    begin: () => ResponseSteps<T>,
    done: (made: T) => void,
    failed: (error: unknown) => void,
  ): void {
    const steps = begin();
    if (isDone(request, steps, done, failed)) return;
    const again = (): void => this.prepare(request, begin, done, failed);
    if (this.mayBegin(request.peer, again)) this.make(request, steps, done, failed);
  }

  /** A waiting request may turn out not to make a long response, for example because its connection is gone. */
  private beginNext(): void {
    for (const [peer, begin] of this.waiting) {
      if (this.isBuilding) return;
      this.waiting.delete(peer);
      begin();
    }
  }
}

/** Runs one step, and returns whether the work has ended. */
function isDone<T>(
  { exchange }: Request,
  steps: ResponseSteps<T>,
  done: (made: T) => void,
  failed: (error: unknown) => void,
): boolean {
  if (exchange.isGone) return true;
  try {
    const next = steps.next();
    if (next.done !== true) return false;
    done(next.value);
  } catch (error) {
    failed(error);
  }
  return true;
}
