import { DirectoryHealth } from '#engine/base/directory-health.ts';
import type { Disk, VolumeSpace } from '#engine/base/disk.ts';
import { OperationWatch } from '#engine/base/operation-watch.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { BitRotDisk } from '../../support/worlds/bit-rot-disk.ts';
import { type DiskOperation, type Fault, SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import { type FileNode, parentOf, type SimulatedNode as StoredNode } from '../../support/worlds/simulated-files.ts';
import { SimulatedStore, type StoreStep } from '../../support/worlds/simulated-store.ts';
import type { PageCache } from '../sendfile/page-cache.ts';
import { type BadSector, BadSectorDisk } from './bad-sector-disk.ts';
import type { ProcessLife } from './process-life.ts';
import type { Scheduler } from './scheduler.ts';

export interface DiskProfile {
  readonly operationMs: number;
  readonly syncMs: number;
  /** The maximum extra latency of a replica log operation until `heal`. One in 20 takes up to 20 times as long. */
  readonly replicaMs: number;
  /** If this is set, the disk has sendfile and the operations that native code combines. */
  readonly pageBytes?: number;
}

const volumeBytes = 2 ** 30;

const destructiveKinds: ReadonlySet<string> = new Set(['truncate', 'remove', 'removeDirectory', 'rename']);

type DiskFault = 'disk full' | 'disk error' | 'bit flip' | 'damaged file';

/** A node checks each batch of the metadata log that it reads or receives. */
function isChecked(path: string): boolean {
  return path.startsWith('__cluster_metadata-0/') && path.endsWith('.log');
}

function isReplicaPath(path: string): boolean {
  return /^([^/]+-\d+|millrace-journal-)/.test(path) && !path.startsWith('__cluster_metadata-0');
}

/** A machine's disk, which keeps durable data across process restarts. */
export class MachineDisk {
  isFull = false;
  /** The number of upcoming operations that fail with EIO. */
  errorsDue = 0;
  /** The number of upcoming reads that return a flipped bit. */
  bitFlipsDue = 0;
  slowness = 1;
  /** How much longer the flushes of replicas take. */
  flushMs = 0;
  /** The running process's directory health, if it is monitored. */
  health: DirectoryHealth | undefined;
  /** Called just before and just after each operation that may destroy data. */
  onDestructive: ((operation: DiskOperation) => void) | undefined;
  /** Called after every operation. */
  onOperation: ((operation: DiskOperation) => void) | undefined;
  pageCache: PageCache | undefined;
  readonly #badSectors = new Map<StoredNode | undefined, BadSector[]>();
  #watch = new OperationWatch();
  #capacityBytes = volumeBytes;
  #hung: { readonly includesMetadata: boolean; readonly waiting: (() => void)[] } | null = null;
  #replicaMs: number;
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #profile: DiskProfile;
  readonly #root: string;
  readonly #hit: (what: DiskFault) => void;
  #store = new SimulatedStore({ files: {}, directories: [] });
  #inUse: SimulatedDisk | null = null;

  constructor(
    root: string,
    scheduler: Scheduler,
    random: SeededRandom,
    profile: DiskProfile,
    hit: (what: DiskFault) => void,
  ) {
    this.#root = root;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#profile = profile;
    this.#replicaMs = profile.replicaMs;
    this.#hit = hit;
  }

  /** Opens the disk for a process. Operations that are in flight when the process dies are dropped. */
  open(life: ProcessLife, isMonitored = false): Disk {
    if (isMonitored) this.health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(1)));
    this.#watch = new OperationWatch(this.health?.cellsOf(0));
    this.#inUse = this.#diskOf(life);
    const rotting = new BitRotDisk(this.#inUse, (into, path) => this.#flipBit(into, path));
    return this.#withPin(new BadSectorDisk(rotting, this.#badSectors, (path) => this.#store.get(path)), life);
  }

  /** Opens the disk for a thread of that process. The directory goes offline for all threads at once. */
  openInThread(life: ProcessLife): Disk {
    const ofProcess = this.#inUse!;
    const shared = { isOnline: ofProcess.isOnline.bind(ofProcess), fail: ofProcess.fail.bind(ofProcess) };
    return this.#withPin(Object.assign(this.#diskOf(life), shared), life);
  }

  #withPin(disk: Disk, life: ProcessLife): Disk {
    return this.pageCache?.addPin(disk, life, (path) => this.#fileAt(path)) ?? disk;
  }

  #fileAt(path: string): FileNode | undefined {
    const node = this.#store.get(path);
    return node?.isDirectory === false ? node : undefined;
  }

  #diskOf(life: ProcessLife): SimulatedDisk {
    const watch = this.#watch;
    return new SimulatedDisk({
      health: this.health,
      root: this.#root,
      store: this.#store,
      readsDirectories: this.pageCache !== undefined,
      defer: (operation, run) => {
        const ended = this.health && watch.begin(operation.kind === 'write' ? 'write' : 'other');
        const start = () =>
          this.#scheduler.after(this.#latencyMs(operation), () => {
            ended?.();
            life.enter(() => this.#perform(operation, run, life));
          });
        if (this.#hung !== null && (this.#hung.includesMetadata || isReplicaPath(operation.path)))
          this.#hung.waiting.push(start);
        else start();
      },
      fault: (operation) => this.#faultOf(operation),
    });
  }

  #perform(operation: DiskOperation, run: () => void, life: ProcessLife): void {
    const observe = destructiveKinds.has(operation.kind) ? this.onDestructive : undefined;
    observe?.(operation);
    run();
    const truncated = operation.kind === 'truncate' ? this.#fileAt(operation.path) : undefined;
    if (truncated !== undefined) this.pageCache?.truncated(truncated, life);
    observe?.(operation);
    this.onOperation?.(operation);
  }

  /** Opens the disk for setup before the simulation starts. Operations are immediate and durable. */
  openAtOnce(): Disk {
    return new SimulatedDisk({ root: this.#root, store: this.#store });
  }

  /** Whether a power failure could lose records of the metadata log. */
  get isLogDirty(): boolean {
    const pending = this.#inUse?.pendingChanges() ?? [];
    return pending.some(({ kind, path }) => kind === 'data' && isChecked(path));
  }

  /** Returns the current contents of all files, or of those in one directory. */
  contents(directory?: string): Readonly<Record<string, Uint8Array>> {
    if (directory === undefined) return this.#store.image().files;
    if (this.#store.get(directory) === undefined) return {};
    const paths = this.#store.children(directory).map((name) => `${directory}/${name}`);
    return Object.fromEntries(paths.map((path) => [path, this.#store.file('read', path).content.copy()]));
  }

  /** The names in the log directory itself. */
  get names(): string[] {
    return this.#store.children('');
  }

  /** Returns the files that are certain to survive a power failure. */
  durableContents(): Readonly<Record<string, Uint8Array>> {
    return this.#store.crashed({ survives: () => false }).files;
  }

  /** The kernel writes its page cache to the disk, which no process notices. */
  writeBack(): void {
    const { files, directories } = this.#store.image();
    for (const path of ['', ...directories]) this.#store.apply({ kind: 'syncDirectory', path });
    for (const path of Object.keys(files)) this.#store.apply({ kind: 'sync', path });
  }

  addBadSector(path: string, sector: BadSector): void {
    const file = this.#store.file('read', path);
    this.#badSectors.set(file, [...(this.#badSectors.get(file) ?? []), sector]);
  }

  /** Simulates another program modifying a file, whether or not the broker is running. */
  damage(step: StoreStep): void {
    this.#store.damage(step);
    this.#hit('damaged file');
  }

  /** Another program has durably replaced the whole directory, while no process uses it. */
  replaceAll(files: Readonly<Record<string, Uint8Array>>): void {
    const parents = Object.keys(files).flatMap((path) => [parentOf(path), parentOf(parentOf(path))]);
    this.#store = new SimulatedStore({ files, directories: [...new Set(parents)].filter(Boolean).sort() });
    this.#inUse = null;
  }

  /** Randomly drops or tears unflushed changes. @returns the number of changes that were lost or in doubt. */
  losePower(): number {
    const pending = this.#inUse?.pendingChanges().length ?? this.#store.pendingChanges().length;
    const crashed =
      this.#inUse === null
        ? this.#store.crashed({ random: this.#random })
        : this.#inUse.crashImage({ random: this.#random });
    const before = this.#store;
    this.#store = new SimulatedStore(crashed);
    for (const path of Object.keys(crashed.files)) {
      const sectors = this.#badSectors.get(before.get(path));
      if (sectors !== undefined) this.#badSectors.set(this.#store.get(path), sectors);
    }
    this.#inUse = null;
    return pending;
  }

  get space(): VolumeSpace {
    return { totalBytes: volumeBytes, usableBytes: this.#capacityBytes - this.#store.usedBytes() };
  }

  /** Simulates another program using all but `usableBytes` of the space, until `relieve`. */
  fillUp(usableBytes: number): void {
    this.#capacityBytes = this.#store.usedBytes() + usableBytes;
  }

  /** No operation completes until `relieve`. The metadata log may be on another disk. */
  hang(includesMetadata: boolean): void {
    this.#hung ??= { includesMetadata, waiting: [] };
  }

  relieve(): void {
    this.#capacityBytes = volumeBytes;
    for (const start of this.#hung?.waiting ?? []) start();
    this.#hung = null;
  }

  heal(): void {
    this.relieve();
    this.isFull = false;
    this.errorsDue = 0;
    this.bitFlipsDue = 0;
    this.slowness = 1;
    this.flushMs = 0;
    this.#replicaMs = 0;
  }

  /** Whether an injected fault is still pending or in effect. */
  get isFaulty(): boolean {
    return this.isFull || this.errorsDue > 0 || this.bitFlipsDue > 0;
  }

  #latencyMs({ kind, path }: DiskOperation): number {
    const { operationMs, syncMs } = this.#profile;
    const durable = kind === 'sync' || kind === 'replaceFile' || kind === 'rename' || kind === 'makeDirectory';
    const typicalMs = (durable ? syncMs : operationMs) * this.slowness;
    const ms = typicalMs * (0.2 + this.#random.below(1000) / 500);
    const isFlush = kind === 'sync' || path.startsWith('millrace-journal-');
    if (this.flushMs > 0 && isFlush && isReplicaPath(path)) return ms + this.flushMs;
    if (this.#replicaMs === 0 || !isReplicaPath(path)) return ms;
    return ms + (this.#random.below(1000) / 1000) * this.#replicaMs * (this.#random.oneIn(20) ? 20 : 1);
  }

  #faultOf({ kind, bytes }: DiskOperation): Fault | null {
    // This does not count as an injected fault, so the run fails if the node ends.
    if (this.#capacityBytes < volumeBytes && kind === 'write' && bytes > this.space.usableBytes)
      return { code: 'ENOSPC' };
    if (this.isFull && (kind === 'write' || kind === 'replaceFile')) {
      this.#hit('disk full');
      return { code: 'ENOSPC', writtenBytes: this.#random.below(Math.max(1, bytes)) };
    }
    if (this.errorsDue > 0 && (kind === 'write' || kind === 'sync' || kind === 'read')) {
      this.errorsDue--;
      this.#hit('disk error');
      return { code: 'EIO', writtenBytes: this.#random.below(Math.max(1, bytes)) };
    }
    return null;
  }

  #flipBit(into: Uint8Array, path: string): void {
    if (this.bitFlipsDue === 0 || into.length === 0 || !isChecked(path)) return;
    this.bitFlipsDue--;
    this.#hit('bit flip');
    const at = this.#random.below(into.length);
    into[at] = into[at]! ^ (1 << this.#random.below(8));
  }
}
