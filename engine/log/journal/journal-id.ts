import { journalLimits } from '../../base/io-limits.ts';
import type { Random } from '../../base/random.ts';
import { eachConcurrently, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import { StateFile } from '../files/state-file.ts';
import type { ManifestFile } from '../manifest/manifest-file.ts';
import type { Segment } from '../segments/segment.ts';

/**
 * - absent: the manifest has no ID, so no journal is replayed into the log.
 * - stale: journals may have entries with the manifest's ID, but new entries must not get it.
 * - a number: the ID for new entries, which is durable in the manifest.
 */
type IdState = 'absent' | 'stale' | number;

const newId = (random: Random): number => random.below(2 ** 26) * 2 ** 26 + random.below(2 ** 26);

/** The number that a journal's entries must have to be replayed into a log (docs/decisions/0068). */
export class JournalId extends StateFile<IdState> {
  readonly #manifest: Readonly<ManifestFile>;

  constructor(files: Readonly<PartitionFiles>, manifest: Readonly<ManifestFile>) {
    super(files, 'absent');
    this.#manifest = manifest;
  }

  /** Creates the directory of a durable log, whose first append can then use a journal. */
  makeDirectory(random: Random, done: Finished): void {
    const id = newId(random);
    this.#manifest.makeDurableDirectory(id, this.#becoming(id, done));
  }

  /** The log may no longer have what its entries say, so a replay of those could overwrite its next records. */
  doubt(): void {
    this.current = this.#manifest.journalId === undefined ? 'absent' : 'stale';
  }

  /** The log still has the bytes of every entry with its ID, so it goes on with that one, and writes nothing. */
  resume(): void {
    this.current = this.#manifest.journalId ?? 'absent';
  }

  /** Lets the log use journals, and revokes its earlier entries. Runs with `flushes` held. */
  renew(segments: readonly Segment[], random: Random, done: Finished): void {
    this.#replace(segments, newId(random), done);
  }

  /**
   * Syncs what journals have of the log, and keeps them from being replayed into it. It must precede every change to a
   * segment other than an append or retention, or a replay would write the old bytes over the new ones. Runs with
   * `flushes` held.
   */
  revoke(segments: readonly Segment[], done: Finished): void {
    if (this.current === 'absent') done(null);
    else this.#replace(segments, undefined, done);
  }

  #replace(segments: readonly Segment[], id: number | undefined, done: Finished): void {
    const { files } = this;
    const dirty = segments.filter(({ isFlushed, sizeBytes }) => !isFlushed && sizeBytes > 0);
    // A file that has vanished is found by the next flush.
    const sync = ({ file }: Segment, synced: Finished) =>
      files.disk.sync(file, (error) => synced(error?.code === 'ENOENT' ? null : error));
    // The names of new segments must be durable before the entries that would create them are revoked.
    const syncs = [
      (next: Finished) => eachConcurrently(dirty, journalLimits.syncsAtOnce, sync, next),
      (next: Finished) => files.sync(next),
    ];
    const store = (next: Finished) => this.#manifest.storeJournalId(id, next);
    inOrder(this.current === 'absent' ? [store] : [...syncs, store], this.#becoming(id ?? 'absent', done));
  }

  /** Until the manifest is written, and after a failure, the file may have either ID. */
  #becoming(state: IdState, done: Finished): Finished {
    this.current = 'stale';
    return (error) => {
      if (error === null) this.current = state;
      done(error);
    };
  }
}
