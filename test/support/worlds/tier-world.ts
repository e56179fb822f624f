/** A model of one partition's leader, with a real `Tier` and an in-memory bucket and metadata topic. */

import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '#engine/base/clock.ts';
import { readAll } from '#engine/base/object-store.ts';
import { LocalLayout } from '#engine/buckets/local-layout.ts';
import type { SegmentBounds } from '#engine/log/retention/sealed-segments.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import { decodeRemoteEvent } from '#engine/remote/metadata-records.ts';
import type { ListedSegment } from '#engine/remote/partition-catalog.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import * as services from '#engine/remote/shard-services.ts';
import { Tier } from '#engine/remote/tier.ts';
import { emptyBatchFor } from '#engine/scrub/repair/made-batches.ts';
import type { Link } from '#engine/threads/link.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { MemoryBucket } from './memory-bucket.ts';
import { MemoryLogger } from './memory-logger.ts';
import { linkedPair, MemoryMetadataTopic } from './memory-metadata-topic.ts';
import { SteppedClock } from './stepped-clock.ts';

export const partition = { topic: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 0 };
const intervalMs = 1000;
const config = parseBrokerConfig(
  new Map([
    ...builtInProperties(),
    ['remote.log.manager.task.interval.ms', String(intervalMs)],
    ['rlmm.config.remote.log.metadata.topic.num.partitions', '1'],
  ]),
);

/** Each offset is stored as one empty batch. */
export const bytesPerOffset = batchHeaderBytes;

function records(baseOffset: number, sizeBytes: number): Uint8Array {
  const offsets = Array.from({ length: sizeBytes / bytesPerOffset }, (_, at) => baseOffset + at);
  return Buffer.concat(
    offsets.map((firstOffset) => emptyBatchFor({ firstOffset, nextOffset: firstOffset + 1 }, 0, checksum)),
  );
}

async function* readRecords(baseOffset: number, sizeBytes: number, isCorrupt: boolean) {
  const bytes = records(baseOffset, sizeBytes);
  if (isCorrupt) bytes[sizeBytes - 1]! ^= 1;
  yield bytes;
}

export class TierWorld {
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly bucket = new MemoryBucket();
  readonly store = new LocalLayout(this.bucket);
  readonly topic = new MemoryMetadataTopic(() => this.controllerOffset);
  private readonly random: SeededRandom;
  tier!: Tier;
  shardLink!: Link;
  hasHeartbeats = false;

  /** Sealed local segments. Each is deleted as soon as the tier allows it. */
  onDisk: SegmentBounds[] = [];
  logStartOffset = 0;
  logEndOffset = 0;
  epochs = [{ epoch: 0, startOffset: 0 }];
  isLeader = true;
  ledMetadataPartitions = [0];
  fate: services.TieringStatus = 'kept';
  statusOfOthers: services.TieringStatus = 'kept';
  /** The base offsets of corrupt segments, and of those for which the tier has requested a repair. */
  readonly corrupt = new Set<number>();
  readonly suspected = new Set<number>();
  rules = { retentionMs: -1, retentionBytes: -1, cleanupDelete: true, isCopyDisabled: false };
  dynamicConfigs: [string, string][] = [];
  controllerOffset = 0;
  imageOffset = 0;

  /** Counts the points before and after each write to the bucket or the topic. The thread dies at `diesAtStep`. */
  stepCount = 0;
  diesAtStep = -1;
  private life = { isOver: true };

  constructor(seed = 1) {
    this.random = new SeededRandom(seed);
  }

  seal(recordCount: number, segmentCount = 1): void {
    for (let left = segmentCount; left > 0; left--) {
      const baseOffset = this.logEndOffset;
      this.logEndOffset += recordCount;
      this.onDisk.push({ baseOffset, nextOffset: this.logEndOffset, sizeBytes: recordCount * bytesPerOffset });
    }
  }

