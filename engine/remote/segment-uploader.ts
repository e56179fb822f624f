import { type ByteStream, readAll, StoreError } from '../base/object-store.ts';
import { pause } from '../base/pause.ts';
import { RateLimiter } from '../base/rate-limiter.ts';
import { Semaphore } from '../base/semaphore.ts';
import { formatEpochs } from '../log/epochs/epoch-checkpoint.ts';
import type { SealedSegment } from '../log/retention/sealed-segments.ts';
import { BatchStreamCheck } from '../protocol/records/batch-stream-check.ts';
import { randomUuid } from '../protocol/uuid.ts';
import { epochsBetween } from './lineage.ts';
import { changeEvent } from './metadata-records.ts';
import type { OwnerLink } from './owner-link.ts';
import type { Remover } from './remover.ts';
import { markedSegmentId } from './segment-mark.ts';
import { type RemoteSegment, segmentState, withState } from './segment-metadata.ts';
import * as services from './shard-services.ts';
import { nameOf, type TierParts } from './tier-parts.ts';
import { Watchdog } from './watchdog.ts';

/** An upload that has begun and not finished. It is tried again under the same id, so failures leave nothing behind. */
export interface Attempt {
  current: RemoteSegment | null;
}

/** The leader or the segment changed during an upload. This does not count as a failure. */
class UploadSuperseded extends Error {}

/** A long upload checks this often whether its broker still leads. */
const confirmEveryMs = 5000;

/**
 * Uploads segments to tiered storage: it publishes `copyStarted`, writes the objects, and publishes `copyFinished`.
 * Invariants:
 * - No object is written before its segment is in the catalog, so no object is ever orphaned.
 * - `copyFinished` is published only after every object was found in the store, and this broker has confirmed that it
 *   still leads.
 */
export class SegmentUploader {
  private readonly parts: TierParts;
  private readonly remover: Remover;
  private readonly slots: Semaphore;
  private readonly rateLimiter: RateLimiter;
  private hasReadRange = false;

  constructor(parts: TierParts, remover: Remover) {
    const { settings, clock } = parts;
    this.parts = parts;
    this.remover = remover;
    this.slots = new Semaphore(() => settings().number('remote.log.manager.copier.thread.pool.size'));
    const bytesPerSecond = () => settings().number('remote.log.manager.copy.max.bytes.per.second');
    this.rateLimiter = new RateLimiter(clock, bytesPerSecond, 1000);
  }

  /** Uploads the oldest segment that is due. False if there is none, or if it failed, which is reported here. */
  uploadNext(link: OwnerLink, view: services.LogView, attempt: Attempt): Promise<boolean> {
    const { health, counts } = this.parts;
    return this.slots.run(async () => {
      try {
        const sealed = await link.call(services.nextSealed, view.term);
        // The log may have grown since it was looked at; the next round knows the epochs of the new records.
        const isDue = sealed !== null && sealed.nextOffset <= view.logEndOffset;
        if (isDue) await this.upload(link, view, sealed, attempt);
        health.succeeded('copy', nameOf(view.term));
        return isDue;
      } catch (error) {
        if (error instanceof UploadSuperseded) return false;
        counts.add(view.term.topic, 'copyErrors');
        health.failed('copy', error, nameOf(view.term));
        return false;
      }
    });
  }

  private async upload(
    link: OwnerLink,
    view: services.LogView,
    sealed: SealedSegment,
    attempt: Attempt,
  ): Promise<void> {
    const { metadata, counts, clock, logger } = this.parts;
    const started = await this.announce(view, sealed, attempt);
    counts.add(started.topic, 'copyRequests');
    const writing = Watchdog.watch(clock, (watchdog) => this.write(link, view, sealed, started, watchdog));
    const finished = await writing.catch(async (error: unknown) => {
      // If a newer leader has deleted the segment, only this broker knows of the objects that it wrote after that.
      const state = this.stateOf(started);
      if (state === undefined || state === segmentState.deleteStarted) await this.abandon(started, attempt);
      throw error;
    });
    // A follower may have truncated the file while it was read.
    if (await link.call(services.confirm, view.term)) await metadata.publish(started, [changeEvent(finished)]);
    else await this.abandon(finished, attempt);
    // A newer leader may have considered the upload abandoned, and deleted its objects before all of them were there.
    if (this.stateOf(started) !== segmentState.copyFinished) await this.abandon(finished, attempt);
    attempt.current = null;
    counts.add(started.topic, 'copyBytes', started.sizeBytes);
    const { startOffset, endOffset, sizeBytes, segmentId } = started;
    logger.info({ partition: nameOf(started), startOffset, endOffset, sizeBytes, segmentId }, 'a segment was tiered');
  }

