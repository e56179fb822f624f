/** Reads `partition.metadata` when a log opens. */
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile, type LogDone, LogError } from '../common/log-error.ts';
import type { DirectoryFiles } from '../files/directory-files.ts';
import { firstMetadataFileName, partitionMetadataFileName } from '../files/file-names.ts';
import { hasFlippedBit, parsePartitionMetadata, partitionMetadataMaxBytes } from '../files/partition-metadata.ts';
import { emptyManifest, parseManifest, type RecordedSegment, type SegmentLayout } from '../manifest/manifest.ts';
import { isMarkedContiguous, migratedLosses, migratedNames, readMigrated } from '../manifest/migration.ts';
import type { LogState } from '../state/log-state.ts';

/** What is known without a layout: another broker has written the log, or a crash has interrupted its emptying. */
interface NoLayout {
  /** The segments that were known to lack records before. */
  readonly losses: readonly RecordedSegment[];
  readonly wasNeverCompacted: boolean;
}

export const noLayout: NoLayout = { losses: [], wasNeverCompacted: false };

/** What is recorded about a log's segments. It is `lost` if the manifest is missing or corrupt. */
export type FoundLayout = SegmentLayout | NoLayout | 'lost';

/** `isKnown`: this process has had the log open, so a file that names another topic is corrupt. */
export function loadManifest(state: LogState, found: DirectoryFiles, isKnown: boolean, done: LogDone<FoundLayout>) {
  const { files, environment } = state;
  const load: Finished = (error) => (error === null ? readManifest(state, found, isKnown, done) : done(error, 'lost'));
  if (found.names.has(partitionMetadataFileName) || !found.names.has(firstMetadataFileName)) return load(null);
  // A crash has undone the rename of the first manifest. If that is torn, the log has never had a record.
  return files.read(firstMetadataFileName, partitionMetadataMaxBytes, load, (bytes) => {
    const metadata = bytes && parsePartitionMetadata(bytes);
    if (bytes && metadata && parseManifest(metadata.rest, environment.checksum))
      files.replace(partitionMetadataFileName, bytes, load);
    else load(null);
  });
}

function readManifest(state: LogState, found: DirectoryFiles, isKnown: boolean, done: LogDone<FoundLayout>) {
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
    const isVersion4 = generation === 0 && text?.length === 0;
    const inherited = isVersion4
      ? { losses: migratedLosses(found), wasNeverCompacted: isMarkedContiguous(bytes) }
      : { ...noLayout, losses: stored?.layout?.segments.filter(({ sizeBytes }) => sizeBytes < 0) ?? [] };
    const migrated = migratedNames(found.names);
    return readMigrated(files, migrated, (readError, doubts) => {
      const loaded = { ...emptyManifest, createdMs, ...stored, ...stale, ...doubts, generation };
      manifest.load(isLost ? { ...loaded, layout: lostLayout } : loaded, text);
      const layout = isLost ? 'lost' : (loaded.layout ?? inherited);
      if (readError !== null || migrated.length === 0) return done(readError, layout);
      const remove = (next: Finished) => eachInOrder(migrated, (name, each) => files.removeDurably(name, each), next);
      return inOrder([(next) => manifest.store(next), remove], (failure) => done(failure, layout));
    });
  });
}

/** A manifest that is written before the segments are checked must not hide that their start is unknown. */
export const lostLayout: SegmentLayout = { startOffset: null, segments: [], contiguousOffset: Number.MAX_SAFE_INTEGER };
