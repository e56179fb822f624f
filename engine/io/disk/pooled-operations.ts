import { DiskError, type Done } from '../../base/disk.ts';
import type { DescriptorCache } from './descriptor-cache.ts';
import type { DescriptorWait } from './descriptor-wait.ts';
import type { DirectoryState } from './directory-state.ts';
import { toDiskError } from './errors.ts';
import type { FileOpener } from './file-opener.ts';
import { lane, type OperationLane, type OperationQueue, type QueuedOperation } from './operation-queue.ts';
import type { RealFile } from './real-file.ts';

const nothing: never = undefined as never;

/** The operations on one log directory that go through libuv's pool, in the order that their files require. */
export class PooledOperations {
  readonly #state: DirectoryState;
  readonly #queue: OperationQueue;
  readonly #opener: FileOpener;
  readonly #descriptors: DescriptorCache;
  readonly #wait: DescriptorWait;

  constructor(
    state: DirectoryState,
    queue: OperationQueue,
    opener: FileOpener,
    descriptors: DescriptorCache,
    wait: DescriptorWait,
  ) {
    this.#wait = wait;
    this.#state = state;
    this.#queue = queue;
    this.#opener = opener;
    this.#descriptors = descriptors;
  }

  /** Runs writes and truncations of a file one after the other. */
  change<T>(file: RealFile, operation: string, absent: T, done: Done<T>, run: (finish: Done<T>) => void): void {
    const start = () => {
      file.changing = true;
      const finished: Done<T> = (error, value) => {
        file.changing = false;
        this.release(file);
        done(error, value);
      };
      this.pool(lane.change, file, operation, file.path, absent, finished, run);
    };
    if (file.changing) this.hold(file, start);
    else start();
  }

  hold(file: RealFile, start: () => void): void {
    file.pending++;
    file.waiting.push(() => {
      file.pending--;
      start();
    });
  }

  release(file: RealFile): void {
    while (!file.changing && file.waiting.length > 0) file.waiting.shift()!();
  }

  /**
   * Runs an operation through the queue. `done` is called exactly once, and never synchronously. `run` is repeated for as
   * long as it finds no descriptor.
   */
  pool<T>(
    which: OperationLane,
    file: RealFile | null,
    operation: string,
    path: string,
    absent: T,
    done: Done<T>,
    run: (finish: Done<T>) => void,
  ): void {
    if (file !== null) file.pending++;
    const settle: Done<T> = (error, value) => {
      if (file === null) done(this.verdict(operation, path, error), value);
      else this.settle(file, operation, error, value, done);
    };
    let hasWaited = false;
    const ended: Done<T> = (error, value) => {
      if (error?.code === 'EMFILE') {
        hasWaited = true;
        this.#wait.add(error, submit);
        return;
      }
      if (hasWaited) this.#wait.succeeded();
      settle(error, value);
    };
    const start: QueuedOperation = (finished) => {
      if (!this.#state.isOnline()) {
        queueMicrotask(() => {
          finished();
          ended(null, absent);
        });
        return;
      }
      if (file !== null) file.inFlight++;
      run((error, value) => {
        if (file !== null) file.inFlight--;
        finished();
        ended(error, value);
      });
    };
    const submit = (): void => {
      if (this.#queue.submit(which, start)) return;
      queueMicrotask(() => settle(new DiskError('EOTHER', operation, path, 'too many operations are queued'), absent));
    };
    submit();
  }

  settle<T>(file: RealFile, operation: string, error: DiskError | null, value: T, done: Done<T>): void {
    file.pending--;
    done(this.verdict(operation, file.path, error), value);
    const { whenIdle } = file;
    if (file.pending === 0 && whenIdle !== null) {
      file.whenIdle = null;
      whenIdle();
    }
    this.#descriptors.trim();
  }

  /** If the directory is offline by now, the operation counts as failed, whatever the kernel returned. */
  verdict(operation: string, path: string, error: DiskError | null): DiskError | null {
    return error !== null || this.#state.isOnline() ? error : new DiskError('EOFFLINE', operation, path);
  }

  /** Opens the file if it is not open, then runs `then` while the descriptor is held. */
  open<T>(file: RealFile, operation: string, create: boolean, finish: Done<T>, then: () => void): void {
    this.#opener.open(file, create, (error) => {
      if (error !== null) finish(toDiskError(error, operation, file.path), nothing);
      else then();
    });
  }
}
