/** What a log directory does about a journal that it cannot replay. Both functions throw DiskError. */
import type { DirectoryEntry, Disk } from '../../base/disk.ts';
import { completed, promised } from '../../base/promised.ts';
import { formatExpectedEnd } from '../evidence/expected-end.ts';
import { classifyFiles } from '../files/directory-files.ts';
import {
  expectedEndFileName,
  fileSuffix,
  journalIdFileName,
  offsetFileName,
  parseDirectoryName,
} from '../files/file-names.ts';
import { syncSegment } from './checkpointer.ts';

/** Records in every log that may have used it that its end is in doubt (docs/decisions/0064). Returns their number. */
export async function doubtJournaledLogs(disk: Disk): Promise<number> {
  let count = 0;
  for await (const { directory, names } of journaledLogs(disk)) {
    count += 1;
    if (names.has(expectedEndFileName)) continue;
    await completed((done) => disk.replaceFile(`${directory}/${expectedEndFileName}`, formatExpectedEnd(0, 0), done));
  }
  return count;
}

/** After the death of a process, the page cache has the journal's records until the next power failure. */
export async function syncJournaledLogs(disk: Disk): Promise<void> {
  for await (const { directory, segments } of journaledLogs(disk)) {
    for (const baseOffset of segments) {
      const path = `${directory}/${offsetFileName(baseOffset, fileSuffix.log)}`;
      await completed((done) => syncSegment(disk, path, baseOffset === segments.at(-1), done));
    }
  }
}

async function* journaledLogs(disk: Disk) {
  const list = (path: string) => promised<readonly DirectoryEntry[]>((done) => disk.list(path, done));
  for (const { name: directory, isDirectory } of await list('.')) {
    if (!isDirectory || parseDirectoryName(directory).kind !== 'partition') continue;
    const files = classifyFiles(await list(directory));
    if (files.names.has(journalIdFileName)) yield { directory, ...files };
  }
}
