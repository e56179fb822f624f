import type { DirectoryEntry, Disk } from '../../base/disk.ts';
import { completed, promised } from '../../base/promised.ts';
import { formatExpectedEnd } from '../expected-end.ts';
import { expectedEndFileName, journalIdFileName, parseDirectoryName } from '../file-names.ts';

/**
 * Records in every log that may have used a lost journal that its end is in doubt (docs/decisions/0064). Returns their
 * number. Throws DiskError.
 */
export async function doubtJournaledLogs(disk: Disk): Promise<number> {
  const exists = async (path: string) => (await promised<number>((done) => disk.size(path, done))) >= 0;
  let count = 0;
  for (const { name, isDirectory } of await promised<readonly DirectoryEntry[]>((done) => disk.list('.', done))) {
    const isLog = isDirectory && parseDirectoryName(name).kind === 'partition';
    if (!isLog || !(await exists(`${name}/${journalIdFileName}`))) continue;
    count += 1;
    const path = `${name}/${expectedEndFileName}`;
    if (!(await exists(path))) await completed((done) => disk.replaceFile(path, formatExpectedEnd(0, 0), done));
  }
  return count;
}
