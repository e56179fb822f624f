import type { Flusher } from '../append/flusher.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { delayFileName } from '../files/file-names.ts';
import type { LogState } from '../state/log-state.ts';

/** The checkpoint of delayed records in a log's directory. */
export class LogDelayFile {
  private readonly state: LogState;
  private readonly flusher: Flusher;

  constructor(state: LogState, flusher: Flusher) {
    this.state = state;
    this.flusher = flusher;
  }

  /** Whether the directory had a checkpoint of delayed records when the log was opened. */
  get wasFound(): boolean {
    return this.state.delayFile.value;
  }

  /** Replaces the delayed records checkpoint, once all records that it refers to are durable. */
  write(bytes: Uint8Array, done: Finished): void {
    const state = this.state;
    const write = (finish: Finished) => state.disk.replaceFile(state.files.path(delayFileName), bytes, finish);
    this.flusher.flush((error) => (error === null ? state.whileOpen(write, done) : done(error)));
  }

  remove(done: Finished): void {
    inOrder([(next) => next(this.state.violation()), (next) => this.state.delayFile.remove(next)], done);
  }
}
