/**
 * The empty file `durable` is evidence that every record that this replica has acknowledged is on disk, so that a power
 * failure explains no loss (docs/decisions/0068). The log stays durable for as long as the file may exist.
 */

import type { Finished } from '../common/log-error.ts';
import { durableMarkerFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';

/** The marker is `uncertain` while it is being stored or removed, and after that has failed. */
export type DurableMarker = 'absent' | 'uncertain' | 'present';

export class DurableMarkerFile extends StateFile<DurableMarker> {
  /** Stores or removes the marker. Every record that has been acknowledged must be on disk. */
  change(isWanted: boolean, done: Finished): void {
    const changed: Finished = (error) => {
      if (error === null) this.current = isWanted ? 'present' : 'absent';
      done(error);
    };
    if (isWanted) this.files.replace(durableMarkerFileName, new Uint8Array(0), changed);
    else this.files.removeDurably(durableMarkerFileName, changed);
  }
}
