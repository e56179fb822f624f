import { dirname } from 'node:path';
import { type BatchStep, stepKind } from '#native/durable-names.ts';
import { countdown } from '../../base/countdown.ts';
import type { DiskError, Done } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { runBatch, SyncFailure } from './durable-operations.ts';
import { toDiskError } from './errors.ts';
import { checked, modifiedMs, size, statFiles } from './name-operations.ts';
import { lane, type OperationLane } from './operation-queue.ts';
import type { PooledOperations } from './pooled-operations.ts';
import { type FlushingOperation, SharedFlushes } from './shared-flushes.ts';
import { SharedStats, type StatField } from './shared-stats.ts';
import type { SpaceWait } from './space-wait.ts';

const nothing: never = undefined as never;
const noValues: Float64Array = new Float64Array(0);
const deniedMessage = 'many logs are flushed one by one, which is slower than one flush of the file system';

export interface PathParts {
  readonly root: string;
  readonly logger: Logger;
  readonly operations: PooledOperations;
  /** Absent if operations fail for lack of space. */
  readonly spaceWait: SpaceWait | undefined;
  dirtyBytes(): number;
  /** Takes the directory offline. */
  fail(reason: string): void;
}

/** The operations on one log directory that name their files, instead of using a descriptor from the cache. */
export class PathOperations {
  readonly #parts: PathParts;
  readonly #shared: SharedFlushes | null;
  readonly #stats: SharedStats | null;
  /** Whether the flush that covers the writes of earlier processes has succeeded, once it has begun. */
  #inheritedFlush: Promise<boolean> | undefined;

  constructor(parts: PathParts) {
    this.#parts = parts;
    const batch = (steps: readonly BatchStep[], done: Done<boolean>) =>
      this.run(lane.name, 'flush', '.', false, done, (root) => runBatch!(root, steps));
    const denied = (reason: string) => parts.logger.info({ directory: parts.root, reason }, deniedMessage);
    this.#shared = runBatch && new SharedFlushes({ dirtyBytes: parts.dirtyBytes, runBatch: batch, denied });
    const statAll = (takePaths: () => readonly string[], done: Done<Float64Array>) =>
      this.run(lane.read, 'stat', '.', noValues, done, () =>
        statFiles!(takePaths().map((path) => this.absolute(path))),
      );
    this.#stats = statFiles && new SharedStats({ runAlone: this.#statAlone, runBatch: statAll });
  }

  stat(field: StatField, path: string, done: Done<number>): void {
    if (this.#stats === null) this.#statAlone(field, path, done);
    else this.#stats.run(field, checked(path), done);
  }

  readonly #statAlone = (field: StatField, path: string, done: Done<number>): void =>
    this.run(lane.read, field, path, -1, done, field === 'size' ? size : modifiedMs);

  absolute(path: string): string {
    const { root } = this.#parts;
    return path === '' || path === '.' ? root : `${root}/${path}`;
  }

  run<T>(
    which: OperationLane,
    operation: string,
    path: string,
    absent: T,
    done: Done<T>,
    run: (absolute: string) => Promise<T>,
  ): void {
    const absolute = this.absolute(checked(path));
    this.pool(which, operation, path, absent, done, (finish) => {
      run(absolute).then(
        (value) => finish(null, value),
        (thrown: unknown) => finish(this.#errorOf(thrown, operation, path), absent),
      );
    });
  }

  pool<T>(which: OperationLane, name: string, path: string, absent: T, done: Done<T>, run: (finish: Done<T>) => void) {
    const { operations, spaceWait } = this.#parts;
    const start = (ended: Done<T>) => operations.pool(which, null, name, path, absent, ended, run);
    if (spaceWait === undefined) start(done);
    else spaceWait.run(start, done);
  }

  /** Like `run`, for an operation that may share its flushes with others by running `steps` instead. */
  runFlushing(
    which: OperationLane,
    operation: string,
    path: string,
    done: Done<void>,
    run: (absolute: string) => Promise<void>,
    steps: () => readonly BatchStep[],
  ): void {
    checked(path);
    const runAlone = (ended: () => void): void => {
      const finished: Done<void> = (error) => {
        ended();
        done(error, nothing);
      };
      // One that then waits for space must not hold up the flushes that need none.
      this.run(which, operation, path, nothing, finished, (absolute) => run(absolute).finally(ended));
    };
    this.share(which, { steps, runAlone, shared: (error) => done(error, nothing) });
  }

  /** Background flushes are not shared, because they are large, and a batch would make requests wait for them. */
  share(which: OperationLane, operation: FlushingOperation): void {
    if (this.#shared === null || which === lane.backgroundSync) operation.runAlone(() => {});
    else this.#shared.run(operation);
  }

  /** See `Disk.syncFiles`. */
  syncFiles(paths: readonly string[], dirtyBytes: number, done: Done<boolean>): void {
    if (this.#shared?.admits(paths.length, dirtyBytes) !== true) {
      done(null, false);
      return;
    }
    const steps: BatchStep[] = [];
    const flush = (root: string) => runBatch!(root, steps);
    // Like a removal, it may take so long on a healthy disk that the directory would count as hung in another lane.
    const found = countdown(paths.length, () => this.run(lane.removal, 'flush', '.', false, done, flush));
    // A batch fails at a missing file, so the directory that has lost it takes its place.
    const add = (name: string): void =>
      this.stat('size', name, (error, sizeBytes) => {
        if (error === null && sizeBytes < 0 && name !== '.') return add(dirname(name));
        steps.push({ kind: stepKind.syncFile, name });
        return found();
      });
    for (const path of paths) add(path);
  }

  /** See `Disk.syncInherited`. The flush is taken to save as many others as the smallest batch does. */
  syncInherited(paths: readonly string[], done: Done<boolean>): void {
    if (this.#inheritedFlush === undefined && this.#shared?.admits(diskLimits.sharedFlushes.minBatch, 0) === true) {
      // After an error, each caller syncs its own files, and learns of it there if it concerns them.
      this.#inheritedFlush = new Promise((resolve) =>
        this.run(
          lane.removal,
          'flush',
          '.',
          false,
          (error, isDone) => resolve(error === null && isDone),
          (root) => runBatch!(root, []),
        ),
      );
    }
    const steps = paths.map((name) => ({ kind: stepKind.syncFile, name: checked(name) }));
    const check = (root: string) => runBatch!(root, steps, false);
    if (this.#inheritedFlush === undefined) done(null, false);
    else
      void this.#inheritedFlush.then((isDone) =>
        isDone ? this.run(lane.sync, 'sync', '.', false, done, check) : done(null, false),
      );
  }

  #errorOf(thrown: unknown, operation: string, path: string): DiskError {
    if (!(thrown instanceof SyncFailure)) return toDiskError(thrown, operation, path);
    this.#parts.fail(`${operation} of ${path}: ${thrown.message}`);
    return toDiskError(thrown.cause, operation, path);
  }
}
