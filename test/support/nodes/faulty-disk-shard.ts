/** The resident task of a shard whose disks fail or stall while a marker file exists next to the log directory. */
import { existsSync, writeFileSync } from 'node:fs';
import { DiskError, type DiskFile, type Done, type FileRegion } from '#engine/base/disk.ts';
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
    const code = faultNow(this.root, 'write');
    if (code === null) super.write(file, positionBytes, buffers, done);
    else queueMicrotask(() => done(new DiskError(code, 'write', file.path), 0));
  }

  pin(file: DiskFile, positionBytes: number, lengthBytes: number, recent: boolean): FileRegion | null {
    return this.inner.pin?.(file, positionBytes, lengthBytes, recent) ?? null;
  }

  override sync(file: DiskFile, done: Done<void>): void {
    const code = faultNow(this.root, 'sync');
    if (code === null) {
      super.sync(file, done);
      return;
    }
    this.fail(`sync of ${file.path} failed: ${code}`);
    queueMicrotask(() => done(new DiskError(code, 'sync', file.path), undefined));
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
