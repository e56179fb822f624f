/** An in-memory tier with both sides of the read path, and a partition whose records are all remote. */

import { setImmediate as turn } from 'node:timers/promises';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { completed } from '#engine/base/promised.ts';
import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { formatEpochs } from '#engine/log/epochs/epoch-checkpoint.ts';
import { OffsetIndex } from '#engine/log/indexes/offset-index.ts';
import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { encodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { ProducerTable } from '#engine/log/producers/producer-table.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { batchBaseOffset, batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import { TierCounts } from '#engine/remote/counts.ts';
import { TierHealth } from '#engine/remote/health.ts';
import { TierReads } from '#engine/remote/read/serve-reads.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';
import type { TierPage } from '#engine/replica/common/replica-tier.ts';
import { FetchWaiters } from '#engine/replica/partition/fetch-waiters.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { ShardReads } from '#engine/shard/remote/read/shard-reads.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { idOf } from '../../../../support/samples/tiered-segments.ts';
import { serverProperties } from '../../../../support/worlds/controller-fixture.ts';
import { logFixture, openTestLog, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { MemoryBucket } from '../../../../support/worlds/memory-bucket.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { linkedPair } from '../../../../support/worlds/memory-metadata-topic.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const identity = { topic: 'topic', topicId: testTopicId, partition: 0 };
const epochs = [{ epoch: 0, startOffset: 0 }];

export interface SegmentOptions {
  readonly maxTimestampMs?: number;
  readonly aborted?: readonly AbortedTransaction[];
  /** The segment's offset range, if compaction has removed its first or last records. */
  readonly covers?: readonly [first: number, last: number];
}

export class TierFixture {
  /** The segments below this offset are known to be deleted. */
  deletedBelow = 0;
  readonly clock = new SteppedClock();
  readonly bucket = new MemoryBucket();
  readonly health = new TierHealth(this.clock, new MemoryLogger());
  readonly reads: ShardReads;
  private readonly store = new AivenLayout(this.bucket);
  private readonly catalog = new Catalog();
  private endOffset = 0;

  constructor(properties: Readonly<Record<string, string>> = {}) {
    const { clock, store, health, catalog } = this;
    const { values } = parseBrokerConfig(new Map([...serverProperties, ...Object.entries(properties)]));
    const metadata = {
      isReady: true,
      partition: () => catalog.of(identity),
      catchUp: async () => {},
      provenLogStart: (_: unknown, offset: number) => Math.max(offset, this.deletedBelow),
    };
    const { shardLink, tierLink } = linkedPair(clock);
    const settings = () => values;
    new TierReads({ store, clock, settings, health, counts: new TierCounts(), checksum, compression, metadata }).serve(
      tierLink,
    );
    this.reads = new ShardReads(shardLink, clock, settings);
    for (const link of [shardLink, tierLink]) link.open();
    clock.advance(1);
  }

  /** Returns the segment's stored log bytes, which a test may corrupt. */
  async addSegment(batches: readonly Uint8Array[], options: SegmentOptions = {}): Promise<Uint8Array> {
    const { aborted = [], covers, maxTimestampMs = 1 } = options;
    const [startOffset, endOffset] = covers ?? [batchBaseOffset(batches[0], 0), batchLastOffset(batches.at(-1)!, 0)];
    const [offsets, transactions] = [new OffsetIndex(startOffset), new TransactionIndex()];
    let sizeBytes = 0;
    for (const batch of batches) {
      if (sizeBytes > 0) offsets.append(batchLastOffset(batch, 0), sizeBytes);
      sizeBytes += batch.length;
    }
    for (const transaction of aborted) transactions.append(transaction);
    const segment: RemoteSegment = {
      ...identity,
      segmentId: idOf(String(startOffset)),
      startOffset,
      endOffset,
      sizeBytes,
      maxTimestampMs,
      epochs: [{ epoch: 0, startOffset }],
      isTransactionIndexEmpty: aborted.length === 0,
      customMetadata: null,
      state: segmentState.copyFinished,
      brokerId: 1,
      eventTimestampMs: 1,
    };
    await this.store.copy(
      { ...segment, leaderEpochs: segment.epochs },
      {
        log: joinedBytes(batches),
        offset: offsets.table.unpersisted(),
        time: new Uint8Array(0),
        transaction: aborted.length === 0 ? null : transactions.table.unpersisted(),
        producerSnapshot: encodeProducerSnapshot(new ProducerTable(), checksum),
        leaderEpoch: formatEpochs(epochs),
      },
    );
    this.catalog.replay({ kind: 'segment', segment }, 0);
    this.endOffset = endOffset + 1;
    return this.bucket.contents.get(this.store.keysOf(segment).find((key) => key.endsWith('.log'))!)!.bytes;
  }

  /** A replica whose local log starts after the tiered segments. It implements only what reads need. */
  async partition(known = epochs): Promise<Partition> {
    const log = await openTestLog(new SimulatedDisk(), logFixture(), { config: { isTiered: true } });
    const beginning = { logStartOffset: 0, localLogStartOffset: this.endOffset, epochs: known, producerSnapshot: null };
    await completed((done) => log.beginWith(beginning, done));
    return { identity, log, waiters: new FetchWaiters(), isOnline: true, readError: () => 0 } as unknown as Partition;
  }

  /** Advances time in steps, draining promises in between. */
  async pass(ms: number, stepMs = 1): Promise<void> {
    for (let left = ms; left > 0; left -= stepMs) {
      this.clock.advance(stepMs);
      await turn();
    }
  }

  /** Waits as a fetch does, until the partition's waiters are notified of a page or an error; null if `waitMs` pass. */
  async fetch(partition: Partition, offset: number, { readsCommitted = false, maxBytes = 1, waitMs = 20 } = {}) {
    const look = () => this.reads.page(partition, offset, maxBytes, readsCommitted);
    let found = look();
    const watch = partition.waiters.begin(() => (found ??= look()));
    for (let left = waitMs; found === null && left > 0; left -= waitMs / 20) await this.pass(waitMs / 20, waitMs / 20);
    watch.end();
    return found as TierPage | number | null;
  }

  /** Fetches a page, and consumes all of it. */
  async take(...[partition, ...rest]: Parameters<TierFixture['fetch']>): Promise<TierPage> {
    const page = await this.fetch(partition, ...rest);
    if (page === null || typeof page === 'number') throw new Error(`no page at ${rest[0]}: ${page}`);
    this.reads.served(partition, page, page.upTo);
    return page;
  }
}
