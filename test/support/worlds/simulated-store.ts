import { DiskError } from '#engine/base/disk.ts';
import type { Random } from '#engine/base/random.ts';
import {
  applyData,
  type DataChange,
  DirectoryNode,
  directoriesOf,
  FileNode,
  GrowingBytes,
  type NameChange,
  NameTable,
  parentOf,
  type SimulatedNode,
} from './simulated-files.ts';

/** A primitive file system step. Disk operations are composed of these. */
export type StoreStep =
  | { readonly kind: 'write'; readonly path: string; readonly positionBytes: number; readonly bytes: Uint8Array }
  | { readonly kind: 'truncate'; readonly path: string; readonly sizeBytes: number }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'move'; readonly from: string; readonly to: string }
  | { readonly kind: 'remove'; readonly path: string }
  | { readonly kind: 'makeDirectory'; readonly path: string }
  /** Creates the names without making them durable. */
  | { readonly kind: 'makeNames'; readonly path: string }
  | { readonly kind: 'removeDirectory'; readonly path: string }
  | { readonly kind: 'syncDirectory'; readonly path: string };

/** An unsynced change, which a power failure may lose. */
export type PendingChange =
  | { readonly kind: 'data'; readonly file: FileNode; readonly path: string; readonly change: DataChange }
  | { readonly kind: 'name'; readonly path: string; readonly change: NameChange };

export interface Crash {
  /** Decides whether a change reached the disk. By default, each has a 50% chance. */
  readonly survives?: (change: PendingChange, index: number) => boolean;
  /** Decides how many bytes of a surviving write reached the disk. By default, it is torn at a random sector. */
  readonly keptBytes?: (change: PendingChange, bytes: number) => number;
  readonly random?: Random;
}

/** A disk's contents, by path. */
export interface StoreImage {
  readonly files: Readonly<Record<string, Uint8Array>>;
  readonly directories: readonly string[];
}

/**
 * Tracks the visible and durable state of names and contents. Contents become durable when the file is synced, and
 * names when their directory is. The model is strict: a crash loses even a synced file if its name is not durable.
 */
export class SimulatedStore {
  readonly #names = new NameTable();
  readonly #durableNames: NameTable;
  /** The unsynced changes to names, by their sequence numbers. */
  readonly #nameChanges = new Map<number, NameChange>();
  /** The sequence numbers by directory, because a node may have thousands of directories with unsynced changes. */
  readonly #changesIn = new Map<string, Set<number>>();
  #nextSequence = 0;
  readonly #removedByOthers = new Map<string, SimulatedNode | undefined>();

  constructor(image: StoreImage) {
    for (const path of image.directories) this.#makeDirectories(path);
    for (const [path, bytes] of Object.entries(image.files)) {
      this.#makeDirectories(parentOf(path));
      this.#nameChange({ kind: 'link', path, node: new FileNode(bytes) });
    }
    this.#nameChanges.clear();
    this.#changesIn.clear();
    this.#durableNames = this.#names.copy();
  }

  get(path: string): SimulatedNode | undefined {
    return this.#names.get(path);
  }

  /** What a broker knows under this path: the present file, or else the one that another program has removed. */
  lastKnown(path: string): SimulatedNode | undefined {
    return this.get(path) ?? this.#removedByOthers.get(path);
  }

