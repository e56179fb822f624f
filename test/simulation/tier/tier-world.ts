import type { Clock } from '#engine/base/clock.ts';
import { type Body, type StopSignal, StoreError, type StoreFailure } from '#engine/base/object-store.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import { decodeRemoteEvent } from '#engine/remote/metadata-records.ts';
import type { MetadataTopic } from '#engine/remote/metadata-topic.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { type BucketCall, type BucketFault, MemoryBucket } from '../../support/worlds/memory-bucket.ts';
import { MemoryMetadataTopic } from '../../support/worlds/memory-metadata-topic.ts';
import type { Cluster } from '../cluster/cluster.ts';

const failures: readonly StoreFailure[] = ['forbidden', 'full', 'throttled', 'unreachable'];
const restartMs = 700;

/** Verifies each write, as the S3 and directory stores do. */
class ConfirmingBucket extends MemoryBucket {
  override async put(key: string, body: Body, signal?: StopSignal): Promise<number> {
    const sizeBytes = await super.put(key, body, signal);
    if ((await this.head(key, signal))?.sizeBytes === sizeBytes) return sizeBytes;
    throw new StoreError('damaged', `${key} was written, and is not there`);
  }
}

/**
 * The bucket and `__remote_log_metadata`, shared by all nodes. Each call takes time, may fail before or after taking
 * effect, and may kill the calling node.
 */
export class TierWorld {
  readonly bucket = new MemoryBucket();
  /** Keeps injecting faults even when the rest of the world is calm. */
  isStillFaulty = false;
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly mayKill: boolean;
  private readonly spreadMs: number;
  private readonly faultOneIn: number;
  private readonly killOneIn: number;
  private unavailableUntilMs = 0;
  private readonly topic = new MemoryMetadataTopic(() => this.committedImageOffset());

  constructor(cluster: Cluster, random: SeededRandom, mayKill: boolean) {
    this.cluster = cluster;
    this.random = random;
    this.mayKill = mayKill;
    this.spreadMs = [2, 20, 80][random.below(3)]!;
    this.faultOneIn = [8, 30, 200][random.below(3)]!;
    this.killOneIn = [40, 150, 1000][random.below(3)]!;
  }

  /** Returns the catalog that a node would build by reading the topic now. */
  catalog(): Catalog {
    const catalog = new Catalog();
    for (const { startOffset, values } of this.topic.partitions) {
      for (const [at, value] of values.entries()) catalog.replay(decodeRemoteEvent(value), startOffset + at);
    }
    return catalog;
  }

  /** `clock` belongs to one incarnation of the node, so a dead process's calls never complete. */
  storeOf(nodeId: number, clock: Clock): SegmentStore {
    const bucket = Object.assign(new ConfirmingBucket(() => clock.wallMs()), { contents: this.bucket.contents });
    bucket.pieceBytes = 300;
    bucket.fault = async (call) => {
      await this.step(nodeId, clock);
      const fault = this.bucketFault(call);
      if (fault !== null) this.cluster.world.coverage.count(`the bucket fails: ${fault}`);
      return fault;
    };
    return new AivenLayout(bucket, { chunkBytes: 1024 });
  }

  topicOf(nodeId: number, clock: Clock): MetadataTopic {
    const call = async <T>(act: () => Promise<T>, isStep = false): Promise<T> => {
      await (isStep ? this.step(nodeId, clock) : this.wait(clock, this.random.below(this.spreadMs)));
      if (this.isFaulty && this.random.oneIn(4 * this.faultOneIn)) throw new Error('the topic has no leader');
      const result = await act();
      await (isStep ? this.step(nodeId, clock) : this.wait(clock, this.random.below(this.spreadMs)));
      if (this.isFaulty && this.random.oneIn(4 * this.faultOneIn))
        throw new Error('a response from the topic was lost');
      return result;
    };
    const { topic } = this;
    return {
      partitionCount: () => call(() => topic.partitionCount()),
      create: (shape) => call(() => topic.create(shape)),
      offsets: (partitions, at) => call(() => topic.offsets(partitions, at)),
      read: (positions) => call(() => topic.read(positions)),
      append: (partition, values) => call(() => topic.append(partition, values), true),
      deleteBefore: (partition, offset) => call(() => topic.deleteBefore(partition, offset), true),
      committedImageOffset: () => call(() => topic.committedImageOffset()),
    };
  }

  private committedImageOffset(): number {
    if (this.cluster.leader === undefined) throw new Error('there is no active controller');
    return Math.max(...this.cluster.nodes.map(({ quorum }) => quorum?.image.committed.offset ?? -1));
  }

  private get isFaulty(): boolean {
    return !this.cluster.world.isCalm || this.isStillFaulty;
  }

  private wait(clock: Clock, delayMs: number): Promise<void> {
    return new Promise((resolve) => clock.schedule(delayMs, resolve));
  }

  /** Simulates a call's latency, during which the node may be killed. */
  private step(nodeId: number, clock: Clock): Promise<void> {
    const { scheduler, coverage, trace } = this.cluster.world;
    if (this.isFaulty && this.mayKill && this.random.oneIn(this.killOneIn)) {
      const node = this.cluster.node(nodeId);
      coverage.count('a node dies at a step of the tier');
      trace.note(`${nodeId}: is killed at a step of the tier`);
      scheduler.after(0, () => node.kill());
      scheduler.after(this.random.below(3 * restartMs), () => node.start());
    }
    const isSlow = this.isFaulty && this.random.oneIn(10 * this.faultOneIn);
    return this.wait(clock, 0.1 + this.random.below(isSlow ? 4000 : this.spreadMs));
  }

  private bucketFault(call: BucketCall): BucketFault {
    const { random } = this;
    const { nowMs } = this.cluster.world.scheduler;
    if (!this.isFaulty) return null;
    if (random.oneIn(20 * this.faultOneIn)) this.unavailableUntilMs = nowMs + random.below(2000);
    if (nowMs < this.unavailableUntilMs) return 'unreachable';
    if (!random.oneIn(this.faultOneIn)) return null;
    if (call === 'put' && random.oneIn(3)) return 'forget';
    return random.oneIn(2) ? 'lost-response' : failures[random.below(failures.length)]!;
  }
}
