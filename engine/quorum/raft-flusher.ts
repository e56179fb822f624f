import type { Offset } from '../base/brands.ts';
import type { RaftLog } from './raft-log.ts';

interface FlusherOptions {
  readonly log: RaftLog;
  /**
   * False while the quorum state is being written, since an epoch's records must not count as durable before the epoch
   * is.
   */
  mayFlush(): boolean;
  /** All records below `offset` are durable. */
  flushed(offset: Offset): void;
  failed(error: unknown): void;
}

/** Makes the metadata log durable. One flush runs at a time, and later writes share the next one. */
export class RaftFlusher {
  private readonly options: FlusherOptions;
  private isFlushing = false;
  private isInstalling = false;
  private flushedTo: Offset;
  /** The lowest truncation since the current flush began. */
  private truncatedTo = Number.POSITIVE_INFINITY;

  constructor(options: FlusherOptions) {
    this.options = options;
    this.flushedTo = options.log.end().offset;
  }

  truncated(offset: Offset): void {
    this.truncatedTo = Math.min(this.truncatedTo, offset);
    this.flushedTo = Math.min(this.flushedTo, offset);
  }

  /** Until `snapshotInstalled`, Raft does not know that the log has been reset to the end of the snapshot. */
  installingSnapshot(): void {
    this.isInstalling = true;
  }

  snapshotInstalled(): void {
    this.isInstalling = false;
    this.flushedTo = this.options.log.end().offset;
  }

  flush(): void {
    const { log, mayFlush, flushed, failed } = this.options;
    const target = log.end().offset;
    if (this.isFlushing || this.isInstalling || !mayFlush() || target <= this.flushedTo) return;
    this.isFlushing = true;
    this.truncatedTo = Number.POSITIVE_INFINITY;
    log.flush((error) => {
      this.isFlushing = false;
      if (error !== null) return failed(error);
      const offset = Math.min(target, this.truncatedTo);
      if (offset > this.flushedTo) {
        this.flushedTo = offset;
        flushed(offset);
      }
      this.flush();
    });
  }
}