  /** Applies the step of another program. A broker may go on serving the intact bytes that it has in memory. */
  damage(step: StoreStep): void {
    if (step.kind === 'remove' || step.kind === 'removeDirectory')
      for (const path of [step.path, ...this.#names.under(step.path)]) this.#removedByOthers.set(path, this.get(path));
    this.apply(step);
    if (step.kind === 'truncate') this.file('truncate', step.path).wasOverwritten = true;
  }

  children(path: string): string[] {
    return this.#names.children(path);
  }

  usedBytes(): number {
    let used = 0;
    for (const [, node] of this.#names.entries()) if (!node.isDirectory) used += node.content.length;
    return used;
  }

  /** Throws DiskError where a real file system would refuse. */
  apply(step: StoreStep): void {
    switch (step.kind) {
      case 'write':
        this.#fileFor(step.path).change({ kind: 'write', positionBytes: step.positionBytes, bytes: step.bytes });
        break;
      case 'truncate':
        this.file('truncate', step.path).change({ kind: 'truncate', sizeBytes: step.sizeBytes });
        break;
      case 'sync':
        this.file('sync', step.path).sync();
        break;
      case 'move':
        if (this.get(step.from) === undefined) throw new DiskError('ENOENT', 'rename', step.from);
        this.#requireParent('rename', step.to);
        this.#nameChange({ kind: 'move', from: step.from, to: step.to });
        break;
      case 'remove':
        this.#remove(step.path);
        break;
      case 'makeNames':
        this.#makeDirectories(step.path);
        break;
      case 'makeDirectory':
        if (this.get(step.path)?.isDirectory === false) throw new DiskError('EEXIST', 'makeDirectory', step.path);
        for (const made of this.#makeDirectories(step.path)) this.#syncNames(parentOf(made));
        break;
      case 'removeDirectory':
        this.#removeDirectory(step.path);
        break;
      case 'syncDirectory':
        if (this.get(step.path)?.isDirectory !== true) throw new DiskError('ENOENT', 'syncDirectory', step.path);
        this.#syncNames(step.path);
    }
  }

  file(operation: string, path: string): FileNode {
    const node = this.get(path);
    if (node === undefined) throw new DiskError('ENOENT', operation, path);
    if (node.isDirectory) throw new DiskError('EISDIR', operation, path);
    return node;
  }

  /** Returns the unsynced changes. Name changes, and each file's data changes, are listed oldest first. */
  pendingChanges(): PendingChange[] {
    const pending: PendingChange[] = Array.from(this.#nameChanges.values(), (change) => ({
      kind: 'name',
      path: change.kind === 'move' ? change.from : change.path,
      change,
    }));
    // A file whose deletion is not durable may reappear, along with its pending changes.
    const seen = new Set<SimulatedNode>();
    for (const [path, node] of [...this.#names.entries(), ...this.#durableNames.entries()]) {
      if (node.isDirectory || seen.has(node)) continue;
      seen.add(node);
      for (const change of node.changes) pending.push({ kind: 'data', file: node, path, change });
    }
    return pending;
  }

  /**
   * Returns the state after a power failure: the durable state, plus the pending and `inFlight` changes that survive.
   * Does not modify the store.
   */
  crashed(crash: Crash, inFlight: readonly PendingChange[] = []): StoreImage {
    const { random } = crash;
    const survives = crash.survives ?? (() => random === undefined || random.below(2) === 0);
    const keptBytes = crash.keptBytes ?? ((_change, bytes) => (random === undefined ? bytes : torn(bytes, random)));
    const names = this.#durableNames.copy();
    const kept = new Map<SimulatedNode, DataChange[]>();
    [...this.pendingChanges(), ...inFlight].forEach((pending, index) => {
      if (!survives(pending, index)) return;
      if (pending.kind === 'name') {
        names.apply(pending.change);
        return;
      }
      const { change } = pending;
      const changes = kept.get(pending.file) ?? [];
      kept.set(pending.file, changes);
      if (change.kind === 'truncate') changes.push(change);
      else changes.push({ ...change, bytes: change.bytes.subarray(0, keptBytes(pending, change.bytes.length)) });
    });
    return imageOf(names, (node) => {
      const content = new GrowingBytes(node.durable.copy());
      for (const change of kept.get(node) ?? []) applyData(content, change);
      return content.copy();
    });
  }

  /** Returns the currently visible state. */
  image(): StoreImage {
    return imageOf(this.#names, (node) => node.content.copy());
  }

  #fileFor(path: string): FileNode {
    if (this.get(path) === undefined) {
      this.#requireParent('write', path);
      this.#nameChange({ kind: 'link', path, node: new FileNode() });
    }
    return this.file('write', path);
  }

  #remove(path: string): void {
    const node = this.get(path);
    if (node === undefined) return;
    if (node.isDirectory) throw new DiskError('EISDIR', 'remove', path);
    this.#nameChange({ kind: 'unlink', path });
  }

  #removeDirectory(path: string): void {
    const node = this.get(path);
    if (node === undefined) return;
    if (!node.isDirectory) throw new DiskError('ENOTDIR', 'removeDirectory', path);
    // Unlink each name separately, deepest first, because the power may fail in between.
    for (const under of this.#names.under(path).sort().reverse()) this.#nameChange({ kind: 'unlink', path: under });
  }

  #requireParent(operation: string, path: string): void {
    if (this.get(parentOf(path))?.isDirectory !== true) throw new DiskError('ENOENT', operation, path);
  }

  #nameChange(change: NameChange): void {
    this.#names.apply(change);
    this.#track(this.#nextSequence++, change);
  }

