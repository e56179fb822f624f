/** Lists and removes the stray logs of a broker. Their directories are the only record of them. */

import type { Clock } from '../base/clock.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { Semaphore } from '../base/semaphore.ts';
import { entriesOf, nullIfMissing, sizeOf } from '../log/files/disk-promises.ts';
import { deleteStrayLog } from '../log/scrub/redundant-strays.ts';
import {
  type DescribedStrayLog,
  isStrayLogName,
  maxStrayLogs,
  type StrayLogName,
  type StrayLogQuery,
  type StrayLogRemoval,
  type StrayLogReport,
} from '../protocol/stray-report.ts';

/** The most logs in a response that may come from an earlier listing. */
const maxSummarized = 100;
/**
 * A listing is used for this long per entry of the log directory, which is ten minutes for 200,000 logs. The time that
 * listings take therefore does not grow with the number of partitions.
 */
const keptMsPerEntry = 3;

export interface StrayInventoryOptions {
  readonly disks: readonly Disk[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** See `ShardEnvironment.directoryChangedMs`. */
  readonly changedMs: ((path: string) => Promise<number | 'link' | null>) | undefined;
  /** Why a replica still needs the stray log; null if none does. */
  neededBecause(disk: Disk, name: string): Promise<string | null>;
}

interface Listing {
  readonly count: number;
  readonly names: readonly string[];
  readonly untilMs: number;
  /** The directory's `strayCount` before it was listed. */
  readonly strayCount: number | undefined;
  /** The logs that no replica needed. Nothing writes to such a log, so it is measured only once. */
  readonly settled: Map<string, Measured>;
}

interface Measured {
  readonly sizeBytes: number;
  readonly sinceMs: number | null;
  readonly keptBecause: string | null;
}

export class StrayInventory {
  private readonly options: StrayInventoryOptions;
  private readonly listings = new Map<Disk, Listing>();
  /** One listing at a time bounds the memory. Removals have their own turns, because they can take long. */
  private readonly reads = new Semaphore(() => 1);
  private readonly removals = new Semaphore(() => 1);

  constructor(options: StrayInventoryOptions) {
    this.options = options;
  }

  describe({ page }: StrayLogQuery): Promise<StrayLogReport> {
    return this.reads.run(async () => {
      const unreadDirectories: string[] = [];
      const logs: DescribedStrayLog[] = [];
      let count = 0;
      for (const disk of this.options.disks) {
        try {
          const listing = await (page === undefined
            ? this.recentListing(disk)
            : this.list(disk, page.after, maxStrayLogs));
          const found = await this.describeAll(disk, listing);
          count += listing.count - (listing.names.length - found.length);
          logs.push(...found);
        } catch (error) {
          if (!(error instanceof DiskError)) throw error;
          unreadDirectories.push(disk.root);
        }
      }
      logs.sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)));
      return { count, logs: logs.slice(0, page === undefined ? maxSummarized : maxStrayLogs), unreadDirectories };
    });
  }

  async remove(strays: readonly StrayLogName[]): Promise<StrayLogRemoval[]> {
    const removals: StrayLogRemoval[] = [];
    for (const { directory, name } of strays) {
      const result = await this.removals
        .run(() => this.removeOne(directory, name))
        .catch((error: unknown) => {
          if (!(error instanceof DiskError)) throw error;
          return kept(`its log directory has failed with ${error.code}`);
        });
      removals.push({ directory, name, ...result });
    }
    return removals;
  }

  private async removeOne(directory: string, name: string): Promise<Omit<StrayLogRemoval, keyof StrayLogName>> {
    const disk = this.options.disks.find(({ root }) => root === directory);
    if (disk === undefined) return kept('this broker has no such log directory');
    if (!isStrayLogName(name)) return kept('this is not the name of a stray log');
    const found = await this.measure(disk, name);
    if (found === null) return { outcome: 'absent', keptBecause: null };
    if (found.keptBecause !== null) return kept(found.keptBecause);
    await deleteStrayLog(disk, name).finally(() => this.listings.delete(disk));
    this.options.logger.warn(
      { directory, stray: name, sizeBytes: found.sizeBytes },
      'an operator has removed a stray log',
    );
    return { outcome: 'removed', keptBecause: null };
  }

  private async recentListing(disk: Disk): Promise<Listing> {
    const known = this.listings.get(disk);
    const isCurrent = known?.strayCount === disk.health?.strayCount && disk.isOnline();
    if (known !== undefined && isCurrent && this.options.clock.monotonicMs() < known.untilMs) return known;
    const listing = await this.list(disk, '', maxSummarized);
    this.listings.set(disk, listing);
    return listing;
  }

  private async list(disk: Disk, after: string, maxCount: number): Promise<Listing> {
    const strayCount = disk.health?.strayCount;
    const entries = await entriesOf(disk, '');
    const strays = entries.filter(({ name, isDirectory }) => isDirectory && name > after && isStrayLogName(name));
    const names = strays.map(({ name }) => name).sort();
    const untilMs = this.options.clock.monotonicMs() + keptMsPerEntry * entries.length;
    return { count: names.length, names: names.slice(0, maxCount), untilMs, strayCount, settled: new Map() };
  }

  /** Leaves out the logs that are gone since the listing. */
  private async describeAll(disk: Disk, { names, settled }: Listing): Promise<DescribedStrayLog[]> {
    const logs: DescribedStrayLog[] = [];
    for (const name of names) {
      const known = settled.get(name);
      const isThere = known !== undefined && (await nullIfMissing(entriesOf(disk, name))) !== null;
      const found = isThere ? known : await this.measure(disk, name);
      if (found === null) continue;
      const { sizeBytes, sinceMs, keptBecause } = found;
      if (keptBecause === null) settled.set(name, found);
      const ageMs = sinceMs === null ? null : Math.max(0, this.options.clock.wallMs() - sinceMs);
      logs.push({ directory: disk.root, name, sizeBytes, ageMs, keptBecause });
    }
    return logs;
  }

  /** Null: there is no such directory. */
  private async measure(disk: Disk, name: string): Promise<Measured | null> {
    const files = await nullIfMissing(entriesOf(disk, name));
    if (files === null) return null;
    let sizeBytes = 0;
    for (const file of files) sizeBytes += Math.max(0, await sizeOf(disk, `${name}/${file.name}`));
    const changedMs = (await this.options.changedMs?.(`${disk.root}/${name}`)) ?? null;
    // A removal would follow the link, and delete files outside the log directory.
    if (changedMs === 'link') return { sizeBytes, sinceMs: null, keptBecause: 'it is a symbolic link' };
    return { sizeBytes, sinceMs: changedMs, keptBecause: await this.options.neededBecause(disk, name) };
  }
}

function kept(keptBecause: string) {
  return { outcome: 'kept', keptBecause } as const;
}
