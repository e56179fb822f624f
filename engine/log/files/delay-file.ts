import type { Finished } from '../common/log-error.ts';
import { delayFileName } from './file-names.ts';
import { StateFile } from './state-file.ts';

/** The checkpoint of delayed records. Its value says whether the log was opened with one that it still has. */
export class DelayFile extends StateFile<boolean> {
  remove(done: Finished): void {
    this.current = false;
    this.files.disk.remove(this.files.path(delayFileName), done);
  }
}
