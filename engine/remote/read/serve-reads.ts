import { StoreError } from '../../base/object-store.ts';
import type { IndexKind } from '../../base/segment-store.ts';
import { parseEpochs } from '../../log/epochs/epoch-checkpoint.ts';
import { decodeProducerSnapshot } from '../../log/producers/producer-snapshot.ts';
import { noSuchOffset, type OffsetAndTimestamp } from '../../log/read/offset-lookup.ts';
import type { Link } from '../../threads/link.ts';
import { withLostEpochs } from '../lost-epochs.ts';
import { missingRanges } from '../missing-offsets.ts';
import type { RemoteSegment, TieredPartition } from '../segment-metadata.ts';
import type { TierMetadata } from '../tier-metadata.ts';
import type { TierParts } from '../tier-parts.ts';
import { findTime } from './find-time.ts';
import { ReadLimiter } from './read-limiter.ts';
import { readPage, segmentWith } from './read-page.ts';
import {
  ageService,
  type BeginningRequest,
  beginningService,
  highestService,
  pageService,
  type ReadPage,
  type ReadRejection,
  type RequestingLog,
  type TierBeginning,
  type TieredPageRequest,
  type TimeRequest,
  timeService,
} from './requests.ts';
import { damaged, SegmentBytes } from './segment-bytes.ts';
import { SegmentReader } from './segment-reader.ts';
import { TieredIndexes } from './tiered-indexes.ts';

/** Apache Kafka caches 1 GiB of indexes on disk. This cache is in memory, so it has an additional, smaller cap. */
const maxIndexBytes = 64 * 1024 * 1024;

const loading: ReadRejection = { error: 'loading' };

/** The parts of the remote thread that reads use. */
export type ReadHost = Pick<
  TierParts,
  'store' | 'clock' | 'settings' | 'health' | 'counts' | 'spent' | 'checksum' | 'compression'
> & {
  readonly metadata: Pick<TierMetadata, 'isReady' | 'partition' | 'catchUp' | 'provenLogStart'>;
};

/** Serves the shards' requests for records in the tier. */
export class TierReads {
  private readonly limiter: ReadLimiter;
  private readonly host: ReadHost;
  private readonly reader: SegmentReader;

  constructor(host: ReadHost) {
    this.host = host;
    const { store, clock, checksum } = host;
    const number = (name: string): number => host.settings().number(name);
    this.limiter = new ReadLimiter(clock, () => ({
      atOnce: number('remote.log.reader.threads'),
      maxWaiting: number('remote.log.reader.max.pending.tasks'),
      bytesPerSecond: number('remote.log.manager.fetch.max.bytes.per.second'),
      windowMs:
        number('remote.log.manager.fetch.quota.window.num') *
        number('remote.log.manager.fetch.quota.window.size.seconds') *
        1000,
    }));
    const indexes = new TieredIndexes(store, clock, {
      maxBytes: () => Math.min(number('remote.log.index.file.cache.total.size.bytes'), maxIndexBytes),
      keptMs: () => {
        const keptMs = number('remote.log.index.file.cache.ttl.ms');
        return keptMs < 0 ? Number.POSITIVE_INFINITY : keptMs;
      },
    });
    this.reader = new SegmentReader(new SegmentBytes(host, this.limiter), indexes, checksum);
  }

  serve(link: Link): void {
    const { metadata } = this.host;
    link.serveAsync(pageService, (request) => this.page(request));
    link.serveAsync(timeService, (request) => this.time(request));
    link.serveAsync(beginningService, (request) => this.beginning(request));
    link.serveAsync(highestService, async (log) => {
      return metadata.isReady
        ? { offset: metadata.partition(log)?.highestOffset(this.withAllEpochs(log)) ?? -1 }
        : loading;
    });
    link.serveAsync(ageService, async ({ log, offset }) => {
      if (!metadata.isReady) return loading;
      return {
        timestampMs: metadata.partition(log)?.next(offset, this.withAllEpochs(log))?.segment.maxTimestampMs ?? -1,
      };
    });
  }

  private withAllEpochs(log: RequestingLog): RequestingLog {
    return withLostEpochs(this.host.metadata.partition(log), log);
  }

