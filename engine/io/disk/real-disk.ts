import fs from 'node:fs';
import { stepKind } from '#native/durable-names.ts';
import { assert } from '../../base/assert.ts';
import type { ByteRanges } from '../../base/byte-ranges.ts';
import type { Clock } from '../../base/clock.ts';
import type { DirectoryHealth } from '../../base/directory-health.ts';
import {
  type DirectoryEntry,
  type Disk,
  DiskError,
  type DiskFile,
  type Done,
  type FileRegion,
  type FirstFile,
  type SmallWrite,
} from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { OperationWatch } from '../../base/operation-watch.ts';
import { removeEach } from '../../base/remove-each.ts';
import type { DescriptorCache } from './descriptor-cache.ts';
import { DescriptorWait } from './descriptor-wait.ts';
import { DirectTransfers } from './direct-transfers.ts';
import type { DirectoryState } from './directory-state.ts';
import { durableOperations as durable, removeFiles, writeFiles } from './durable-operations.ts';
import { toDiskError } from './errors.ts';
import { FileNames } from './file-names.ts';
import { FileOpener } from './file-opener.ts';
import { dirtyBytesOf } from './file-system-flush.ts';
import * as names from './name-operations.ts';
import { makeDirectory } from './new-directory.ts';
import { lane, type OperationLane, OperationQueue, type QueuedOperation } from './operation-queue.ts';
import { PathOperations } from './path-operations.ts';
import { PathOrder } from './path-order.ts';
import { PinnedRegion } from './pinned-region.ts';
import { PooledOperations } from './pooled-operations.ts';
import { allowsReadsDuringWrites } from './reads-during-writes.ts';
import { type DescriptorOwner, markWritten, RealFile, shortWriteError } from './real-file.ts';
import { repeatableRename } from './rename.ts';
import { RenameGate } from './rename-gate.ts';
import { SpaceWait, type WriteFrom } from './space-wait.ts';
import type { SpeedPolicy } from './speed-policy.ts';
import { RealSynchronousFile } from './synchronous-file.ts';
import { readFully, totalBytes, writePooled } from './transfer.ts';

export interface RealDiskOptions {
  /** Absolute path of the log directory, which exists. */
  readonly root: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The directory's state word, shared by all threads that use it. */
  readonly state: DirectoryState;
  /** Shared by all disks of this thread. */
  readonly descriptors: DescriptorCache;
  /** Without a policy, every write goes through the pool. */
  readonly policy?: SpeedPolicy;
  /** Exposes in-flight operations to the directory's monitor. */
  readonly watch?: OperationWatch;
  /** For work that can be repeated later: writes fail with ENOSPC before they use up the reserve of free space. */
  readonly sparesReserve?: boolean;
  readonly operationsInFlight?: number;
  readonly operationsQueued?: number;
  /** The thread also uses other directories, so a stall of this one must not block it. */
  readonly isOneOfMany?: boolean;
  /** By default, the type of the file system decides. */
  readonly readsDuringWrites?: typeof allowsReadsDuringWrites;
  /** See `SharedFlushOptions`. By default, the kernel is asked. */
  readonly dirtyBytes?: () => number;
}

const nothing: never = undefined as never;
const syncLane = (inBackground: boolean) => (inBackground ? lane.backgroundSync : lane.sync);

/**
 * One log directory on one thread. Cached bytes are read synchronously. Appends are synchronous too if the SpeedPolicy
 * allows it, and otherwise go to a writer thread (GatheredWrites). Everything else goes through libuv's pool.
 *
 * Order: writes and truncations of one file happen in the order of their calls, and a sync covers the writes called
 * before it. Nothing else is ordered: a caller that needs a name before a write must wait for the name's `done`.
 */
