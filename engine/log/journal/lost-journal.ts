/** What a log directory does about a journal that it cannot replay. Both functions throw DiskError. */

import type { Checksum } from '../../base/codec.ts';
import type { DirectoryEntry, Disk } from '../../base/disk.ts';
import { completed, promised } from '../../base/promised.ts';
import { isUnusableFile } from '../common/log-error.ts';
import { classifyFiles } from '../files/directory-files.ts';
import {
  fileSuffix,
  journalIdFileName,
  offsetFileName,
  parseDirectoryName,
  partitionMetadataFileName,
} from '../files/file-names.ts';
import {
  formatPartitionMetadata,
  parsePartitionMetadata,
  partitionMetadataMaxBytes,
} from '../files/partition-metadata.ts';
import { emptyManifest, formatManifest, parseManifest } from '../manifest/manifest.ts';
import { syncSegment } from './checkpointer.ts';

/** Records in every log that may have used it that its end is in doubt (docs/decisions/0064). Returns their number. */
export async function doubtJournaledLogs(disk: Disk, checksum: Checksum): Promise<number> {
  let count = 0;
  for await (const { directory } of journaledLogs(disk)) {
    count += 1;
    const path = `${directory}/${partitionMetadataFileName}`;
    const bytes = await promised<Uint8Array | null>((done) =>
      disk.readFile(path, partitionMetadataMaxBytes, (error, read) =>
        error !== null && isUnusableFile(error) ? done(null, null) : done(error, read),
      ),
    );
    const metadata = bytes && parsePartitionMetadata(bytes);
    const manifest = metadata && (metadata.rest.length === 0 ? emptyManifest : parseManifest(metadata.rest, checksum));
    // A log that has lost its manifest is in doubt anyway.
    if (!metadata || manifest?.expectedEnd !== null) continue;
    const text = formatManifest(
      { ...manifest, expectedEnd: { offset: 0, flushedOffset: 0, loss: 'evident' } },
      checksum,
    );
    await completed((done) => disk.replaceFile(path, formatPartitionMetadata(metadata.topicId, text), done));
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