  /** Runs for `rounds` intervals, restarting the thread if it has died. */
  async run(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      if (this.life.isOver) this.start();
      this.clock.advance(intervalMs);
      do await setImmediate();
      while (this.clock.fireDue());
    }
  }

  kill(): void {
    this.life.isOver = true;
  }

  /** The segments that a newly started broker would find. */
  get segments(): readonly ListedSegment[] {
    const catalog = new Catalog();
    for (const { startOffset, values } of this.topic.partitions) {
      for (const [at, value] of values.entries()) catalog.replay(decodeRemoteEvent(value), startOffset + at);
    }
    return catalog.of(partition)?.segments ?? [];
  }

  get ranges(): string[] {
    return this.segments.map(({ startOffset, endOffset }) => `${startOffset}-${endOffset}`);
  }

  private get localLogStartOffset(): number {
    return Math.max(this.logStartOffset, this.onDisk[0]?.baseOffset ?? this.logEndOffset);
  }

  /** Asserts that every record from the log start offset on is on disk, or intact in a finished segment. */
  async assertNothingLost(): Promise<void> {
    const { segments, localLogStartOffset } = this;
    for (let offset = this.logStartOffset; offset < localLogStartOffset; ) {
      const segment = segments.find(
        (each) => each.state === segmentState.copyFinished && each.startOffset <= offset && offset <= each.endOffset,
      );
      assert.ok(segment !== undefined, `offset ${offset} is lost`);
      const bytes = await readAll(this.store.fetch(segment, { startBytes: 0 }), 1 << 20, 'a segment');
      assert.deepEqual([...bytes], [...records(segment.startOffset, segment.sizeBytes)]);
      offset = segment.endOffset + 1;
    }
  }

  /** Asserts that all segments are finished, and that the bucket contains exactly their objects. */
  assertNoLeftovers(): void {
    const { segments } = this;
    assert.ok(segments.every(({ state }) => state === segmentState.copyFinished));
    const keys = segments.flatMap((segment) => this.store.keysOf(segment));
    assert.deepEqual([...this.bucket.contents.keys()].sort(), keys.sort());
  }

  private start(): void {
    const life = { isOver: false };
    this.life = life;
    const clock: Clock = {
      wallMs: () => this.clock.wallMs(),
      monotonicMs: () => this.clock.monotonicMs(),
      schedule: (ms, fire) => this.clock.schedule(ms, () => life.isOver || fire()),
    };
    const step = async (): Promise<void> => {
      life.isOver ||= this.stepCount++ === this.diesAtStep;
      if (life.isOver) await new Promise(() => {});
    };
    const mortal = <T extends object>(target: T, writes: readonly string[]): T =>
      new Proxy(target, {
        get: (_, name) => {
          const member = Reflect.get(target, name);
          if (typeof member !== 'function') return member;
          if (!writes.includes(String(name))) return member.bind(target);
          return (...all: unknown[]) => step().then(() => member.apply(target, all).finally(step));
        },
      });
    const { shardLink, tierLink } = linkedPair(clock);
    this.shardLink = shardLink;
    this.serve(shardLink);
    this.tier = new Tier(config, [tierLink], {
      clock,
      checksum,
      compression,
      random: this.random,
      logger: this.logger,
      store: new LocalLayout(mortal(this.bucket, ['put', 'delete'])),
      ...(this.hasHeartbeats && { heartbeats: this.bucket }),
      topic: mortal(this.topic, ['append', 'deleteBefore']),
      readSegment: ({ path, sizeBytes }) => readRecords(Number(path), sizeBytes, this.corrupt.has(Number(path))),
    });
    shardLink.open();
    this.tier.start();
  }

  private serve(link: Link): void {
    const leaderEpoch = (): number => this.epochs.at(-1)!.epoch;
    const leads = (term: services.PartitionInEpoch): boolean => this.isLeader && term.leaderEpoch === leaderEpoch();
    link.serveAsync(services.survey, async () => ({
      replicas: this.fate === 'kept' ? [partition] : [],
      hasTieredTopics: true,
      brokerCount: 1,
      ledMetadataPartitions: this.ledMetadataPartitions,
      dynamicConfigs: { cluster: this.dynamicConfigs, broker: [] },
    }));
    link.serveAsync(services.fatesOf, async (all) => ({
      imageOffset: this.imageOffset,
      fates: all.map(({ topicId }) => (topicId === partition.topicId ? this.fate : this.statusOfOthers)),
    }));
    link.serveAsync(services.look, async () => {
      const { isLeader, rules, logStartOffset, localLogStartOffset, logEndOffset, epochs } = this;
      const term = { ...partition, leaderEpoch: leaderEpoch() };
      return { term, clusterId: 'test', isLeader, rules, logStartOffset, localLogStartOffset, logEndOffset, epochs };
    });
    link.serveAsync(services.reportTiered, async ({ offset }) => {
      this.onDisk = this.onDisk.filter(({ nextOffset }) => nextOffset > Math.max(offset + 1, this.logStartOffset));
      const sealedBytes = this.onDisk.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      return { segmentCount: this.onDisk.length, sealedBytes, localOnlyBytes: sealedBytes };
    });
    link.serveAsync(services.nextSealed, async (term) => {
      const [first] = this.onDisk;
      if (first === undefined || !leads(term)) return null;
      const index = new Uint8Array(1);
      const indexes = { offsetIndex: index, timeIndex: index, transactionIndex: null, producerSnapshot: index };
      return { ...first, ...indexes, root: '', path: String(first.baseOffset), maxTimestampMs: this.clock.wallMs() };
    });
    link.serveAsync(services.recoverEpochs, async ({ epochs }) => {
      this.epochs = [...epochs, ...this.epochs.filter(({ epoch }) => epoch > epochs.at(-1)!.epoch)];
      return true;
    });
    link.serveAsync(services.suspectSegment, async ({ baseOffset }) => this.suspected.add(baseOffset).size > 0);
    link.serveAsync(services.confirm, async (term) => leads(term));
    link.serveAsync(services.raiseLogStart, async ({ offset, ...term }) => {
      if (leads(term)) this.logStartOffset = Math.max(this.logStartOffset, offset);
      return leads(term);
    });
  }
}