  private async write(
    link: OwnerLink,
    view: services.LogView,
    sealed: SealedSegment,
    started: RemoteSegment,
    watchdog: Watchdog,
  ): Promise<RemoteSegment> {
    const { store, clock, settings } = this.parts;
    const content = {
      log: this.records(link, view.term, sealed, watchdog),
      offset: sealed.offsetIndex,
      time: sealed.timeIndex,
      transaction: sealed.transactionIndex,
      producerSnapshot: sealed.producerSnapshot,
      leaderEpoch: formatEpochs(epochsBetween(view.epochs, 0, sealed.nextOffset)),
    };
    const customMetadata = await store.copy({ ...started, leaderEpochs: started.epochs }, content, watchdog);
    const limit = 'remote.log.metadata.custom.metadata.max.bytes';
    if (customMetadata !== null && customMetadata.length > settings().number(limit)) {
      throw new Error(`the store's metadata for a segment has ${customMetadata.length} bytes, more than ${limit}`);
    }
    const finished = withState(
      { ...started, customMetadata },
      segmentState.copyFinished,
      started.brokerId,
      clock.wallMs(),
    );
    // The local segment may be deleted once this one is finished, so a successful upload is verified.
    for (const key of store.keysOf(finished)) {
      if ((await store.objects.head(key, watchdog)) !== null) continue;
      throw new StoreError('damaged', `${store.objects.address}${key} is missing after being written`);
    }
    if (!this.hasReadRange) await this.readRange(finished, watchdog);
    return finished;
  }

  /** Verifies that the server supports range requests, which remote fetches need. */
  private async readRange(segment: RemoteSegment, watchdog: Watchdog): Promise<void> {
    const { store } = this.parts;
    const what = `${store.objects.address}${store.keysOf(segment)[0]}`;
    const startBytes = segment.sizeBytes >> 1;
    const range = { startBytes, endBytes: Math.min(startBytes + 1, segment.sizeBytes) };
    const bytes = await readAll(store.fetch(segment, range, watchdog), 1, `A range of ${what}`);
    if (bytes.length !== range.endBytes - startBytes)
      throw new StoreError('damaged', `A range of ${what} came back empty`);
    this.hasReadRange = startBytes > 0;
  }

  /** Only this broker could finish the upload, so it may also delete it. */
  private async abandon(segment: RemoteSegment, attempt: Attempt): Promise<never> {
    attempt.current = null;
    await this.remover.remove(segment, [segment], true);
    throw new UploadSuperseded();
  }

  private stateOf(segment: RemoteSegment): number | undefined {
    return this.parts.metadata.partition(segment)?.get(segment.segmentId)?.state;
  }

  private async announce(view: services.LogView, sealed: SealedSegment, attempt: Attempt): Promise<RemoteSegment> {
    const { metadata, random, clock, nodeId } = this.parts;
    const { baseOffset: startOffset, nextOffset, sizeBytes, maxTimestampMs } = sealed;
    const endOffset = nextOffset - 1;
    const { current } = attempt;
    if (current?.startOffset === startOffset && current.endOffset === endOffset && current.sizeBytes === sizeBytes) {
      // The response to the write that finished it may have been lost.
      await metadata.catchUp(current);
      const state = this.stateOf(current);
      if (state === segmentState.copyStarted) return current;
      attempt.current = null;
      if (state === segmentState.copyFinished) throw new UploadSuperseded();
    }
    const epochs = epochsBetween(view.epochs, startOffset, nextOffset);
    if (epochs.length === 0) throw new Error(`the records of ${sealed.path} have no leader epoch`);
    const { topic, topicId, partition } = view.term;
    const segment: RemoteSegment = {
      topic,
      topicId,
      partition,
      startOffset,
      endOffset,
      sizeBytes,
      maxTimestampMs,
      epochs,
      segmentId: markedSegmentId(randomUuid(random), view.clusterId, view.term.leaderEpoch),
      isTransactionIndexEmpty: sealed.transactionIndex === null,
      customMetadata: null,
      state: segmentState.copyStarted,
      brokerId: nodeId,
      eventTimestampMs: clock.wallMs(),
    };
    attempt.current = segment;
    await metadata.publish(segment, [{ kind: 'segment', segment }]);
    return segment;
  }

  private async *records(
    link: OwnerLink,
    term: services.PartitionInEpoch,
    sealed: SealedSegment,
    watchdog: Watchdog,
  ): ByteStream {
    const { readSegment, counts, clock } = this.parts;
    const { baseOffset, nextOffset, sizeBytes } = sealed;
    const ofSegment = { ...term, segment: { baseOffset, nextOffset, sizeBytes } };
    let confirmedMs: number | undefined;
    const batches = new BatchStreamCheck(baseOffset, nextOffset, this.parts.checksum);
    let leftBytes = sizeBytes;
    try {
      for await (const piece of readSegment(sealed)) {
        // The first confirmation also proves that the open file is the segment that was described, and not a compacted
        // replacement.
        if (confirmedMs === undefined || clock.monotonicMs() - confirmedMs > confirmEveryMs) {
          if (!(await link.call(services.confirm, confirmedMs === undefined ? ofSegment : term)))
            throw new UploadSuperseded();
          confirmedMs = clock.monotonicMs();
        }
        leftBytes -= piece.length;
        // The check precedes the last piece, so the store never has a complete object with a corrupt batch.
        if (!batches.take(piece) || (leftBytes === 0 && !batches.isAtBoundary)) {
          await link.call(services.suspectSegment, { ...term, baseOffset });
          throw new Error(`${sealed.path} is corrupt near offset ${batches.nextOffset}, and must be repaired first`);
        }
        watchdog.suspend();
        const waitedMs = await this.rateLimiter.acquire(piece.length, (ms) => pause(clock, ms));
        counts.copyThrottledMs += waitedMs;
        watchdog.restart();
        yield piece;
      }
    } catch (error) {
      throw (await link.call(services.confirm, ofSegment)) ? error : new UploadSuperseded();
    }
  }
}
