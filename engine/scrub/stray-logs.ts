/**
 * Reads the `-stray` directories of a broker as a last source for repairs. They may hold any part of a log, without
 * indexes and with damage of their own, and nothing in them is changed.
 */

import type { Clock } from '../base/clock.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import { logLimits } from '../base/limits.ts';
import { completed } from '../base/promised.ts';
import { classifyFiles } from '../log/files/directory-files.ts';
import { entriesOf, nullIfMissing, readIfUsable, sizeOf, withFile } from '../log/files/disk-promises.ts';
import {
  fileSuffix,
  offsetFileName,
  partitionMetadataFileName,
  strayDirectoryName,
  strayIdOf,
} from '../log/files/file-names.ts';
import { hasFlippedBit, parsePartitionMetadata, partitionMetadataMaxBytes } from '../log/files/partition-metadata.ts';
import type { ScrubbedSegment, VerifySegment } from '../log/scrub/verification.ts';
import { segmentPath } from '../log/scrub/verify-segment.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../log/segments/batch-scanner.ts';
import type { CorruptRange } from '../log/segments/corrupt-ranges.ts';
import { maxOffsetDelta } from '../log/segments/segment.ts';
import { readFromDisk } from '../log/segments/segment-window.ts';
import { TolerantReader } from '../log/segments/tolerant-reader.ts';
import { errorCode } from '../protocol/errors.ts';
import type { FetchStrayRequest } from '../protocol/generated/offset-for-leader-epoch-request.js';
import type { FetchStrayResponse } from '../protocol/generated/offset-for-leader-epoch-response.js';
import { batchLastOffset, batchPartitionLeaderEpoch } from '../protocol/records/batch-view.ts';

const noBytes = new Uint8Array(0);
export const noStrayLog: FetchStrayResponse = { errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION, batches: noBytes };

const responseBytes = 1024 * 1024;
const maxKeptSegments = 8;
const keptMs = 600_000;

/** A repair reads a segment with many requests, so what is known about it is kept for a while. */
interface KnownSegment {
  readonly sinceMs: number;
  readonly corrupt: Promise<readonly CorruptRange[]>;
  /** Where the last read ended. */
  resume: { readonly offset: number; readonly positionBytes: number };
}

export class StrayLogs {
  private readonly disks: readonly Disk[];
  private readonly verify: VerifySegment;
  private readonly clock: Clock;
  private readonly known = new Map<string, KnownSegment>();

  constructor(disks: readonly Disk[], verify: VerifySegment, clock: Clock) {
    this.disks = disks;
    this.verify = verify;
    this.clock = clock;
  }

  /** A directory that cannot be read is an error, because it may have the records. */
  async read(request: FetchStrayRequest): Promise<FetchStrayResponse> {
    let code: number = noStrayLog.errorCode;
    for (const disk of this.disks.filter((each) => each.isOnline())) {
      try {
        for (const directory of await strayDirectories(disk, request)) {
          const segment = await segmentWith(disk, directory, request.offset);
          const batches = segment === null ? noBytes : await this.readSegment(disk, segment, request);
          if (batches.length > 0) return { errorCode: 0, batches };
          if (code === noStrayLog.errorCode) code = 0;
        }
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.known.clear();
        code = errorCode.KAFKA_STORAGE_ERROR;
      }
    }
    return { errorCode: code, batches: noBytes };
  }

