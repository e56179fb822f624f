import { Backoff } from '../base/backoff.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { pause } from '../base/pause.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Catalog } from './catalog.ts';
import type { TierHealth } from './health.ts';
import {
  decodeRemoteEvent,
  encodeRemoteEvent,
  metadataPartitionOf,
  type RemoteEvent,
  remoteMetadataTopic,
} from './metadata-records.ts';
import type { MetadataTopic, MetadataTopicRecord, MetadataTopicShape } from './metadata-topic.ts';
import { provenLogStart } from './missing-offsets.ts';
import type { PartitionCatalog } from './partition-catalog.ts';
import type { TieredPartition } from './segment-metadata.ts';

/** A retriable error: the catalog is not loaded, or is lagging. */
class TierNotReady extends Error {}

export interface TierMetadataOptions {
  readonly topic: MetadataTopic;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly health: TierHealth;
  /** How long a write waits until it is read back. */
  readonly waitMs: number;
  /** The initial retry backoff. */
  readonly retryMs: number;
  readonly onLoaded: () => void;
}

const longestRetryMs = 5000;
/** The topic has no leaders while a cluster starts, so failures are not reported during this time. */
const startGraceMs = 30_000;

type PartitionName = Omit<TieredPartition, 'topic'>;

/**
 * The copy of the catalog on this broker.
 *
 *     not started -> loading <-> loaded
 *
 * It loads again if records were deleted before it had read them, or if the topic was recreated. It can be closed in
 * any state. Invariants:
 * - The catalog changes only by events that are read from the topic, including those that this broker wrote.
 * - The catalog is available only while it is loaded, so a segment never seems to be missing because it was not read
 *   yet.
 */
export class TierMetadata {
  private readonly options: TierMetadataOptions;
  private loaded = new Catalog();
  /** The next offset to read in each metadata partition, and its end offset when loading began. */
  private positions: number[] = [];
  private endsAtStart: number[] = [];
  private readonly waiting = new Set<() => void>();
  private isLoaded = false;
  private isFollowing = false;
  private isClosed = false;

  constructor(options: TierMetadataOptions) {
    this.options = options;
  }

  get isReady(): boolean {
    return this.isLoaded;
  }

  /** Throws TierNotReady. */
  get catalog(): Catalog {
    if (!this.isLoaded) throw new TierNotReady(`${remoteMetadataTopic} is not loaded yet`);
    return this.loaded;
  }

  /** Undefined if the partition has no segments in the tier. Throws TierNotReady. */
  partition(partition: PartitionName): PartitionCatalog | undefined {
    return this.catalog.of(partition);
  }

  /** The offset from which the log must be readable: below it, segments were deleted. Throws TierNotReady. */
  provenLogStart(partition: PartitionName, logStartOffset: number): number {
    return provenLogStart(this.catalog.deletedRanges(partition), logStartOffset);
  }

  /** The metadata partition that stores the events of `partition`. */
  homeOf(partition: PartitionName): number {
    if (!this.isLoaded) throw new TierNotReady(`${remoteMetadataTopic} is not loaded yet`);
    return metadataPartitionOf(partition, this.positions.length);
  }

  position(home: number): number {
    return this.positions[home] ?? 0;
  }

  /** Loads the topic and follows it until `close`. It is created first if it does not exist. Later calls do nothing. */
  start(shape: () => MetadataTopicShape): void {
    if (this.isFollowing) return;
    this.isFollowing = true;
    void this.follow(shape);
  }

  close(): void {
    this.isClosed = true;
  }

  /** Resolves when the catalog has all that was written about the partition before the call. */
  async catchUp(partition: PartitionName): Promise<void> {
    const home = this.homeOf(partition);
    const [endOffset] = await this.options.topic.offsets([home], 'latest');
    await this.awaitOffset(home, endOffset);
  }

  /** Resolves when the events are durable and in the catalog. After a rejection some of them may still arrive. */
  async publish(partition: PartitionName, events: readonly RemoteEvent[]): Promise<void> {
    if (events.length === 0) return;
    const home = this.homeOf(partition);
    await this.awaitOffset(home, (await this.options.topic.append(home, events.map(encodeRemoteEvent))) + 1);
  }

  private awaitOffset(home: number, offset: number): Promise<void> {
    const { clock, waitMs } = this.options;
    const isReached = (): boolean => this.isLoaded && this.position(home) >= offset;
    if (isReached()) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const late = clock.schedule(waitMs, () => {
        this.waiting.delete(look);
        reject(new TierNotReady(`${remoteMetadataTopic}-${home} was not read up to ${offset} within ${waitMs} ms`));
      });
      const look = (): void => {
        if (!isReached()) return;
        late.cancel();
        this.waiting.delete(look);
        resolve();
      };
      this.waiting.add(look);
    });
  }

  private async follow(shape: () => MetadataTopicShape): Promise<void> {
    const { topic, clock, health, retryMs } = this.options;
    const startedMs = clock.monotonicMs();
    const backoff = new Backoff(Math.max(1, retryMs), longestRetryMs);
    let isChecked = false;
    while (!this.isClosed) {
      try {
        if (!isChecked) await this.check(shape);
        isChecked = true;
        this.applyRecords([]);
        this.applyRecords(await topic.read(this.positions));
        backoff.reset();
        health.succeeded('metadata');
      } catch (error) {
        if (this.isClosed) return;
        isChecked = false;
        if (this.isLoaded || clock.monotonicMs() - startedMs > startGraceMs) health.failed('metadata', error);
        await pause(clock, backoff.nextMs());
      }
    }
  }

  /** Reloads from the start if unread records were deleted or the topic was recreated. */
  private async check(shape: () => MetadataTopicShape): Promise<void> {
    const { topic } = this.options;
    let length = await topic.partitionCount();
    if (length === 0) {
      await topic.create(shape());
      length = await topic.partitionCount();
    }
    if (length === 0) throw new TierNotReady(`${remoteMetadataTopic} does not exist yet`);
    const partitions = Array.from({ length }, (_, partition) => partition);
    const starts = await topic.offsets(partitions, 'earliest');
    const ends = await topic.offsets(partitions, 'latest');
    const fits = (position: number, at: number): boolean => position >= starts[at] && position <= ends[at];
    if (this.positions.length === length && this.positions.every(fits)) return;
    this.isLoaded = false;
    this.loaded = new Catalog();
    this.positions = starts;
    this.endsAtStart = ends;
  }

  private applyRecords(records: readonly MetadataTopicRecord[]): void {
    const { logger, onLoaded } = this.options;
    for (const { partition, offset, value } of records) {
      this.positions[partition] = offset + 1;
      try {
        this.loaded.replay(decodeRemoteEvent(value ?? new Uint8Array(0)), offset);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        this.options.health.failed(
          'metadata',
          new Error(
            `the record at offset ${offset} of ${remoteMetadataTopic}-${partition} was skipped: ${error.message}`,
          ),
          'records',
        );
      }
    }
    if (!this.isLoaded && this.positions.every((position, at) => position >= this.endsAtStart[at])) {
      this.isLoaded = true;
      const segments = this.loaded.partitions().reduce((sum, each) => sum + each.segments.length, 0);
      logger.info({ segments }, 'the list of tiered segments is loaded');
      onLoaded();
    }
    for (const look of [...this.waiting]) look();
  }
}
