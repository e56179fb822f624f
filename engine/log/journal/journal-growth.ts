import type { Disk } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { fillJournal, type NewJournal } from './journal-file.ts';

const { usualBytes, bytesPerSegment } = journalLimits;

/** The share of a journal in use at which it doubles. That leaves time to finish before checkpoints begin. */
const growthShare = 1 / 4;

/** Doubles the file of a journal in the background, so that a node writes zeros only in proportion to its records. */
export class JournalGrowth {
  /** How much of the file is durable, and may get frames. */
  sizeBytes: number;
  isIdle = true;
  readonly #disk: Disk;
  readonly #name: string;
  readonly #logger: Logger;
  readonly #ended: () => void;
  #maxBytes: number;

  constructor(disk: Disk, { name, sizeBytes, maxBytes }: NewJournal, logger: Logger, ended: () => void) {
    this.sizeBytes = sizeBytes;
    this.#maxBytes = maxBytes;
    this.#disk = disk;
    this.#name = name;
    this.#logger = logger;
    this.#ended = ended;
  }

  /** `segmentCount` is the number of segments that the next checkpoints must sync. */
  run(usedBytes: number, segmentCount: number): void {
    const { sizeBytes } = this;
    const wantedBytes = Math.min(this.#maxBytes, Math.max(usualBytes, segmentCount * bytesPerSegment));
    if (!this.isIdle || sizeBytes >= wantedBytes || usedBytes < growthShare * sizeBytes) return;
    const { health } = this.#disk;
    if (health !== undefined && (health.isFull || !health.tryTake(sizeBytes, sizeBytes))) return;
    this.isIdle = false;
    fillJournal(this.#disk, this.#name, sizeBytes, 2 * sizeBytes, null, (error) => {
      this.isIdle = true;
      if (error === null) this.sizeBytes *= 2;
      else {
        // No frame depends on the new part, so the journal still works without it.
        this.#maxBytes = sizeBytes;
        this.#logger.warn({ err: error, directory: this.#disk.root, sizeBytes }, 'a journal cannot grow');
      }
      this.#ended();
    });
  }
}
