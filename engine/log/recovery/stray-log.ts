import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import {
  fileSuffix,
  offsetFileName,
  partitionMetadataFileName,
  randomDirectoryId,
  strayDirectoryName,
} from '../files/file-names.ts';
import { formatPartitionMetadata } from '../files/partition-metadata.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/** Where a part of a segment begins. */
export interface SegmentSuffix {
  readonly positionBytes: number;
  readonly baseOffset: number;
}

export const strayMessages = {
  mayBeCommitted:
    'records that may be committed are set aside before a truncation; the stray log may be their only copy, so keep it until the owners of the topic have what they need',
  unverified:
    'records that the leader lacks are kept in a stray log as a precaution; they were never committed, unless the files of the other replicas were damaged while their brokers were down',
  powerFailure:
    'a system crash has left a hole before intact batches, which are kept in a stray log until the replica is in sync',
  removed:
    'segments that compaction or retention had removed are back, as after a copy without --delete; they are moved to a stray log, which you can delete',
  oldCopy: 'the segments of a replica are kept in a stray log until its new copy is in sync',
} as const;

export type StrayReason = keyof typeof strayMessages;

/**
 * A `-stray` directory for records that are cut off the end of a log although they may be committed. It is created on
 * first use, and holds ordinary segment files without indexes.
 */
export class StrayLog {
  private readonly state: LogState;
  private readonly reason: () => StrayReason;
  private readonly id: string | undefined;
  private directory: string | undefined;

  /** `reason` is asked when the directory is created. Without an `id`, its name has a random one. */
  constructor(state: LogState, reason: () => StrayReason, id?: string) {
    this.state = state;
    this.reason = reason;
    this.id = id;
  }

  /** Moves the file of a closed segment here. */
  move(segment: Segment, done: Finished) {
    const { disk } = this.state;
    if (segment.sizeBytes === 0) return done(null);
    return inOrder(
      [
        (next) => this.create(next),
        (next) =>
          disk.rename(segment.file.path, this.pathOf(segment.baseOffset), (error) =>
            next(error?.code === 'ENOENT' ? null : error),
          ),
      ],
      done,
    );
  }

  /** Durably copies a segment from a batch to its end. */
  copy(reader: Pick<Disk, 'read'>, segment: Segment, from: SegmentSuffix, done: Finished): void {
    const { disk } = this.state;
    this.create((error) => {
      if (error !== null) return done(error);
      const file = disk.file(this.pathOf(from.baseOffset));
      const chunk = new Uint8Array(Math.min(logLimits.recoveryChunkBytes, segment.sizeBytes - from.positionBytes));
      let copiedBytes = 0;
      const copyAll = (finish: Finished): void =>
        repeat((again) => {
          const at = from.positionBytes + copiedBytes;
          if (at >= segment.sizeBytes) return finish(null);
          return reader.read(segment.file, at, chunk.subarray(0, segment.sizeBytes - at), false, (readError, read) => {
            if (readError !== null || read === 0) return finish(readError);
            disk.health?.take(copiedBytes, read);
            return disk.write(file, copiedBytes, [chunk.subarray(0, read)], (writeError) => {
              copiedBytes += read;
              return writeError === null ? again() : finish(writeError);
            });
          });
        });
      return inOrder(
        [
          copyAll,
          (next) => (copiedBytes === 0 ? next(null) : disk.sync(file, next)),
          (next) => disk.syncDirectory(this.directory!, next),
        ],
        (copyError) => disk.close(file, (closeError) => done(copyError ?? closeError)),
      );
    });
  }

  private pathOf(baseOffset: number): string {
    return `${this.directory}/${offsetFileName(baseOffset, fileSuffix.log)}`;
  }

  private create(done: Finished) {
    if (this.directory !== undefined) return done(null);
    const { disk, environment, topic, partition, files, directory: log } = this.state;
    const [id, reason] = [this.id ?? randomDirectoryId(environment.random), this.reason()];
    const stray = strayDirectoryName(topic, partition, id);
    this.directory = stray;
    const level = reason === 'mayBeCommitted' || reason === 'removed' ? 'warn' : 'info';
    environment.logger[level]({ directory: disk.root, log, stray }, strayMessages[reason]);
    const metadata = formatPartitionMetadata(files.topicId);
    return inOrder(
      [
        (next) =>
          reason === 'powerFailure'
            ? this.state.manifest.addStrays([{ id, isOfLastCrash: true }], false, next)
            : next(null),
        (next) => disk.makeDirectory(stray, next),
        (next) => disk.replaceFile(`${stray}/${partitionMetadataFileName}`, metadata, next),
      ],
      (error) => {
        disk.health?.strayAdded();
        done(error);
      },
    );
  }
}