export class RealDisk implements Disk, DescriptorOwner {
  readonly root: string;
  readonly health: DirectoryHealth | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #state: DirectoryState;
  readonly #descriptors: DescriptorCache;
  readonly #policy: SpeedPolicy | undefined;
  readonly #queue: OperationQueue;
  readonly #gate = new RenameGate();
  readonly #operations: PooledOperations;
  readonly #paths: PathOperations;
  readonly #files = new FileNames();
  /** Serializes replacements of the same file, which would otherwise share a temporary name. */
  readonly #replacing = new PathOrder();
  readonly #sparesReserve: boolean;
  /** Absent if operations fail for lack of space. */
  readonly #spaceWait: SpaceWait | undefined;
  readonly #direct: DirectTransfers;
  readonly readDirectory: Disk['readDirectory'];
  readonly writeFiles: Disk['writeFiles'];

  constructor(options: RealDiskOptions) {
    this.root = options.root;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#state = options.state;
    this.#descriptors = options.descriptors;
    this.#policy = options.policy;
    this.health = options.state.health;
    this.#sparesReserve = options.sparesReserve ?? false;
    const { root, clock, logger, state, descriptors } = options;
    if (state.health !== undefined && !this.#sparesReserve) {
      this.#spaceWait = new SpaceWait({ root, clock, logger, health: state.health, isOnline: () => state.isOnline() });
    }
    const { watch = new OperationWatch(), isOneOfMany = false, readsDuringWrites = allowsReadsDuringWrites } = options;
    this.#queue = new OperationQueue(
      options.operationsInFlight ?? diskLimits.operationsInFlight,
      options.operationsQueued ?? diskLimits.operationsQueued,
      watch,
    );
    const opener = new FileOpener(root, this.#gate, descriptors);
    const wait = new DescriptorWait({ root, clock, logger, descriptors, health: state.health });
    this.#operations = new PooledOperations(state, this.#queue, opener, descriptors, wait);
    this.#paths = new PathOperations({
      root,
      logger,
      operations: this.#operations,
      spaceWait: this.#spaceWait,
      dirtyBytes: options.dirtyBytes ?? dirtyBytesOf(root),
      fail: (reason) => this.fail(reason),
    });
    this.#direct = new DirectTransfers({
      root: this.root,
      clock: this.#clock,
      logger: this.#logger,
      descriptors: this.#descriptors,
      policy: this.#policy,
      operations: this.#operations,
      opener,
      isOneOfMany,
      // After a failure, reads keep using the pool, which is always safe.
      askAboutReads: (done) =>
        this.#paths.run(lane.read, 'statfs', '.', false, (_error, areAllowed) => done(areAllowed), readsDuringWrites),
      watch,
      retrying: (file, positionBytes, ranges, done) => this.#retrying(file, positionBytes, ranges, done),
    });
    if (writeFiles !== null) this.writeFiles = (...what) => this.#writeFiles(...what);
    const { readDirectory } = names;
    if (readDirectory !== null) {
      this.readDirectory = (path, done) => {
        // New partitions have no directory. While the disk responds at memory speed, a direct check takes only
        // microseconds.
        const isAbsent = this.isOnline() && this.#direct.isKnownAbsent(this.#paths.absolute(path));
        if (isAbsent) done(new DiskError('ENOENT', 'readDirectory', path), []);
        else this.#paths.run(lane.name, 'readDirectory', path, [], done, readDirectory!);
      };
    }
  }

  get hasQueuedWrites(): boolean {
    return this.#queue.hasQueued(lane.change) || this.#queue.hasQueued(lane.name);
  }

  isOnline(): boolean {
    return this.#state.isOnline();
  }

  fail(reason: string): void {
    this.#state.takeOffline(() => this.#logger.error({ directory: this.root, reason }, 'log directory is offline'));
  }

  file(path: string): RealFile {
    const file = new RealFile(this, names.checked(path));
    this.#files.add(file);
    return file;
  }

  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    const real = this.#asRealFile(file);
    if (this.#spaceWait === undefined) this.#write(real, positionBytes, buffers, done);
    else
      this.#spaceWait.write(
        real,
        buffers,
        (from, rest, ended) => this.#write(real, positionBytes + from, rest, ended),
        done,
      );
  }

  /** A batched write is repeated through the pool, so that its next failure does not come here again. */
  #retrying(real: RealFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): Done<number> {
    return (error, written) => {
      if (this.#spaceWait === undefined || (error?.code !== 'ENOSPC' && error?.code !== 'ESHORT'))
        return done(error, written);
      const write: WriteFrom = (from, rest, ended) => this.#writePooled(real, positionBytes + from, rest, ended);
      return this.#spaceWait.write(real, ranges.views(), write, done);
    };
  }

  #write(real: RealFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    const bytes = totalBytes(buffers);
    if (this.#sparesReserve && this.health?.tryTake(positionBytes, bytes) === false) {
      done(new DiskError('ENOSPC', 'write', real.path, 'the remaining space is reserved'), 0);
      return;
    }
    const isWritable = !real.changing && this.#state.isOnline();
    // The first write creates the file, which waits for the file system's journal.
    const mayOpen = isWritable && real.fd < 0 && positionBytes > 0;
    if (mayOpen && !this.#queue.hasQueued(lane.close)) this.#direct.tryOpen(real, this.#clock.monotonicMs());
    const nowMs = this.#clock.monotonicMs();
    real.recordWrite(positionBytes, nowMs);
    this.#policy?.writing(bytes, nowMs);
    if (!isWritable || real.fd < 0 || !this.#direct.tryWrite(real, positionBytes, buffers, nowMs, done)) {
      this.#writePooled(real, positionBytes, buffers, done);
    }
  }

  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    const real = this.#asRealFile(file);
    const isWritable = !real.changing && real.fd >= 0 && this.#state.isOnline() && !this.#sparesReserve;
    if (!isWritable || !this.#direct.tryAppend(real, positionBytes, ranges, done)) {
      this.write(real, positionBytes, ranges.views(), done);
    }
  }

  #writePooled(real: RealFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    const bytes = totalBytes(buffers);
    this.#operations.change<number>(real, 'write', 0, done, (finish) =>
      this.#operations.open(real, 'write', true, finish, () => {
        const startedMs = this.#clock.monotonicMs();
        // Only the open had to use the pool; the write itself can be direct.
        if (this.#direct.mayBlock(startedMs)) {
          this.#direct.writeSync(real, positionBytes, buffers, startedMs, finish);
          return;
        }
        markWritten(real);
        this.#descriptors.touch(real);
        writePooled(real.fd, positionBytes, buffers, (error, written) => {
          this.#direct.pooledWriteEnded(startedMs, bytes);
          if (error !== null) finish(toDiskError(error, 'write', real.path), 0);
          else finish(written === bytes ? null : shortWriteError(this.root, real, written, bytes), written);
        });
      }),
    );
  }

  /** Issues this turn's batched writes. Without this call, they are issued at the end of the current event. */
  flushWrites(): void {
    this.#direct.flushWrites();
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    const real = this.#asRealFile(file);
    const nowMs = this.#clock.monotonicMs();
    if (this.#state.isOnline() && real.mayReadNow(positionBytes, into.length, recent, nowMs)) {
      this.#direct.read(real, positionBytes, into, done);
      return;
    }
    this.#operations.pool<number>(lane.read, real, 'read', real.path, 0, done, (finish) =>
      this.#operations.open(real, 'read', false, finish, () => {
        this.#descriptors.touch(real);
        readFully(real.fd, positionBytes, into, (error, length) => {
          finish(error === null ? null : toDiskError(error, 'read', real.path), length);
        });
      }),
    );
  }

  pin(file: DiskFile, positionBytes: number, lengthBytes: number, recent: boolean): FileRegion | null {
    const real = this.#asRealFile(file);
    const isReady =
      this.#state.isOnline() && real.isReady(positionBytes, lengthBytes, recent, this.#clock.monotonicMs());
    if (!isReady || !this.#descriptors.pin(real)) return null;
    this.#descriptors.touch(real);
    return new PinnedRegion(real, positionBytes, lengthBytes);
  }

  /** Called when the last pinned region of the file was released. */
  unpinned(file: RealFile): void {
    this.#descriptors.unpinned();
    if (!file.isCloseDeferred) return;
    this.#descriptors.remove(file);
    this.releaseDescriptor(file);
  }

  sync(file: DiskFile, done: Done<void>, inBackground = false): void {
    const real = this.#asRealFile(file);
    const start = (): void => {
      const covered = real.writes;
      const synced: Done<void> = (error) => {
        if (error === null && real.writes === covered) {
          real.dirty = false;
          this.#descriptors.touch(real);
        }
        this.#operations.settle(real, 'sync', error, nothing, done);
      };
      real.pending++;
      this.#paths.share(syncLane(inBackground), {
        steps: () => [{ kind: stepKind.syncFile, name: real.path }],
        runAlone: (ended) =>
          this.#syncAlone(real, inBackground, (error) => {
            ended();
            synced(error, nothing);
          }),
        shared: (error) => synced(error, nothing),
      });
    };
    // A sync must follow earlier writes, but need not wait for later ones.
    if (real.changing) this.#operations.hold(real, start);
    else start();
  }

  #syncAlone(real: RealFile, inBackground: boolean, done: Done<void>): void {
    this.#operations.pool(syncLane(inBackground), real, 'sync', real.path, nothing, done, (finish) =>
      this.#operations.open(real, 'sync', false, finish, () =>
        real.syncDescriptor((error) => {
          if (error !== null) this.fail(`sync of ${real.path} failed: ${error.message}`);
          finish(error && toDiskError(error, 'sync', real.path), nothing);
        }),
      ),
    );
  }

  syncFile(path: string, done: Done<void>): void {
    this.#paths.run(lane.backgroundSync, 'sync', path, nothing, done, (absolute) => durable.syncFile(absolute));
  }

  syncFiles(paths: readonly string[], dirtyBytes: number, done: Done<boolean>): void {
    this.#paths.syncFiles(paths, dirtyBytes, done);
  }

  syncInherited(paths: readonly string[], done: Done<boolean>): void {
    this.#paths.syncInherited(paths, done);
  }

  openSynchronous(path: string): RealSynchronousFile {
    return new RealSynchronousFile(this.root, names.checked(path), (operation, done, run) =>
      this.#paths.pool(lane.journal, operation, path, nothing, done, run),
    );
  }

  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    const real = this.#asRealFile(file);
    real.pinnedRegions.each((pinnedRegion) => pinnedRegion.truncateTo(sizeBytes));
    this.#operations.change(real, 'truncate', nothing, done, (finish) =>
      this.#operations.open(real, 'truncate', false, finish, () => {
        markWritten(real);
        this.#descriptors.touch(real);
        fs.ftruncate(real.fd, sizeBytes, (error) => {
          finish(error === null ? null : toDiskError(error, 'truncate', real.path), nothing);
        });
      }),
    );
  }

  close(file: DiskFile, done: Done<void>): void {
    const real = this.#asRealFile(file);
    real.closed = true;
    const release = () => {
      this.#files.remove(real);
      if (real.fd < 0 || real.pinnedRegions.size > 0) {
        real.isCloseDeferred = real.fd >= 0;
        done(null, nothing);
        return;
      }
      this.#descriptors.remove(real);
      this.#closeDescriptor(real, (error) => done(error, nothing));
    };
    if (real.pending === 0) release();
    else real.whenIdle = release;
  }

  /** Called by the cache when nothing is in flight on the descriptor. */
  releaseDescriptor(file: RealFile): void {
    const closed = (error: DiskError | null): void => {
      if (error !== null) this.#logger.warn({ directory: this.root, path: file.path, err: error }, 'close failed');
    };
    // The last close of a deleted file frees its blocks, which can be slow.
    this.#closeDescriptor(file, closed, file.closed ? lane.removal : 'direct');
  }

  size(path: string, done: Done<number>): void {
    this.#paths.stat('size', path, done);
  }

  modifiedMs(path: string, done: Done<number>): void {
    this.#paths.stat('modifiedMs', path, done);
  }

  list(path: string, done: Done<readonly DirectoryEntry[]>): void {
    this.#paths.run(lane.read, 'list', path, [], done, names.list);
  }

  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    this.#paths.run(lane.read, 'readFile', path, new Uint8Array(0), done, (absolute) =>
      names.readFile(absolute, maxBytes),
    );
  }

  replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory = true, inBackground = false): void {
    const replace = (absolute: string) => durable.replaceFile(absolute, bytes, syncsDirectory);
    this.#replacing.run(path, (ended) => {
      const replaced: Done<void> = (error) => {
        ended();
        done(error, nothing);
      };
      this.#paths.runFlushing(syncLane(inBackground), 'replaceFile', path, replaced, replace, () => [
        { name: path, bytes },
      ]);
    });
  }

  #writeFiles(
    path: string,
    writes: readonly SmallWrite[],
    done: Done<void>,
    syncsDirectory = true,
    inBackground = false,
  ): void {
    const steps = () => writes.map((write) => ({ ...write, name: `${path}/${write.name}` }));
    const write = (absolute: string) => writeFiles!(absolute, writes, syncsDirectory);
    // In the lane of writes, its fsyncs would be given less time before the directory counts as hung.
    this.#paths.runFlushing(syncLane(inBackground), 'writeFiles', path, done, write, steps);
  }

  remove(path: string, done: Done<void>, inBackground = false): void {
    this.#paths.run(inBackground ? lane.removal : lane.sync, 'remove', path, nothing, done, names.remove);
  }

  removeFiles(directory: string, files: readonly string[], done: Done<void>, inBackground = false): void {
    const run = (absolute: string) => removeFiles!(absolute, files.map(names.checked));
    if (removeFiles === null || files.length === 0) removeEach(this, directory, files, done, inBackground);
    else this.#paths.run(inBackground ? lane.removal : lane.sync, 'remove', directory, nothing, done, run);
  }

  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void {
    makeDirectory(this.#paths, path, first, done);
  }

  removeDirectory(path: string, done: Done<void>): void {
    this.#paths.run(lane.removal, 'removeDirectory', path, nothing, done, (absolute) =>
      durable.removeDirectory(absolute),
    );
  }

  syncDirectory(path: string, done: Done<void>, inBackground = false): void {
    const steps = () => [{ kind: stepKind.syncDirectory, name: path }];
    this.#paths.runFlushing(
      syncLane(inBackground),
      'syncDirectory',
      path,
      done,
      (at) => durable.syncDirectory(at),
      steps,
    );
  }

  rename(from: string, to: string, done: Done<void>): void {
    const closeIdle = (file: RealFile): Promise<void> => {
      this.#descriptors.remove(file);
      return new Promise((closed) => this.#closeDescriptor(file, () => closed()));
    };
    const parts = { root: this.root, gate: this.#gate, files: this.#files, closeIdle };
    const run = repeatableRename(parts, names.checked(from), names.checked(to));
    this.#paths.run(lane.name, 'rename', from, nothing, done, run);
  }

  #asRealFile(file: DiskFile): RealFile {
    if (file instanceof RealFile && file.owner === this && !file.closed) return file;
    // The messages are built only here, because every write passes this check.
    assert(file instanceof RealFile && file.owner === this, `file ${file.path} of another disk`);
    assert(!file.closed, `file ${file.path} was closed`);
    return file;
  }

  #closeDescriptor(
    file: RealFile,
    done: (error: DiskError | null) => void,
    how: OperationLane | 'direct' = lane.close,
  ): void {
    assert(file.inFlight === 0, `descriptor of ${file.path} is in use`);
    const fd = file.fd;
    file.fd = -1;
    const closed = (error: Error | null): void => {
      // Some file systems report a failed write-back only when the file is closed.
      if (error !== null && file.dirty) this.fail(`close of ${file.path} failed: ${error.message}`);
      done(error === null ? null : toDiskError(error, 'close', file.path));
    };
    if (how === 'direct' && this.#direct.tryClose(fd, closed)) return;
    const run: QueuedOperation = (finished) =>
      fs.close(fd, (error) => {
        finished();
        closed(error);
      });
    // A descriptor is closed even if the queue is full or the directory is offline.
    if (!this.#queue.submit(how === 'direct' ? lane.close : how, run)) run(() => {});
  }
}
