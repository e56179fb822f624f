/** What a log directory does about a journal that it cannot replay. Both functions throw DiskError. */

import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { completed } from '../../base/promised.ts';
import { classifyFiles } from '../files/directory-files.ts';
import { entriesOf } from '../files/disk-promises.ts';
import { fileSuffix, offsetFileName, parseDirectoryName, partitionMetadataFileName } from '../files/file-names.ts';
import { formatPartitionMetadata } from '../files/partition-metadata.ts';
import { formatManifest } from '../manifest/manifest.ts';
import { syncSegments } from './segment-syncs.ts';
import { readJournalId, readStoredManifest } from './stored-manifest.ts';

/** Records in every log that may have used it that its end is in doubt (docs/decisions/0064). Returns their number. */
export async function doubtJournaledLogs(disk: Disk, checksum: Checksum): Promise<number> {
  let count = 0;
  for await (const { directory, files } of journaledLogs(disk, checksum)) {
    count += 1;
    const stored = await readStoredManifest(disk, directory, files, checksum);
    // A log that has lost its manifest is in doubt anyway.
    if (stored?.manifest.expectedEnd !== null) continue;
    const text = formatManifest(
      { ...stored.manifest, expectedEnd: { offset: 0, flushedOffset: 0, loss: 'evident' } },
      checksum,
    );
    const path = `${directory}/${partitionMetadataFileName}`;
    await completed((done) => disk.replaceFile(path, formatPartitionMetadata(stored.topicId, text), done));
  }
  return count;
}

/** After the death of a process, the page cache has the journal's records until the next power failure. */
export async function syncJournaledLogs(disk: Disk, checksum: Checksum): Promise<void> {
  const segments = new Map<string, boolean>();
  for await (const { directory, files } of journaledLogs(disk, checksum)) {
    for (const baseOffset of files.segments)
      segments.set(`${directory}/${offsetFileName(baseOffset, fileSuffix.log)}`, baseOffset === files.segments.at(-1));
  }
  await syncSegments(disk, segments, 0);
}

async function* journaledLogs(disk: Disk, checksum: Checksum) {
  for (const { name: directory, isDirectory } of await entriesOf(disk, '.')) {
    if (!isDirectory || parseDirectoryName(directory).kind !== 'partition') continue;
    const files = classifyFiles(await entriesOf(disk, directory));
    if ((await readJournalId(disk, directory, files, checksum)) !== 'absent') yield { directory, files };
  }
}
