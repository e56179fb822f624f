import { countdown } from '../../base/countdown.ts';
import type { Disk } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { Journal, type JournalEnvironment } from '../../log/journal/journal.ts';
import type { NewJournal } from '../../log/journal/journal-file.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import type { Service } from '../../threads/link.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { ShardEnvironment } from '../shard-start.ts';

/** A shard asks the coordinator for a journal in the log directory with this index. */
export const journalService: Service<number, NewJournal | null> = { name: 'journal' };

type Environment = Pick<ShardEnvironment, 'clock' | 'checksum' | 'logger' | 'directories' | 'createJournal'>;

/** A shard's journal in each log directory, which is created for the first append that could use it. */
export class ShardJournals {
  /** How many journals were lost in the crash before this node's start. */
  lossCount = 0;
  private readonly environment: Environment;
  private readonly isEnabled: boolean;
  private readonly shared: JournalEnvironment;
  private readonly journals = new Map<string, Journal>();
  /** When a directory's journal may be requested again, by its root. */
  private readonly nextRequestMs = new Map<string, number>();
  private isClosed = false;

  constructor(environment: Environment, config: ShardConfig, metrics: Metrics) {
    const { clock, checksum, logger } = environment;
    this.environment = environment;
    this.isEnabled = config.number('millrace.journal.bytes') > 0;
    this.shared = {
      clock,
      checksum,
      logger,
      defer: (run) => void Promise.resolve().then(run),
      written: (bytes, ms) => metrics.countJournalWrite(bytes, ms),
      checkpointed: () => metrics.add('journalCheckpoints', 1),
      overflowed: () => metrics.add('journalOverflows', 1),
    };
  }

  /** Null until the directory has one. */
  journalOf(root: string): Journal | null {
    if (this.isEnabled && !this.journals.has(root)) this.request(root);
    return this.journals.get(root) ?? null;
  }

  gauges() {
    let [journalBytes, journalUsedBytes] = [0, 0];
    for (const { sizeBytes, usedBytes } of this.journals.values()) {
      journalBytes += sizeBytes;
      journalUsedBytes += usedBytes;
    }
    return { journalBytes, journalUsedBytes, journalLosses: this.lossCount };
  }

  /** The coordinator removes the files afterwards. */
  close(done: () => void): void {
    this.isClosed = true;
    const closed = countdown(this.journals.size + 1, done);
    for (const [directory, journal] of this.journals) {
      journal.close((error) => {
        if (error !== null) this.environment.logger.warn({ err: error, directory }, 'a journal could not be closed');
        closed();
      });
    }
    closed();
  }

  private request(root: string): void {
    const { clock, directories, createJournal } = this.environment;
    if (createJournal === undefined || this.isClosed) return;
    if (clock.monotonicMs() < (this.nextRequestMs.get(root) ?? Number.NEGATIVE_INFINITY)) return;
    const index = directories.findIndex(({ disk }) => disk.root === root);
    this.nextRequestMs.set(root, Number.POSITIVE_INFINITY);
    createJournal(index, (created) => {
      if (created === null) this.nextRequestMs.set(root, clock.monotonicMs() + journalLimits.retryMs);
      else if (!this.isClosed) this.journals.set(root, this.journalOn(directories[index].disk, created));
    });
  }

  private journalOn(disk: Disk, created: NewJournal): Journal {
    const written = (bytes: number, ms: number): void => {
      this.shared.written(bytes, ms);
      disk.health?.noteFlush(ms);
    };
    return new Journal(disk, created, { ...this.shared, written });
  }
}