  #track(sequence: number, change: NameChange): void {
    this.#nameChanges.set(sequence, change);
    for (const directory of directoriesOf(change))
      this.#changesIn.set(directory, (this.#changesIn.get(directory) ?? new Set<number>()).add(sequence));
  }

  #syncNames(directory: string): void {
    const sequences = [...(this.#changesIn.get(directory) ?? [])].sort((a, b) => a - b);
    this.#changesIn.delete(directory);
    for (const sequence of sequences) {
      const change = this.#nameChanges.get(sequence);
      // Another fsync may have covered the change, or it may have moved along with its directory.
      if (change === undefined || !directoriesOf(change).includes(directory)) continue;
      this.#nameChanges.delete(sequence);
      this.#durableNames.apply(change);
      if (change.kind !== 'link') this.#carryAlong(sequence, change);
    }
  }

  /** Earlier changes in a directory follow it when it is renamed, and end with it when it is removed. */
  #carryAlong(sequence: number, change: NameChange): void {
    for (const [at, earlier] of this.#nameChanges) {
      if (at > sequence) return;
      if (change.kind === 'move' && reachesUnder(earlier, change.from)) this.#track(at, movedWith(earlier, change));
      if (change.kind === 'unlink' && isUnder(pathOf(earlier), change.path)) this.#nameChanges.delete(at);
    }
  }

  #makeDirectories(path: string): string[] {
    const made: string[] = [];
    for (let end = path.indexOf('/'); path !== ''; end = path.indexOf('/', end + 1)) {
      const directory = end < 0 ? path : path.slice(0, end);
      if (this.get(directory) === undefined) {
        this.#nameChange({ kind: 'link', path: directory, node: new DirectoryNode() });
        made.push(directory);
      }
      if (end < 0) break;
    }
    return made;
  }
}

function pathOf(change: NameChange): string {
  return change.kind === 'move' ? change.from : change.path;
}

function isUnder(path: string, directory: string): boolean {
  return path[directory.length] === '/' && path.startsWith(directory);
}

function reachesUnder(change: NameChange, directory: string): boolean {
  return isUnder(pathOf(change), directory) || (change.kind === 'move' && isUnder(change.to, directory));
}

function movedWith(change: NameChange, { from, to }: { readonly from: string; readonly to: string }): NameChange {
  const moved = (path: string): string => (isUnder(path, from) ? to + path.slice(from.length) : path);
  if (change.kind === 'move') return { kind: 'move', from: moved(change.from), to: moved(change.to) };
  return { ...change, path: moved(change.path) };
}

/** Tears a write at a 512-byte sector or 4 KiB page boundary. Half of the time, the write stays complete. */
function torn(bytes: number, random: Random): number {
  if (random.below(2) === 0) return bytes;
  const unit = random.below(2) === 0 ? 512 : 4096;
  return Math.min(bytes, unit * random.below(Math.ceil(bytes / unit) + 1));
}

function imageOf(names: NameTable, contentOf: (node: FileNode) => Uint8Array): StoreImage {
  const files: Record<string, Uint8Array> = {};
  const directories: string[] = [];
  for (const [path, node] of names.entries()) {
    if (path === '') continue;
    if (node.isDirectory) directories.push(path);
    else files[path] = contentOf(node);
  }
  return { files, directories };
}
