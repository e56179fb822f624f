/** Creates, replays and removes the journals of a log directory. The shards only write to them (docs/decisions/0068). */
import type { Clock } from '../base/clock.ts';
import type { Checksum } from '../base/codec.ts';
import { type DirectoryEntry, type Disk, DiskError } from '../base/disk.ts';
import { journalLimits } from '../base/io-limits.ts';
import type { Logger } from '../base/logger.ts';
import { completed, promised } from '../base/promised.ts';
import type { Random } from '../base/random.ts';
import { createJournal, isJournalName, type NewJournal, readJournal } from '../log/journal/journal-file.ts';
import { doubtJournaledLogs, syncJournaledLogs } from '../log/journal/lost-journal.ts';
import { JournalReplay, UnsyncedSegments } from '../log/journal/replay.ts';
import { KraftStorageError, listJournals, readMetaProperties } from '../quorum/kraft-storage.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';

export interface DirectoryJournalsOptions {
  readonly directory: NodeDirectory;
  readonly clock: Clock;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** millrace.journal.bytes */
  readonly journalBytes: number;
  /** The most that a new journal has before it grows. By default, what one write can fill. */
  readonly firstBytes?: number | undefined;
  /** How many journals the directory can have, one for each shard. */
  readonly maxJournalCount: number;
  /** The directory's part of the free space of its volume; undefined if it is unknown. */
  usableBytes(): Promise<number | undefined>;
  /** meta.properties was replaced. */
  rewritten(): Promise<void>;
}

/** A journal whose entries are all in their segments, but which meta.properties may still list. */
const retiredSuffix = '.deleted';
/** A journal that could not be replayed completely, and is left to the operator. */
const straySuffix = '.stray';

const lossMessage =
  'a journal is unusable, so logs may have lost acknowledged records; those with other replicas do not lead before they have compared themselves with them';

/** A disk error takes the directory offline, and the next start goes on from there. */
export class DirectoryJournals {
  /** How many journals may have had acknowledged records that the last start did not find. */
  lossCount = 0;
  readonly #options: DirectoryJournalsOptions;
  readonly #disk: Disk;
  /** The journal of each running shard that has one. */
  readonly #byShard = new Map<number, NewJournal>();
  #listed: readonly string[] = [];
  #queue: Promise<unknown> = Promise.resolve();
  #isClosing = false;

  constructor(options: DirectoryJournalsOptions) {
    this.#options = options;
    this.#disk = options.directory.disk;
  }

  /** Replays and removes what the last process has left. No log may be open yet. */
  async recover(): Promise<void> {
    await this.#exclusively(async () => {
      const entries = await promised<readonly DirectoryEntry[]>((done) => this.#disk.list('.', done));
      const names = new Set(entries.map(({ name }) => name).filter((name) => isJournalName(name.split('.')[0])));
      this.#listed = (await readMetaProperties(this.#disk))?.journals ?? [];
      const retired = [...names].filter((name) => name.endsWith(retiredSuffix));
      const live = this.#listed.filter((name) => !names.has(name + retiredSuffix));
      const unlisted = [...names].filter((name) => isJournalName(name) && !live.includes(name));
      if (live.length + unlisted.length + retired.length === 0) return;
      const { directory, clock, logger, checksum } = this.#options;
      const startedMs = clock.monotonicMs();
      const replay = new JournalReplay(this.#disk, checksum, !directory.isClean && directory.previousBrokerEpoch >= 0);
      const problems = await this.#replay(replay, live, unlisted);
      if (problems.size > 0) await this.#setAside(problems, names);
      const usable = [...live, ...unlisted].filter((name) => !problems.has(name));
      await this.#remove(usable, [], retired);
      const ms = Math.round(clock.monotonicMs() - startedMs);
      const fields = { directory: directory.path, journals: live.length, bytes: replay.replayedBytes, ms };
      logger.info(fields, 'journals were replayed');
    });
  }

