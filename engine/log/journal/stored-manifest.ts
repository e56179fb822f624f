/** Reads the manifest of a log that is not open yet. The functions that read throw DiskError. */

import type { Uuid } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { textHash } from '../../base/text-hash.ts';
import type { DirectoryFiles } from '../files/directory-files.ts';
import { readIfUsable } from '../files/disk-promises.ts';
import { firstMetadataFileName, journalIdFileName, partitionMetadataFileName } from '../files/file-names.ts';
import { parsePartitionMetadata, partitionMetadataMaxBytes } from '../files/partition-metadata.ts';
import { parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import { emptyManifest, type LogManifest, parseManifest } from '../manifest/manifest.ts';

const journalIdMaxBytes = 256;

interface StoredManifest {
  readonly topicId: Uuid;
  readonly manifest: LogManifest;
}

/** Null if it is missing or corrupt. */
export async function readStoredManifest(disk: Disk, directory: string, files: DirectoryFiles, checksum: Checksum) {
  const name = files.names.has(partitionMetadataFileName) ? partitionMetadataFileName : firstMetadataFileName;
  const bytes = await readIfUsable(disk, `${directory}/${name}`, partitionMetadataMaxBytes);
  const metadata = bytes && parsePartitionMetadata(bytes);
  const isOfOtherBroker = metadata?.rest.length === 0 && name === partitionMetadataFileName;
  const manifest = metadata && (isOfOtherBroker ? emptyManifest : parseManifest(metadata.rest, checksum));
  return metadata && manifest && ({ topicId: metadata.topicId, manifest } satisfies StoredManifest);
}

/** The ID of the entries that apply to a log. It is `unknown` if the file that would have it is missing or corrupt. */
export async function readJournalId(disk: Disk, directory: string, files: DirectoryFiles, checksum: Checksum) {
  if (files.names.has(journalIdFileName)) {
    const bytes = await readIfUsable(disk, `${directory}/${journalIdFileName}`, journalIdMaxBytes);
    return (bytes && parseJournalId(bytes)) ?? 'unknown';
  }
  const stored = await readStoredManifest(disk, directory, files, checksum);
  // A crash may interrupt the creation of a log, but no segment precedes its manifest.
  if (stored === null && files.segments.length > 0) return 'unknown';
  return stored?.manifest.journalId ?? 'absent';
}

/** The file of format version 4 has a version, the ID and its checksum. Null if it is corrupt. */
function parseJournalId(bytes: Uint8Array): number | null {
  const [version, id = '', checksum] = splitAsciiLines(bytes) ?? [];
  return version === '0' && checksum === String(textHash(id)) ? parseInteger(id, 0, Number.MAX_SAFE_INTEGER) : null;
}
