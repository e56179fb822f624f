/**
 * Makes prune mutually exclusive with backups and new pins. Each command writes its lock before checking for
 * conflicting ones, so if two start together, at least one sees the other. Backups do not exclude each other.
 */

import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs } from '#engine/base/backoff.ts';
import { listAll, type ObjectStore } from '#engine/base/object-store.ts';
import { CommandError } from '../common/command-error.ts';
import { type BackupDestination, folders } from './format/destination.ts';
import { encodeDocument } from './format/documents.ts';
import type { Pin } from './format/manifest.ts';

export type LockKind = 'use' | 'prune';

export interface LockTimes {
  /** A lock that has not been renewed for this long is considered abandoned. */
  readonly staleMs: number;
  /** How long to wait for a conflicting lock. */
  readonly waitMs: number;
}

const defaultLockTimes: LockTimes = { staleMs: 300_000, waitMs: 600_000 };

export class Lock implements AsyncDisposable {
  private readonly objects: ObjectStore;
  private readonly key: string;
  private readonly staleMs: number;
  private timer: NodeJS.Timeout | undefined;
  /** Wall-clock time, which advances while the machine is suspended. */
  private writtenAtMs = Date.now();
  private isLost = false;
  private renewal: Promise<void> = Promise.resolve();
  private failure = 'the command stalled';

  private constructor(objects: ObjectStore, kind: LockKind, staleMs: number) {
    this.objects = objects;
    this.key = `${folders.locks}${kind}-${randomBytes(8).toString('hex')}`;
    this.staleMs = staleMs;
  }

  /** Throws CommandError if a conflicting lock is held for `waitMs`. `onWait` is called once with its holder. */
  static async take(
    objects: ObjectStore,
    kind: LockKind,
    { staleMs, waitMs }: LockTimes = defaultLockTimes,
    { signal, onWait }: { readonly signal?: AbortSignal; readonly onWait?: (text: string) => void } = {},
  ): Promise<Lock> {
    const untilMs = performance.now() + waitMs;
    for (let round = 0; ; round++) {
      const lock = new Lock(objects, kind, staleMs);
      await lock.write();
      const rival = await lock.findConflictingLock(kind);
      if (rival === null) {
        lock.timer = setInterval(() => lock.renew(), staleMs / 10).unref();
        return lock;
      }
      await objects.delete(lock.key);
      const other = kind === 'prune' ? 'A backup, restore or verify' : 'A prune';
      const text =
        `${other} is in progress (${objects.address}${rival}); if it has crashed, its lock expires after ` +
        `${staleMs / 1000} s`;
      if (performance.now() >= untilMs) throw new CommandError(text);
      if (round === 0) onWait?.(text);
      await sleep(randomInt(50, backoffDelayMs(100, 5000, round)), undefined, { signal });
    }
  }

  /** Throws CommandError if other commands may already consider this lock stale. */
  check(): void {
    this.isLost ||= Date.now() - this.writtenAtMs > this.staleMs / 2;
    if (this.isLost) throw new CommandError(`The lock in ${this.objects.address} was not renewed: ${this.failure}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.timer);
    await this.renewal;
    // A leftover lock goes stale, and this error must not mask the command's result.
    await this.objects.delete(this.key).catch((error: Error) => process.emitWarning(error.message));
  }

  private renew(): void {
    this.renewal = this.renewal
      .then(() => this.write())
      .catch((error: Error) => {
        this.failure = error.message;
      });
  }

  private async write(): Promise<void> {
    const beganMs = Date.now();
    await this.objects.put(this.key, Buffer.from(`${new Date(beganMs).toISOString()} process ${process.pid}\n`));
    this.isLost ||= Date.now() - this.writtenAtMs > this.staleMs / 2;
    this.writtenAtMs = beganMs;
  }

  /** The key of a live conflicting lock. Ages use the store's clock. A prune removes stale locks. */
  private async findConflictingLock(kind: LockKind): Promise<string | null> {
    const all = await Array.fromAsync(listAll(this.objects, folders.locks));
    const own = all.find(({ key }) => key === this.key);
    if (own === undefined) throw new CommandError(`${this.objects.address} does not list what was just written to it`);
    for (const { key, modifiedMs } of all) {
      if (!/^locks\/(use|prune)-[0-9a-f]{16}$/.test(key)) continue;
      if (own.modifiedMs - modifiedMs <= this.staleMs) {
        if (!key.startsWith(folders.locks + kind)) return key;
      } else if (kind === 'prune') await this.objects.delete(key);
    }
    return null;
  }
}

/** Protects a backup from prune, and returns the pin's name. Throws DamagedBackup if the backup no longer exists. */
export async function pinBackup(place: BackupDestination, pin: Pin, times = defaultLockTimes): Promise<string> {
  await using lock = await Lock.take(place.objects, 'use', times);
  await place.manifest(pin.backupId);
  const name = `${pin.backupId}-${randomBytes(4).toString('hex')}`;
  await place.objects.put(folders.pins + name, encodeDocument(pin));
  lock.check();
  return name;
}
