/** The resident task of a shard whose disks fail or stall while a marker file exists next to the log directory. */
import { existsSync, writeFileSync } from 'node:fs';
import type { ByteRanges } from '#engine/base/byte-ranges.ts';
import { DiskError, type DiskFile, type Done, type FileRegion, type SynchronousFile } from '#engine/base/disk.ts';
import { systemClock } from '#engine/io/clock.ts';
import type { ShardTask } from '#engine/shard/shard-task.ts';
import { runShardWith } from '#workers/shard.ts';
import { type ForwardedOperation, ForwardingDisk } from '../worlds/forwarding-disk.ts';
import { faultFile, faultNow, stalledWriteFile } from './fault-files.ts';

const pollMs = 10;

export default function runFaultyShard(task: ShardTask): Promise<void> {
  return runShardWith(task, { disk: (disk) => new FaultyDisk(disk) });
}

class FaultyDisk extends ForwardingDisk {
  /** The operations that wait for the end of a stall, in order. */
  readonly #held: (() => void)[] = [];

  override write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    if (!this.#fails('write', file.path, done)) super.write(file, positionBytes, buffers, done);
  }

  override append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    if (!this.#fails('write', file.path, done)) super.append(file, positionBytes, ranges, done);
  }

  pin(file: DiskFile, positionBytes: number, lengthBytes: number, recent: boolean): FileRegion | null {
    return this.inner.pin?.(file, positionBytes, lengthBytes, recent) ?? null;
  }

  override sync(file: DiskFile, done: Done<void>): void {
    if (this.#fails('sync', file.path, done)) this.fail(`sync of ${file.path} failed`);
    else super.sync(file, done);
  }

  override syncFile(path: string, done: Done<void>): void {
    if (this.#fails('sync', path, done)) this.fail(`sync of ${path} failed`);
    else super.syncFile(path, done);
  }

  override openSynchronous(path: string): SynchronousFile {
    const file = super.openSynchronous(path);
    const write: SynchronousFile['write'] = (positionBytes, bytes, done) => {
      if (!this.#fails('write', path, done) && !this.#fails('sync', path, done)) file.write(positionBytes, bytes, done);
    };
    return { ...file, write };
  }

  /** Fails the operation if its fault is set, and returns whether it did. */
  #fails(kind: 'write' | 'sync', path: string, done: Done<never>): boolean {
    const code = faultNow(this.root, kind);
    if (code !== null) queueMicrotask(() => done(new DiskError(code, kind, path), 0 as never));
    return code !== null;
  }

  protected override forward(operation: ForwardedOperation, run: () => void): void {
    if (this.#held.length === 0 && !existsSync(faultFile(this.root, 'stalls'))) {
      run();
      return;
    }
    if (operation.kind === 'write' && operation.path.endsWith('.log')) writeFileSync(stalledWriteFile(this.root), '');
    if (this.#held.push(run) === 1) this.#releaseAfterStall();
  }

  #releaseAfterStall(): void {
    systemClock.schedule(pollMs, () => {
      if (existsSync(faultFile(this.root, 'stalls'))) this.#releaseAfterStall();
      else for (const run of this.#held.splice(0)) run();
    });
  }
}
