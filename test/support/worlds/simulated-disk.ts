import { assert } from '#engine/base/assert.ts';
import type { ByteRanges } from '#engine/base/byte-ranges.ts';
import {
  type DirectoryEntry,
  type Disk,
  DiskError,
  type DiskErrorCode,
  type DiskFile,
  type Done,
  type FirstFile,
  type ReadEntry,
  type SmallWrite,
  type SynchronousFile,
} from '#engine/base/disk.ts';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { removeEach } from '#engine/base/remove-each.ts';
import { type FileNode, parentOf } from './simulated-files.ts';
import { type Crash, type PendingChange, SimulatedStore, type StoreImage, type StoreStep } from './simulated-store.ts';
import { blocksOf, keepingUnchanged, SimulatedSynchronousFile, stepsOfFirstFile, whole } from './simulated-writes.ts';

/** An append is a `write`, `syncFile` is a `sync`, and the write of a synchronous file is one of each. */
type Composed = 'append' | 'syncFile' | 'syncFiles' | 'syncInherited' | 'openSynchronous';
type Immediate = 'root' | 'health' | 'hasQueuedWrites' | 'isOnline' | 'fail' | 'file';
export type DiskOperationKind = Exclude<keyof Disk, Composed | Immediate>;

export interface DiskOperation {
  readonly kind: DiskOperationKind;
  readonly path: string;
  /** The size of a read or write, or 0 for other operations. */
  readonly bytes: number;
}

/** An injected failure. A failed write still stores its first `writtenBytes`. */
export interface Fault {
  readonly code: DiskErrorCode;
  readonly writtenBytes?: number;
}

export interface SimulatedDiskOptions {
  readonly root?: string;
  readonly health?: Disk['health'];
  /** The initial durable files, by path. */
  readonly files?: Readonly<Record<string, Uint8Array>>;
  /** Initial directories, in addition to the files' parents. */
  readonly directories?: readonly string[];
  /** An existing backing store, including its unsynced changes. Replaces `files` and `directories`. */
  readonly store?: SimulatedStore;
  /** Called before each operation. */
  readonly fault?: (operation: DiskOperation) => Fault | null;
  /** Whether the disk can, like a real one, read a directory's files or write several files in one operation. */
  readonly readsDirectories?: boolean;
  /** The clock for modification times. Without it, files have none. */
  readonly wallMs?: () => number;
  /** The total file size beyond which writes fail with ENOSPC. */
  readonly capacityBytes?: number;
  /**
   * Defers operations: each takes effect and completes when `run` is called. If omitted, operations are synchronous.
   * Writes, truncations and syncs of the same file keep their order.
   */
  readonly defer?: (operation: DiskOperation, run: () => void) => void;
}

const nothing: never = undefined as never;

/**
 * An in-memory log directory that distinguishes visible from durable state. Contents become durable when the file is
 * synced, and names when their directory is. `crash` returns the disk after a power failure. The model is strict: even
 * a synced file is lost if its name is not durable.
 */
export class SimulatedDisk implements Disk {
  readonly root: string;
  readonly health: Disk['health'];
  readonly #options: SimulatedDiskOptions;
  readonly #store: SimulatedStore;
  #offlineReason: string | null = null;
  readonly #open = new Set<SimulatedFile>();
  readonly #inFlight = new Set<InFlightWrite>();
  readonly #replacing = new Map<string, (() => void)[]>();
  readonly readDirectory: Disk['readDirectory'];
  readonly writeFiles: Disk['writeFiles'];

  constructor(options: SimulatedDiskOptions = {}) {
    this.#options = options;
    this.health = options.health;
    this.root = options.root ?? '/simulated';
    const image = { files: options.files ?? {}, directories: options.directories ?? [] };
    this.#store = options.store ?? new SimulatedStore(image);
    if (options.readsDirectories === true) {
      this.readDirectory = (path, done) => this.#readDirectory(path, done);
      this.writeFiles = (path, writes, done, syncsDirectory) => this.#writeFiles(path, writes, done, syncsDirectory);
    }
  }

