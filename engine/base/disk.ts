import type { ByteRanges } from './byte-ranges.ts';
import type { DirectoryHealth } from './directory-health.ts';
import type { FileRange } from './transport.ts';

/**
 * The engine's interface to one log directory. Paths are relative to the directory's root.
 *
 * Every operation calls `done` exactly once, on this thread: synchronously if the directory responds at memory speed,
 * otherwise asynchronously. Callers must handle both. Disk failures are passed to `done` as a DiskError and never
 * thrown. Nothing is retried, except that a real disk waits for a file descriptor instead of failing with EMFILE, and
 * that a node's own disks wait for free space instead of failing with ENOSPC.
 */
export interface Disk {
  /** The absolute path, which identifies the directory in messages. */
  readonly root: string;
  /** Absent if the directory is not monitored. */
  readonly health?: DirectoryHealth | undefined;
  /** Whether writes wait for a thread, or the openings of logs that precede them. Absent if they never do. */
  readonly hasQueuedWrites?: boolean;
  /** Becomes permanently false after a failure that leaves the directory's contents in doubt. */
  isOnline(): boolean;
  /** Takes the directory offline: every later operation fails with EOFFLINE. */
  fail(reason: string): void;

  /** Returns a file handle. The descriptor is opened on first use, and the first write creates a missing file. */
  file(path: string): DiskFile;
  /**
   * A vectored write, of which each file has at most one in flight. A short write fails with ESHORT and leaves the
   * range's contents undefined.
   */
  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void;
  /**
   * Like `write`, but it may wait for the end of the turn, so that the writes to all logs are issued together. `ranges`
   * must not change until `done`.
   */
  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void;
  /**
   * Reads into `into` and reports the byte count, which is short only at the end of the file. `recent` means that the
   * range is near the end of a log that this process writes, and so probably cached.
   */
  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void;
  /**
   * Pins bytes that are in memory (`recent` as above), so that sendfile can send them. Null if they must be read
   * instead, because they are not in memory, the file is not open, or too many files are pinned.
   * Absent if the disk does not support sendfile.
   */
  pin?(file: DiskFile, positionBytes: number, lengthBytes: number, recent: boolean): FileRegion | null;
  /**
   * fdatasync. A failure takes the directory offline: it is never retried. Here and below, `inBackground` means that no
   * request waits for it, so it may queue behind other slow operations.
   */
  sync(file: DiskFile, done: Done<void>, inBackground?: boolean): void;
  /** Opens, syncs and closes a file in a single background operation. It does not wait for writes in flight. */
  syncFile(path: string, done: Done<void>): void;
  /**
   * Makes files durable with one flush of the file system, together with their names or their deletions. `dirtyBytes` is
   * about how much of them is unwritten. Reports false if that flush is impossible or would cost more than it saves; the
   * caller then syncs each file. Absent if unsupported.
   */
  readonly syncFiles?: ((paths: readonly string[], dirtyBytes: number, done: Done<boolean>) => void) | undefined;
  /**
   * Like `syncFiles`, for files that only earlier processes have written. One flush serves all calls, also later ones.
   * Absent if unsupported.
   */
  readonly syncInherited?: ((paths: readonly string[], done: Done<boolean>) => void) | undefined;
  /** Returns a file whose writes are durable. The first write creates a missing file, but does not sync its name. */
  openSynchronous(path: string): SynchronousFile;
  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void;
  /** Closes the file's descriptor when nothing is in flight on it. The DiskFile must not be used again. */
  close(file: DiskFile, done: Done<void>): void;

  /** Size in bytes, or -1 if there is no such file. */
  size(path: string, done: Done<number>): void;
  /** The file's modification time, or -1 if it does not exist. */
  modifiedMs(path: string, done: Done<number>): void;
  /** Entries of a directory, sorted by name; a missing directory is ENOENT. */
  list(path: string, done: Done<readonly DirectoryEntry[]>): void;
  /**
   * Lists a directory, unordered, and reads its small files in a single operation. A missing directory is ENOENT.
   * Absent if unsupported.
   */
  readonly readDirectory?: ((path: string, done: Done<readonly ReadEntry[]>) => void) | undefined;
  /** Reads a whole small file; EFBIG if it is larger than `maxBytes`. */
  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void;
  /**
   * Replaces a small file so that a crash leaves the old or the new one: temporary file, fsync, rename, fsync of the
   * directory. If `syncsDirectory` is false, the caller syncs the directory later, once for several files; until then a
   * crash may leave the old file.
   */
  replaceFile(
    path: string,
    bytes: Uint8Array,
    done: Done<void>,
    syncsDirectory?: boolean,
    inBackground?: boolean,
  ): void;
  /** Writes several small files in a single operation, and syncs their directory as above. Absent if unsupported. */
  readonly writeFiles?:
    | ((
        path: string,
        writes: readonly SmallWrite[],
        done: Done<void>,
        syncsDirectory?: boolean,
        inBackground?: boolean,
      ) => void)
    | undefined;
  /** Renames a file or directory, and makes the new name durable. DiskFiles follow the rename. */
  rename(from: string, to: string, done: Done<void>): void;
  /** Removes a file if it exists. */
  remove(path: string, done: Done<void>, inBackground?: boolean): void;
  /** Removes those of the directory's files that exist, in order. It continues after a failure, and reports the first. */
  removeFiles(directory: string, names: readonly string[], done: Done<void>, inBackground?: boolean): void;
  /** Durably creates a directory and its parents, unless they exist. With a `first` file, the parent must exist. */
  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void;
  /** Removes a directory recursively if it exists, in the background. */
  removeDirectory(path: string, done: Done<void>): void;
  /** Makes a directory's entries durable. */
  syncDirectory(path: string, done: Done<void>, inBackground?: boolean): void;
}