  /** The log with all its epochs. The catalog catches up first if it lacks the offset. */
  private async caughtUp(log: RequestingLog, offset: number): Promise<RequestingLog> {
    const { metadata } = this.host;
    if (segmentWith(metadata.partition(log), log, offset) === undefined) await metadata.catchUp(log);
    return this.withAllEpochs(log);
  }

  private async page(request: TieredPageRequest): Promise<ReadPage | ReadRejection> {
    const { offset } = request;
    const { metadata, counts, health } = this.host;
    if (this.limiter.isThrottled) return { error: 'throttled' };
    return this.limited(request.log, 'fetchErrors', async () => {
      const log = await this.caughtUp(request.log, offset);
      const catalog = metadata.partition(log);
      const first = segmentWith(catalog, log, offset);
      if (catalog === undefined || first === undefined) {
        // OFFSET_OUT_OF_RANGE would make a consumer skip records that may still be in the bucket.
        return { error: offset < metadata.provenLogStart(log, log.logStartOffset) ? 'absent' : 'failed' };
      }
      if (this.limiter.isThrottled) return { error: 'throttled' };
      counts.add(log.topic, 'fetchRequests', 1);
      try {
        const page = await readPage(this.reader, catalog, first, { ...request, log });
        counts.add(log.topic, 'fetchBytes', page.bytes.length);
        health.succeeded('read');
        return page;
      } catch (error) {
        // The segment may have been deleted during the read: by retention, or because another one has its records.
        const current = segmentWith(metadata.partition(log), log, offset)?.segment.segmentId;
        if (current !== first.segment.segmentId) return { error: 'busy' };
        throw error;
      }
    });
  }

  private time(request: TimeRequest): Promise<OffsetAndTimestamp | ReadRejection> {
    return this.limited(request.log, 'fetchErrors', async () => {
      const log = await this.caughtUp(request.log, request.log.localLogStartOffset - 1);
      const { metadata } = this.host;
      const catalog = metadata.partition(log);
      const missing = missingRanges(catalog, log, metadata.provenLogStart(log, log.logStartOffset));
      if (missing.length > 0) return { error: 'failed' };
      return catalog === undefined ? noSuchOffset : findTime(this.reader, this.host, catalog, { ...request, log });
    });
  }

  private beginning(request: BeginningRequest): Promise<TierBeginning | ReadRejection> {
    const { metadata, counts, checksum } = this.host;
    counts.add(request.topic, 'auxStateRequests', 1);
    return this.limited(request, 'auxStateErrors', async () => {
      await metadata.catchUp(request);
      const segment = metadata.partition(request)?.segmentAt(request.offset, request.epoch);
      if (segment === undefined) {
        counts.add(request.topic, 'auxStateErrors', 1);
        return { error: 'absent' };
      }
      const [epochFile, producerSnapshot] = await Promise.all([
        this.fileOf(segment, 'leaderEpoch'),
        this.fileOf(segment, 'producerSnapshot'),
      ]);
      const epochs = parseEpochs(epochFile);
      if (epochs === null) throw damaged(segment, 'its leader epochs cannot be read');
      if (decodeProducerSnapshot(producerSnapshot, checksum) === null) {
        throw damaged(segment, 'its producer snapshot cannot be read');
      }
      return { localLogStartOffset: segment.endOffset + 1, epochs, producerSnapshot };
    });
  }

  private async fileOf(segment: RemoteSegment, kind: IndexKind): Promise<Uint8Array> {
    const bytes = await this.host.store.fetchIndex(segment, kind);
    if (bytes === null) throw new StoreError('missing', `segment ${segment.segmentId} has no ${kind} file`);
    return bytes;
  }

  /** Runs a read under the concurrency limit. Failures are counted and logged here, and the shard gets no details. */
  private async limited<T>(
    { topic }: TieredPartition,
    failures: 'fetchErrors' | 'auxStateErrors',
    read: () => Promise<T | ReadRejection>,
  ): Promise<T | ReadRejection> {
    const { metadata, health, counts } = this.host;
    if (!metadata.isReady) return loading;
    if (this.limiter.isFull) return { error: 'busy' };
    try {
      return await this.limiter.run(read);
    } catch (error) {
      counts.add(topic, failures, 1);
      health.failed('read', error);
      return { error: 'failed' };
    }
  }
}