  private async readSegment(disk: Disk, segment: ScrubbedSegment, { offset, leaderEpoch }: FetchStrayRequest) {
    const known = this.knowledgeOf(segment);
    const corrupt = await known.corrupt;
    const following = corrupt.find(({ nextOffset }) => nextOffset > offset);
    if (following !== undefined && following.firstOffset <= offset) return noBytes;
    const intactBytes = corrupt.findLast(({ nextOffset }) => nextOffset <= offset)?.toBytes ?? 0;
    const fromBytes = Math.max(intactBytes, known.resume.offset <= offset ? known.resume.positionBytes : 0);
    let [startBytes, endBytes] = [-1, -1];
    const visit: BatchVisitor = (bytes, at, sizeBytes, positionBytes) => {
      const lastOffset = batchLastOffset(bytes, at);
      if (lastOffset < offset) return true;
      if (startBytes < 0) {
        // After compaction, the next batch may belong to a later epoch.
        if (batchPartitionLeaderEpoch(bytes, at) < leaderEpoch) return false;
        startBytes = positionBytes;
      } else if (positionBytes + sizeBytes - startBytes > responseBytes) return false;
      endBytes = positionBytes + sizeBytes;
      known.resume = { offset: lastOffset + 1, positionBytes: endBytes };
      return true;
    };
    const sizeBytes = following?.fromBytes ?? segment.sizeBytes;
    return withFile(disk, segmentPath(segment, fileSuffix.log), async (file) => {
      const request = scanRequest({ ...segment, file, sizeBytes }, fromBytes, logLimits.scanChunkBytes);
      await completed((done) => scanBatches(new TolerantReader(disk), request, visit, done));
      return startBytes < 0 ? noBytes : readFromDisk(disk, file)(startBytes, endBytes - startBytes);
    });
  }

  private knowledgeOf(segment: ScrubbedSegment): KnownSegment {
    const nowMs = this.clock.monotonicMs();
    const key = `${segment.root}/${segmentPath(segment, '')} ${segment.sizeBytes} ${segment.nextOffset}`;
    const found = this.known.get(key);
    if (found !== undefined && nowMs - found.sinceMs < keptMs) return found;
    if (this.known.size >= maxKeptSegments) this.known.clear();
    const verifying = this.verify({ segment, transactions: null, bytesPerSecond: 0, usesPageCache: true });
    const corrupt = verifying.then((findings) => findings.corrupt);
    const known = { sinceMs: nowMs, corrupt, resume: { offset: 0, positionBytes: 0 } };
    this.known.set(key, known);
    return known;
  }
}

/** A directory counts only if it names the topic's ID, because an earlier topic of this name had the same offsets. */
async function strayDirectories(disk: Disk, { topic, partition, topicId }: FetchStrayRequest): Promise<string[]> {
  const directories: string[] = [];
  for (const { name, isDirectory } of await entriesOf(disk, '')) {
    if (!isDirectory || name !== strayDirectoryName(topic, partition, strayIdOf(name))) continue;
    const path = `${name}/${partitionMetadataFileName}`;
    const bytes = (await readIfUsable(disk, path, partitionMetadataMaxBytes)) ?? noBytes;
    if (parsePartitionMetadata(bytes)?.topicId === topicId || hasFlippedBit(bytes, topicId)) directories.push(name);
  }
  return directories;
}

/** Describes the segment that would contain `offset`. Whatever follows its last batch counts as corrupt, not as a gap. */
async function segmentWith(disk: Disk, directory: string, offset: number): Promise<ScrubbedSegment | null> {
  const { segments } = classifyFiles((await nullIfMissing(entriesOf(disk, directory))) ?? []);
  const at = segments.findLastIndex((baseOffset) => baseOffset <= offset);
  if (at < 0) return null;
  const baseOffset = segments[at];
  const nextOffset = segments[at + 1] ?? baseOffset + maxOffsetDelta;
  const path = `${directory}/${offsetFileName(baseOffset, fileSuffix.log)}`;
  const sizeBytes = await sizeOf(disk, path);
  if (sizeBytes <= 0) return null;
  const offsets = {
    baseOffset,
    nextOffset,
    logStartOffset: 0,
    cleanedOffset: nextOffset,
    requiredEndOffset: nextOffset,
  };
  return { root: disk.root, directory, sizeBytes, ...offsets, epochs: [], isFlushed: false, isCompacted: true };
}