/** `value` is meaningful only when `error` is null. */
export type Done<T> = (error: DiskError | null, value: T) => void;

/** A file of one Disk, owned by one thread. */
export interface DiskFile {
  readonly path: string;
}

/** A file with at most one write in flight, whose position and size are multiples of 4 KiB. */
export interface SynchronousFile {
  /** Returns zeroed memory. Only such memory can be written, from its start. */
  allocate(bytes: number): Uint8Array;
  /** The bytes are durable when `done` is called, and must not change before. A failure leaves the directory online. */
  write(positionBytes: number, bytes: Uint8Array, done: Done<void>): void;
  close(done: Done<void>): void;
}

/**
 * A pinned region of a file, for sendfile. Its descriptor stays open until the region is released, whatever happens to
 * the file.
 */
export interface FileRegion extends FileRange {
  /** May be reduced before the range is sent. */
  lengthBytes: number;
  /**
   * Calls `run` before the file is truncated below the region's end, or at once if it already was. Other bytes may be
   * written there later, and must not be sent.
   */
  whenTruncated(run: () => void): void;
  /**
   * Replaces `fd` with a descriptor that outlives this thread, for use by other threads. Returns false if none is
   * available.
   */
  share?(): boolean;
  /** To be called once. */
  release(): void;
}

export interface VolumeSpace {
  readonly totalBytes: number;
  /** The space available to unprivileged processes. */
  readonly usableBytes: number;
  /** Absent if the file system has no such limit. */
  readonly inodes?: { readonly total: number; readonly free: number };
  /** The magic number of the file system, and the release of Linux, which is empty on other systems. */
  readonly system?: { readonly fileSystem: number; readonly kernel: string };
  /** Why the blocks that the file system has only preallocated are missing from `usableBytes`. */
  readonly searchError?: unknown;
}

export const searchFailedMessage = 'preallocated blocks count as used, because the search for them has failed';

export interface DirectoryEntry {
  readonly name: string;
  readonly isDirectory: boolean;
}

export interface ReadEntry extends DirectoryEntry {
  readonly sizeBytes: number;
  /** Null if the file was not read, because it is too large or earlier files used up the budget. */
  readonly bytes: Uint8Array | null;
}

/**
 * A file that is created with its directory, in the time of one flush. It is durable and whole afterwards, but a crash
 * may leave it under `temporaryName` until the directory is synced again. It is never torn under `name`.
 */
export interface FirstFile {
  readonly name: string;
  readonly temporaryName: string;
  readonly bytes: Uint8Array;
}

export interface SmallWrite {
  readonly name: string;
  /** -1: the file is replaced as by `replaceFile`. */
  readonly positionBytes: number;
  readonly bytes: Uint8Array;
  /** Whether the content is flushed, too. */
  readonly isDurable: boolean;
}

export type DiskErrorCode =
  | 'ENOSPC'
  | 'EIO'
  | 'ENOENT'
  | 'EEXIST'
  | 'EACCES'
  | 'EMFILE'
  | 'EFBIG'
  | 'ENOTDIR'
  | 'EISDIR'
  | 'EROFS'
  | 'ESHORT'
  | 'EOFFLINE'
  | 'EOTHER';

export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;
  readonly operation: string;
  readonly path: string;

  constructor(code: DiskErrorCode, operation: string, path: string, detail = '') {
    super(`${operation} ${path}: ${code}${detail === '' ? '' : ` (${detail})`}`);
    this.code = code;
    this.operation = operation;
    this.path = path;
  }

  /** The code, or an explanation if an administrator can fix the cause. */
  get reason(): string {
    return this.code === 'ENOSPC' ? 'no space left on device' : this.code;
  }
}
