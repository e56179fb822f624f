/** Reads and rewrites the manifest among the files of a log directory. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatPartitionMetadata, parsePartitionMetadata } from '#engine/log/files/partition-metadata.ts';
import { formatManifest, type LogManifest, parseManifest } from '#engine/log/manifest/manifest.ts';
import { checksum } from '#native/checksum.ts';

type Files = Readonly<Record<string, Uint8Array>>;

/** Null unless these contents of `partition.metadata` have an intact manifest. */
export function manifestOf(bytes: Uint8Array | undefined): LogManifest | null {
  const metadata = bytes && parsePartitionMetadata(bytes);
  return metadata ? parseManifest(metadata.rest, checksum) : null;
}

export const manifestIn = (files: Files, log = 'topic-0') => manifestOf(files[`${log}/partition.metadata`]);

/** With null, the file has only its first two lines, as Apache Kafka writes it. */
export function withManifest(
  files: Files,
  changes: Partial<LogManifest> | null,
  log = 'topic-0',
): Record<string, Uint8Array> {
  const path = `${log}/partition.metadata`;
  const text = changes === null ? '' : formatManifest({ ...manifestIn(files, log)!, ...changes }, checksum);
  return { ...files, [path]: formatPartitionMetadata(parsePartitionMetadata(files[path])!.topicId, text) };
}

/** The manifest is that of a new log, as a power failure leaves it before any segment is flushed. */
export const withNewManifest = (files: Files, log = 'topic-0') =>
  withManifest(files, { layout: { startOffset: 0, segments: [], contiguousOffset: 0 } }, log);

/** Whether the log in this directory of a real node has recorded that it is durable. */
export function isRecordedAsDurable(directory: string): boolean {
  const path = join(directory, 'partition.metadata');
  return existsSync(path) && manifestOf(readFileSync(path))!.isDurable;
}