  /** Resolves with null if the directory can have none at present. */
  async create(shard: number): Promise<NewJournal | null> {
    const { directory, random, checksum, logger, journalBytes } = this.#options;
    const { firstBytes: sizeBytes = journalLimits.preallocationBytes } = this.#options;
    const created = await this.#exclusively(async () => {
      const maxBytes = Math.min(journalBytes, await this.#nextShareBytes());
      if (this.#isClosing || maxBytes < journalLimits.minBytes || this.#disk.health?.isFull === true) return null;
      const journal = await createJournal(this.#disk, { sizeBytes, maxBytes }, random, checksum).catch(
        (error: unknown) => {
          if (!(error instanceof DiskError)) throw error;
          logger.warn(
            { err: error, directory: directory.path },
            'a journal cannot be created; each partition is fsynced',
          );
          return null;
        },
      );
      if (journal === null) return null;
      await completed((done) => this.#disk.syncDirectory('.', done));
      await this.#list([...this.#listed, journal.name]);
      this.#byShard.set(shard, journal);
      const { name, ...sizes } = journal;
      logger.info({ directory: directory.path, shard, journal: name, ...sizes }, 'a journal was created');
      return journal;
    });
    return created ?? null;
  }

  /** The shard's thread has ended. Its successor gets a new journal. */
  async shardDied(shard: number): Promise<void> {
    await this.#exclusively(async () => {
      const name = this.#byShard.get(shard)?.name;
      this.#byShard.delete(shard);
      if (name !== undefined) await this.#retire([name], false);
    });
  }

  /** No shard writes any more. `areLogsFlushed` means that every log was closed properly. */
  async close(areLogsFlushed: boolean): Promise<void> {
    this.#isClosing = true;
    await this.#exclusively(async () => {
      if (this.#listed.length > 0) await this.#retire(this.#listed, areLogsFlushed);
    });
  }

  /**
   * Most nodes never start all their shards. The first journal therefore gets half of the space, the second a third of
   * the rest, and so on, but none gets less than the later ones.
   */
  async #nextShareBytes(): Promise<number> {
    const { usableBytes, maxJournalCount } = this.#options;
    let leftBytes = ((await usableBytes()) ?? 0) * journalLimits.freeSpaceShare;
    for (const { maxBytes } of this.#byShard.values()) leftBytes -= maxBytes;
    const { size: count } = this.#byShard;
    return leftBytes / Math.max(1, Math.min(count + 2, maxJournalCount - count));
  }

  /** Returns why each journal may hold, or may have held, records that are not in their segments. */
  async #replay(replay: JournalReplay, live: readonly string[], unlisted: readonly string[]) {
    const { checksum } = this.#options;
    const problems = new Map<string, string>();
    for (const name of live) {
      const { entries, damage } = await readJournal(this.#disk, name, checksum);
      const doubtfulCount = replay.doubtfulLogs.size;
      await replay.apply(entries);
      if (damage !== null) problems.set(name, damage);
      else if (replay.doubtfulLogs.size > doubtfulCount) problems.set(name, "a log's journal ID is lost");
    }
    await replay.finish();
    // Another broker may have changed the logs since, without revoking these entries.
    for (const name of unlisted) {
      const { entries } = await readJournal(this.#disk, name, checksum);
      if (entries.length > 0) problems.set(name, 'meta.properties does not list it');
    }
    return problems;
  }

  /** After a clean shutdown or the death of a process, the segments have everything that a journal had. */
  async #setAside(problems: ReadonlyMap<string, string>, present: ReadonlySet<string>): Promise<void> {
    const { directory, logger } = this.#options;
    const isLoss = !directory.isClean && directory.previousBrokerEpoch < 0;
    const logs = isLoss ? await doubtJournaledLogs(this.#disk, this.#options.checksum) : 0;
    if (isLoss) this.lossCount += problems.size;
    else if (!directory.isClean) await syncJournaledLogs(this.#disk, this.#options.checksum);
    for (const [journal, problem] of problems) {
      const stray = present.has(journal) && { stray: journal + straySuffix };
      if (stray) await this.#rename(journal, straySuffix);
      const fields = { directory: directory.path, journal, problem, ...stray };
      if (isLoss) logger.error({ ...fields, logs }, lossMessage);
      else logger.warn(fields, 'a journal is unusable, but its records are in their segments');
    }
  }

  async #retire(names: readonly string[], areLogsFlushed: boolean): Promise<void> {
    const present: string[] = [];
    for (const name of names) {
      if ((await promised<number>((done) => this.#disk.size(name, done))) >= 0) present.push(name);
      if (areLogsFlushed) continue;
      const { entries, damage } = await readJournal(this.#disk, name, this.#options.checksum);
      await new UnsyncedSegments().add(entries).sync(this.#disk);
      // The segments of its lost entries are unknown. The next start reports it, unless all logs are flushed by then.
      if (damage !== null) return;
    }
    await this.#remove(
      present,
      this.#listed.filter((name) => !names.includes(name)),
    );
  }

  /** The renames come first, so that a crash leaves neither a listed journal missing nor an unlisted one present. */
  async #remove(names: readonly string[], remaining: readonly string[], retired: readonly string[] = []) {
    for (const name of names) await this.#rename(name, retiredSuffix);
    const paths = [...names.map((name) => name + retiredSuffix), ...retired];
    // A full volume needs their space for meta.properties.
    for (const path of paths) {
      const file = this.#disk.file(path);
      await completed((done) => this.#disk.truncate(file, 0, done));
      await completed((done) => this.#disk.close(file, done));
    }
    await this.#list(remaining);
    for (const path of paths) await completed((done) => this.#disk.remove(path, done));
  }

  #rename(name: string, suffix: string): Promise<void> {
    return completed((done) => this.#disk.rename(name, name + suffix, done));
  }

  async #list(names: readonly string[]): Promise<void> {
    await listJournals(this.#disk, names, this.#options.clock);
    this.#listed = names;
    await this.#options.rewritten();
  }

  /** Resolves with undefined if the directory is or goes offline. */
  #exclusively<T>(task: () => Promise<T>): Promise<T | undefined> {
    const result = this.#queue.then(async () => {
      try {
        return this.#disk.isOnline() ? await task() : undefined;
      } catch (error) {
        if (error instanceof KraftStorageError) this.#disk.fail(error.message);
        else failDirectory(this.#disk, error);
        return undefined;
      }
    });
    this.#queue = result;
    return result;
  }
}