  isOnline(): boolean {
    return this.#offlineReason === null;
  }

  /** Why the directory went offline. */
  get offlineReason(): string | null {
    return this.#offlineReason;
  }

  fail(reason: string): void {
    this.#offlineReason ??= reason;
  }

  file(path: string): DiskFile {
    const file = new SimulatedFile(this, normalize(path));
    this.#open.add(file);
    return file;
  }

  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    this.#write(this.#own(file), positionBytes, joinedBytes(buffers), done);
  }

  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    const buffers = () => ranges.views();
    const isImmediate = this.#options.defer === undefined;
    this.write(file, positionBytes, buffers(), isImmediate ? done : keepingUnchanged(file.path, buffers, done));
  }

  #write(own: SimulatedFile, positionBytes: number, bytes: Uint8Array, done: Done<number>): void {
    const inFlight = { file: own, positionBytes, bytes };
    this.#inFlight.add(inFlight);
    const landed: Done<number> = (error, written) => {
      this.#inFlight.delete(inFlight);
      done(error, written);
    };
    this.#ordered(own, { kind: 'write', path: own.path, bytes: bytes.length }, 0, landed, (fault) => {
      this.#inFlight.delete(inFlight);
      const taken = fault === null ? bytes : bytes.subarray(0, Math.min(bytes.length, fault.writtenBytes ?? 0));
      const parts = fault === null || taken.length > 0 ? own.partsOf(positionBytes, taken) : [];
      for (const part of parts) this.#writeNow(own.path, part.positionBytes, part.bytes);
      if (fault !== null) throw new DiskError(fault.code, 'write', own.path);
      return bytes.length;
    });
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, _recent: boolean, done: Done<number>): void {
    const own = this.#own(file);
    this.#run({ kind: 'read', path: own.path, bytes: into.length }, 0, done, () => {
      const view = this.#store.file('read', own.path).content.view(positionBytes, into.length);
      into.set(view);
      return view.length;
    });
  }

  sync(file: DiskFile, done: Done<void>): void {
    const own = this.#own(file);
    this.#ordered<void>(own, { kind: 'sync', path: own.path, bytes: 0 }, nothing, done, (fault) => {
      if (fault !== null) this.fail(`sync of ${own.path} failed`);
      this.#sync(own.path, fault);
    });
  }

  syncFile(path: string, done: Done<void>): void {
    const name = normalize(path);
    const sync = (fault: Fault | null): void => {
      // A file that cannot be opened has not been synced, so nothing is in doubt.
      if (fault !== null && fault.code !== 'EMFILE') this.fail(`sync of ${name} failed`);
      this.#sync(name, fault);
    };
    this.#run<void>({ kind: 'sync', path: name, bytes: 0 }, nothing, done, sync, true);
  }

  openSynchronous(path: string): SynchronousFile {
    const file = new SimulatedFile(this, normalize(path), blocksOf);
    const sync = (fault: Fault | null) => this.#sync(file.path, fault);
    return new SimulatedSynchronousFile(
      file.path,
      (positionBytes, bytes, done) => this.#write(file, positionBytes, bytes, done),
      (done) => this.#run<void>({ kind: 'sync', path: file.path, bytes: 0 }, nothing, done, sync, true),
    );
  }

  #sync(path: string, fault: Fault | null): void {
    if (fault !== null) throw new DiskError(fault.code, 'sync', path);
    this.#store.apply({ kind: 'sync', path });
  }

  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    const own = this.#own(file);
    this.#ordered<void>(own, { kind: 'truncate', path: own.path, bytes: 0 }, nothing, done, () => {
      this.#change({ kind: 'truncate', path: own.path, sizeBytes });
    });
  }

  close(file: DiskFile, done: Done<void>): void {
    const own = this.#own(file);
    own.closed = true;
    this.#after(own, () => {
      this.#open.delete(own);
      done(null, nothing);
    });
  }

  size(path: string, done: Done<number>): void {
    this.#run({ kind: 'size', path: normalize(path), bytes: 0 }, -1, done, () => {
      const node = this.#store.get(normalize(path));
      return node === undefined ? -1 : node.isDirectory ? 4096 : node.content.length;
    });
  }

  modifiedMs(path: string, done: Done<number>): void {
    this.#run({ kind: 'modifiedMs', path: normalize(path), bytes: 0 }, -1, done, () => {
      const node = this.#store.get(normalize(path));
      return node === undefined || node.isDirectory ? -1 : node.modifiedMs;
    });
  }

  list(path: string, done: Done<readonly DirectoryEntry[]>): void {
    const name = normalize(path);
    this.#run<readonly DirectoryEntry[]>({ kind: 'list', path: name, bytes: 0 }, [], done, () => {
      const node = this.#store.get(name);
      if (node === undefined) throw new DiskError('ENOENT', 'list', name);
      if (!node.isDirectory) throw new DiskError('ENOTDIR', 'list', name);
      return this.#store.children(name).map((child) => ({
        name: child,
        isDirectory: this.#store.get(name === '' ? child : `${name}/${child}`)!.isDirectory,
      }));
    });
  }

  /** Omits every third non-empty file, as if it were too large. */
  #readDirectory(path: string, done: Done<readonly ReadEntry[]>): void {
    const name = normalize(path);
    this.#run<readonly ReadEntry[]>({ kind: 'readDirectory', path: name, bytes: 0 }, [], done, () => {
      if (this.#store.get(name) === undefined) throw new DiskError('ENOENT', 'readDirectory', name);
      return this.#store.children(name).map((child, index) => {
        const node = this.#store.get(`${name}/${child}`)!;
        if (node.isDirectory) return { name: child, isDirectory: true, sizeBytes: 4096, bytes: null };
        const sizeBytes = node.content.length;
        const isRead = sizeBytes === 0 || index % 3 !== 0;
        return { name: child, isDirectory: false, sizeBytes, bytes: isRead ? node.content.copy() : null };
      });
    });
  }

  #writeFiles(path: string, writes: readonly SmallWrite[], done: Done<void>, syncsDirectory = true): void {
    const directory = normalize(path);
    const bytes = writes.reduce((sum, write) => sum + write.bytes.length, 0);
    this.#run<void>({ kind: 'writeFiles', path: directory, bytes }, nothing, done, () => {
      for (const { name, positionBytes, bytes: content, isDurable } of writes) {
        const file = `${directory}/${name}`;
        if (positionBytes < 0) this.#replaceNow(file, content);
        else {
          this.#writeNow(file, positionBytes, content);
          if (isDurable) this.#store.apply({ kind: 'sync', path: file });
        }
      }
      if (syncsDirectory) this.#store.apply({ kind: 'syncDirectory', path: directory });
    });
  }

  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    const name = normalize(path);
    this.#run<Uint8Array>({ kind: 'readFile', path: name, bytes: 0 }, new Uint8Array(0), done, () => {
      const node = this.#store.file('readFile', name);
      if (node.content.length > maxBytes) throw new DiskError('EFBIG', 'readFile', name);
      return node.content.copy();
    });
  }

  replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory = true): void {
    const name = normalize(path);
    const copy = Uint8Array.from(bytes);
    const operation = { kind: 'replaceFile', path: name, bytes: copy.length } as const;
    // Replacements of a file are serialized, as the Disk interface requires, so the last call wins.
    const queue = this.#replacing.get(name) ?? [];
    this.#replacing.set(name, queue);
    const finished: Done<void> = (error) => {
      queue.shift();
      // A replacement that `done` adds to the empty queue starts by itself.
      const [next] = queue;
      done(error, nothing);
      next?.();
    };
    const replace = (): void => {
      this.#replaceNow(name, copy);
      if (syncsDirectory) this.#store.apply({ kind: 'syncDirectory', path: parentOf(name) });
    };
    const start = () => this.#run<void>(operation, nothing, finished, replace);
    queue.push(start);
    if (queue.length === 1) start();
  }

  #replaceNow(name: string, bytes: Uint8Array): void {
    const temporary = `${name}.tmp`;
    if (this.#store.get(temporary) !== undefined) {
      this.#store.apply({ kind: 'truncate', path: temporary, sizeBytes: 0 });
    }
    this.#writeNow(temporary, 0, bytes);
    this.#store.apply({ kind: 'sync', path: temporary });
    this.#store.apply({ kind: 'move', from: temporary, to: name });
  }

  rename(from: string, to: string, done: Done<void>): void {
    const source = normalize(from);
    const target = normalize(to);
    this.#run<void>({ kind: 'rename', path: source, bytes: 0 }, nothing, done, () => {
      this.#store.apply({ kind: 'move', from: source, to: target });
      for (const file of this.#open) {
        if (file.path === source || file.path.startsWith(`${source}/`))
          file.path = target + file.path.slice(source.length);
      }
      this.#store.apply({ kind: 'syncDirectory', path: parentOf(target) });
      this.#store.apply({ kind: 'syncDirectory', path: parentOf(source) });
    });
  }

  remove(path: string, done: Done<void>): void {
    const name = normalize(path);
    this.#run<void>({ kind: 'remove', path: name, bytes: 0 }, nothing, done, () => {
      this.#store.apply({ kind: 'remove', path: name });
    });
  }

  removeFiles(directory: string, names: readonly string[], done: Done<void>, inBackground?: boolean): void {
    removeEach(this, directory, names, done, inBackground);
  }

  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void {
    const name = normalize(path);
    this.#run<void>({ kind: 'makeDirectory', path: name, bytes: 0 }, nothing, done, () => {
      if (first === undefined) this.#store.apply({ kind: 'makeDirectory', path: name });
      else for (const step of stepsOfFirstFile(name, first)) this.#store.apply(step);
    });
  }

  removeDirectory(path: string, done: Done<void>): void {
    const name = normalize(path);
    this.#run<void>({ kind: 'removeDirectory', path: name, bytes: 0 }, nothing, done, () => {
      this.#store.apply({ kind: 'removeDirectory', path: name });
    });
  }

  syncDirectory(path: string, done: Done<void>): void {
    const name = normalize(path);
    this.#run<void>({ kind: 'syncDirectory', path: name, bytes: 0 }, nothing, done, () => {
      this.#store.apply({ kind: 'syncDirectory', path: name });
    });
  }

  /** Returns the changes that a power failure could lose now, including in-flight writes. */
  pendingChanges(): PendingChange[] {
    return [...this.#store.pendingChanges(), ...this.#inFlightChanges()];
  }

  /** Returns a new disk with the state after a power failure: the durable state plus whatever `survives`. */
  crash(crash: Crash = {}, options: SimulatedDiskOptions = {}): SimulatedDisk {
    return new SimulatedDisk({ root: this.root, ...options, ...this.crashImage(crash) });
  }

  /** Like `crash`, but returns an image. */
  crashImage(crash: Crash = {}): StoreImage {
    return this.#store.crashed(crash, this.#inFlightChanges());
  }

  /** Returns a new disk on which the current state is fully durable, as after a clean shutdown. */
  copy(options: SimulatedDiskOptions = {}): SimulatedDisk {
    return new SimulatedDisk({ root: this.root, ...options, ...this.#store.image() });
  }

  /** Returns the current contents of every file, for assertions. */
  contents(): Readonly<Record<string, Uint8Array>> {
    return this.#store.image().files;
  }

  #inFlightChanges(): PendingChange[] {
    const flying: PendingChange[] = [];
    for (const { file, positionBytes, bytes } of this.#inFlight) {
      const node = this.#store.get(file.path);
      if (node === undefined || node.isDirectory) continue;
      for (const part of file.partsOf(positionBytes, bytes))
        flying.push({ kind: 'data', file: node, path: file.path, change: { kind: 'write', ...part } });
    }
    return flying;
  }

  #own(file: DiskFile): SimulatedFile {
    assert(file instanceof SimulatedFile && file.disk === this, `file ${file.path} of another disk`);
    assert(!file.closed, `file ${file.path} was closed`);
    return file;
  }

  nodeAt(path: string): FileNode | undefined {
    const node = this.#store.lastKnown(path);
    return node?.isDirectory === false ? node : undefined;
  }

  #writeNow(path: string, positionBytes: number, bytes: Uint8Array): void {
    const { capacityBytes } = this.#options;
    if (capacityBytes !== undefined) {
      const node = this.#store.get(path);
      const lengthBytes = node === undefined || node.isDirectory ? 0 : node.content.length;
      const growthBytes = Math.max(0, positionBytes + bytes.length - lengthBytes);
      if (this.#store.usedBytes() + growthBytes > capacityBytes) throw new DiskError('ENOSPC', 'write', path);
    }
    this.#change({ kind: 'write', path, positionBytes, bytes });
  }

  #change(step: Extract<StoreStep, { kind: 'write' | 'truncate' }>): void {
    this.#store.apply(step);
    this.#store.file(step.kind, step.path).modifiedMs = this.#options.wallMs?.() ?? -1;
  }

  /** Keeps a file's operations in order, regardless of `defer`. */
  #ordered<T>(
    file: SimulatedFile,
    operation: DiskOperation,
    absent: T,
    done: Done<T>,
    effect: (fault: Fault | null) => T,
  ): void {
    file.pending++;
    const finished: Done<T> = (error, value) => {
      file.pending--;
      done(error, value);
      file.next();
    };
    const start = () => this.#run(operation, absent, finished, effect, true);
    if (file.pending === 1) start();
    else file.waiting.push(start);
  }

  #after(file: SimulatedFile, run: () => void): void {
    if (file.pending === 0) run();
    else file.waiting.push(run);
  }

  #run<T>(
    operation: DiskOperation,
    absent: T,
    done: Done<T>,
    effect: (fault: Fault | null) => T,
    handlesFault = false,
  ): void {
    const now = () => {
      let value = absent;
      let error: DiskError | null = null;
      try {
        if (!this.isOnline()) throw new DiskError('EOFFLINE', operation.kind, operation.path);
        const fault = this.#options.fault?.(operation) ?? null;
        if (fault !== null && !(handlesFault && operation.kind !== 'truncate')) {
          throw new DiskError(fault.code, operation.kind, operation.path);
        }
        value = effect(fault);
      } catch (thrown) {
        if (!(thrown instanceof DiskError)) throw thrown;
        error = thrown;
      }
      done(error, value);
    };
    if (this.#options.defer === undefined) now();
    else this.#options.defer(operation, now);
  }
}

/** The current state of an open file, without a disk operation. The file may be one of a `ScopedDisk`. */
export function fileNodeOf(file: DiskFile): FileNode | undefined {
  return 'inner' in file ? fileNodeOf(file.inner as DiskFile) : (file as SimulatedFile).disk.nodeAt(file.path);
}

class SimulatedFile implements DiskFile {
  readonly disk: SimulatedDisk;
  path: string;
  closed = false;
  pending = 0;
  readonly waiting: (() => void)[] = [];
  /** Splits a write into the parts that reach the disk independently. */
  readonly partsOf: typeof blocksOf;

  constructor(disk: SimulatedDisk, path: string, partsOf = whole) {
    this.partsOf = partsOf;
    this.disk = disk;
    this.path = path;
  }

  next(): void {
    this.waiting.shift()?.();
  }
}

interface InFlightWrite {
  readonly file: SimulatedFile;
  readonly positionBytes: number;
  readonly bytes: Uint8Array;
}

function normalize(path: string): string {
  assert(!path.startsWith('/') && !path.split('/').includes('..'), `path ${path} is relative`);
  if (path === '.') return '';
  return path.endsWith('/') ? path.slice(0, -1) : path;
}
