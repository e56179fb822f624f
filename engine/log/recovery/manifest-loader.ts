/** Reads `partition.metadata` when a log opens. */
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile, type LogDone, LogError } from '../common/log-error.ts';
import { partitionMetadataFileName } from '../files/file-names.ts';
import { hasFlippedBit, parsePartitionMetadata, partitionMetadataMaxBytes } from '../files/partition-metadata.ts';
import { emptyManifest, parseManifest, type SegmentLayout } from '../manifest/manifest.ts';
import { migratedNames, readMigrated } from '../manifest/migration.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * What is recorded about a log's segments.
 * - none: another broker has written the log, or a crash has interrupted the removal of all its records.
 * - lost: the manifest is missing or corrupt.
 */
export type FoundLayout = SegmentLayout | 'none' | 'lost';

/** `isKnown`: this process has had the log open, so a file that names another topic is corrupt. */
export function loadManifest(
  state: LogState,
  names: ReadonlySet<string>,
  isKnown: boolean,
  done: LogDone<FoundLayout>,
) {
  const { files, manifest, environment } = state;
  const { generation, createdMs } = manifest;
  const path = files.path(partitionMetadataFileName);
  state.disk.readFile(path, partitionMetadataMaxBytes, (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error, 'lost');
    const metadata = error === null ? parsePartitionMetadata(bytes) : null;
    const text = metadata?.topicId === files.topicId ? metadata.rest : null;
    if (metadata !== null && text === null && !isKnown && !hasFlippedBit(bytes, files.topicId))
      return done(new LogError('other-topic', `${state.directory} belongs to topic id ${metadata.topicId}`), 'lost');
    const stored = metadata && parseManifest(metadata.rest, environment.checksum);
    const isLost = stored === null && text?.length !== 0;
    if ((isLost || text === null) && error?.code !== 'ENOENT')
      environment.logger.warn({ path }, 'rewriting a corrupt partition.metadata');
    // Apache Kafka neither updates the manifest nor flushes what it acknowledges, but it does not resolve a doubt either.
    const isStale = generation !== 0 && stored?.generation !== generation;
    const stale = isStale && { layout: null, isTruncating: false, isDurable: false, isSettingAside: false };
    const migrated = migratedNames(names);
    return readMigrated(files, migrated, (readError, doubts) => {
      const found = { ...emptyManifest, createdMs, ...stored, ...stale, ...doubts, generation };
      manifest.load(isLost ? { ...found, layout: lostLayout } : found, text);
      const layout = isLost ? 'lost' : (found.layout ?? 'none');
      if (readError !== null || migrated.length === 0) return done(readError, layout);
      const remove = (next: Finished) => eachInOrder(migrated, (name, each) => files.removeDurably(name, each), next);
      return inOrder([(next) => manifest.store(next), remove], (failure) => done(failure, layout));
    });
  });
}

/** A manifest that is written before the segments are checked must not hide that their start is unknown. */
export const lostLayout: SegmentLayout = { startOffset: null, segments: [], contiguousOffset: Number.MAX_SAFE_INTEGER };
