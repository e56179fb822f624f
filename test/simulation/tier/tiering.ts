import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { batchBaseOffset, batchLastOffset, isIntactBatch } from '#engine/protocol/records/batch-view.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { AdminClient } from '../workload/admin-client.ts';
import { DataClient } from '../workload/data-client.ts';
import { dataTopic, type Records } from '../workload/records.ts';
import { TierWorld } from './tier-world.ts';

/** Events that occur only in seeds with tiered storage. */
export const tierPaths = [
  'a segment is tiered',
  'records are read from the tier',
  'a follower serves records from the tier',
  'a follower begins behind the tier',
  'segments are deleted from the tier',
  'a node dies at a step of the tier',
  'the bucket fails: forget',
  'the bucket fails: lost-response',
] as const;

/** Local segments are deleted as soon as they are tiered. */
export const tieredConfigs = [
  { name: 'remote.storage.enable', value: 'true' },
  { name: 'local.retention.bytes', value: '1' },
];

const settlingMs = 60_000;

/**
 * Runs alongside any workload. Repeatedly reads old records from random brokers, and finally checks that the bucket
 * contains exactly the objects in the catalog.
 */
export class Tiering {
  readonly world: TierWorld;
  private readonly cluster: Cluster;
  private readonly admin: AdminClient;
  private readonly client: DataClient;
  private readonly random: SeededRandom;
  /** The checksums of all batches that were served, by partition and offset. */
  private readonly served = new Map<string, number>();
  private isOver = false;

  constructor(cluster: Cluster, admin: AdminClient, random: SeededRandom, mayKill: boolean) {
    this.cluster = cluster;
    this.admin = admin;
    this.client = new DataClient(cluster);
    this.random = random;
    this.world = new TierWorld(cluster, cluster.world.chance(), mayKill);
  }

  /** The oldest of `records` may be deleted. With `isExact`, batches must be served exactly as written. */
  start(records: Records | null, isExact: boolean): void {
    const { scheduler } = this.cluster.world;
    const deletes = this.random.oneIn(2) ? records : null;
    const next = (): void => {
      if (this.isOver) return;
      this.readOld(isExact);
      if (deletes !== null && !this.cluster.world.isCalm && this.random.oneIn(20)) deletes.deleteOldest();
      scheduler.after(this.random.below(200), next);
    };
    scheduler.after(1000, next);
  }

  /** Runs last. Checks that the bucket has no orphans, and that deleting the topic leaves nothing behind. */
  async finish(look: () => void): Promise<void> {
    const { scheduler } = this.cluster.world;
    this.isOver = true;
    await this.until(look, () => this.describeProblems());
    const invisibility = this.cluster.world.handoffs?.invisibility;
    if (invisibility !== undefined) invisibility.isOver = true;
    this.world.isStillFaulty = true;
    const faultyUntilMs = scheduler.nowMs + 1500;
    const request = { topics: [{ name: dataTopic }], timeoutMs: 2000 };
    await this.until(look, () => {
      this.world.isStillFaulty = scheduler.nowMs < faultyUntilMs;
      const { leader, hasTopic } = this.cluster;
      if (hasTopic) this.admin.ask(leader!.id, apiKey.DeleteTopics, 6, request, () => {});
      const { size } = this.world.bucket.contents;
      return this.describeProblems() ?? (size > 0 ? `${size} objects of the deleted topic are left` : null);
    });
  }

  private async until(look: () => void, amiss: () => string | null): Promise<void> {
    const { scheduler } = this.cluster.world;
    const endMs = scheduler.nowMs + settlingMs;
    for (let found = amiss(); found !== null; found = amiss()) {
      if (scheduler.nowMs >= endMs) throw new InvariantViolated('the bucket has what the catalogue names', found);
      await scheduler.run(scheduler.nowMs + 250, look);
    }
  }

  private describeProblems(): string | null {
    const { bucket } = this.world;
    const store = new AivenLayout(bucket);
    const segments = [...this.world.catalog().partitions()].flatMap((partition) => partition.segments);
    const unfinished = segments.find(({ state }) => state !== segmentState.copyFinished);
    if (unfinished !== undefined) return `${store.keysOf(unfinished)[0]} stays in state ${unfinished.state}`;
    const named = new Set(segments.flatMap((segment) => store.keysOf(segment)));
    const orphan = bucket.contents.keys().find((key) => !named.has(key));
    if (orphan !== undefined) return `${orphan} is an orphan`;
    const lost = named.values().find((key) => !bucket.contents.has(key));
    return lost === undefined ? null : `${lost} is lost`;
  }

  private readOld(isExact: boolean): void {
    const { brokers, setup, world } = this.cluster;
    const node = brokers[this.random.below(brokers.length)]!;
    const index = this.random.below(setup.dataPartitions);
    const replica = () =>
      node.data
        ?.live()
        .find(({ identity, isOnline }) => identity.topic === dataTopic && identity.partition === index && isOnline);
    const partition = replica();
    if (partition === undefined || partition.log.localLogStartOffset === partition.log.logStartOffset) return;
    const { logStartOffset, localLogStartOffset } = partition.log;
    const offset = logStartOffset + this.random.below(localLogStartOffset - logStartOffset);
    this.client.fetch(node.id, dataTopic, index, offset, (fetched) => {
      if (fetched === null) return;
      if (fetched.errorCode !== 0) world.coverage.count(`a read of the tier fails: ${errorName(fetched.errorCode)}`);
      if (fetched.errorCode === errorCode.CORRUPT_MESSAGE)
        throw new InvariantViolated('the tier is intact', `${offset}`);
      if (fetched.records.length === 0) return;
      world.coverage.count('records are read from the tier');
      if (partition.role === 'follower') world.coverage.count('a follower serves records from the tier');
      if (isExact) this.compare(index, offset, fetched.records);
    });
  }

  private compare(index: number, offset: number, records: Uint8Array): void {
    const invariant = 'no offset is served twice with other bytes';
    const walk = new BatchWalk(records);
    for (let next = offset; walk.next(); next = batchLastOffset(records, walk.at) + 1) {
      const baseOffset = batchBaseOffset(records, walk.at);
      const isInPlace = baseOffset <= next && batchLastOffset(records, walk.at) >= next;
      if (!isInPlace || !isIntactBatch(records, walk.at, records.length, checksum)) {
        throw new InvariantViolated(
          invariant,
          `the batch for ${next} of ${index} begins at ${baseOffset}, or is damaged`,
        );
      }
      const sum = checksum.crc32c(records.subarray(walk.at, walk.at + walk.sizeBytes));
      const key = `${baseOffset} of ${index}`;
      if ((this.served.get(key) ?? sum) !== sum) throw new InvariantViolated(invariant, key);
      this.served.set(key, sum);
    }
  }
}
