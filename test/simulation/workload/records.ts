import type { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchBaseOffset, isIntactBatch } from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { checkInSync } from '../checkers/in-sync-has-all.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { DataClient, Fetched } from './data-client.ts';
import { PartitionLeaders } from './partition-leaders.ts';

export const dataTopic = 'data';
/** A topic with unclean leader election enabled. */
export const uncleanTopic = 'unclean';
/** Nothing is produced to this topic, so its unclean elections lose no records. */
export const uncleanWanted = {
  name: uncleanTopic,
  numPartitions: 2,
  replicationFactor: 2,
  assignments: [],
  configs: [
    { name: 'min.insync.replicas', value: '1' },
    { name: 'unclean.leader.election.enable', value: 'true' },
  ],
};
const invariant = 'acknowledged records stay';

interface PartitionModel {
  /** Acknowledged values by offset. */
  readonly acknowledged: Map<number, string>;
  /** Consumed values by offset. */
  readonly read: Map<number, string>;
  nextRead: number;
  /** The highest offset requested in DeleteRecords. */
  deletedBelow: number;
  isReading: boolean;
  /** The error code of the last fetch, or null if it got no response. */
  lastError: number | null;
  /** The next sequence number of the partition's main producer, which retries until it is acknowledged. */
  nextSequence: number;
  isInsisting: boolean;
}

/** Errors after which a batch is retried. */
const retriable: ReadonlySet<number> = new Set([
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.NOT_ENOUGH_REPLICAS,
  errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.KAFKA_STORAGE_ERROR,
]);
/** The first producer ID for producers that send only one batch. */
const firstBriefProducer = 1_000;

/** Produces numbered records with acks=all, consumes them, and tracks which ones must never be lost. */
export class Records {
  readonly #cluster: Cluster;
  readonly #client: DataClient;
  readonly #random: SeededRandom;
  readonly #partitions: PartitionModel[] = [];
  readonly #leaders: PartitionLeaders;
  #next = 0;
  #isRereading = false;
  acknowledged = 0;
  /** Whether a partition is currently being kept idle. */
  isLeftAlone: (index: number) => boolean = () => false;

  constructor(cluster: Cluster, client: DataClient, random: SeededRandom, partitions: number) {
    this.#cluster = cluster;
    this.#client = client;
    this.#random = random;
    this.#leaders = new PartitionLeaders(cluster, random);
    for (let index = 0; index < partitions; index++) {
      this.#partitions.push({
        acknowledged: new Map(),
        read: new Map(),
        nextRead: 0,
        deletedBelow: 0,
        isReading: false,
        lastError: 0,
        nextSequence: 0,
        isInsisting: false,
      });
    }
  }

  /** Produces a batch to one partition if `mayProduce`, and continues consuming all partitions. */
  act(mayProduce: boolean): void {
    const index = this.#random.below(this.#partitions.length);
    const chosen = this.#partitions[index]!;
    if (mayProduce && !this.isLeftAlone(index)) {
      this.#produce(index, chosen);
      if (!chosen.isInsisting) this.#produceWithRetries(index, chosen);
    }
    for (const [each, model] of this.#partitions.entries()) {
      if (!model.isReading && !(mayProduce && this.isLeftAlone(each))) this.#read(each, model);
    }
  }

  /** Produces one batch over a new connection, because an idle one cannot detect that its peer lost power. */
  produceAt(nodeId: number, index: number, onResponse: (code: number) => void): void {
    this.#client.disconnect(nodeId);
    const values = this.#newValues();
    const records = batchOf(values, firstBriefProducer + this.#next, 0);
    this.#send(index, this.#partitions[index]!, values, records, onResponse, nodeId);
  }

  /** Sends one batch from a new producer, without retries. Every replica with the batch must retain that producer. */
  #produce(index: number, model: PartitionModel): void {
    const values = this.#newValues();
    const producerId = firstBriefProducer + this.#next;
    this.#send(index, model, values, batchOf(values, producerId, 0), () => {});
  }

  /** Sends a batch, and retries until it is acknowledged. */
  #produceWithRetries(index: number, model: PartitionModel): void {
    const { scheduler, leaders } = this.#cluster.world;
    const values = this.#newValues();
    const records = batchOf(values, index, model.nextSequence);
    model.isInsisting = true;
    const attempt = (): void => {
      const asked = leaders.of(index);
      this.#send(index, model, values, records, (code, by) => {
        if (code === 0) {
          model.nextSequence += values.length;
          model.isInsisting = false;
          return;
        }
        // A stale leader may lack the producer's earlier batches.
        const isOfLeader = by === asked.leader && leaders.of(index).leaderEpoch === asked.leaderEpoch;
        if (isOfLeader && !retriable.has(code)) {
          throw new InvariantViolated('a producer may send again', `${errorName(code)} to ${values} of ${index}`);
        }
        scheduler.after(20 + this.#random.below(200), attempt);
      });
    };
    attempt();
  }

  #newValues(): string[] {
    return Array.from({ length: 1 + this.#random.below(3) }, () => `v${this.#next++}`);
  }

  #send(
    index: number,
    model: PartitionModel,
    values: readonly string[],
    records: Uint8Array,
    onResponse: (code: number, by: number) => void,
    to = this.#leaders.of(index),
  ): void {
    const { coverage } = this.#cluster.world;
    this.#client.produce(to, dataTopic, index, records, (produced) => {
      const code = produced?.errorCode ?? errorCode.REQUEST_TIMED_OUT;
      if (produced === null) coverage.count('produce without a response');
      else if (code !== 0) coverage.count(`produce refused: ${errorName(code)}`);
      else {
        this.acknowledged++;
        coverage.count('produce acknowledged');
        for (const [at, value] of values.entries()) this.#acknowledge(index, model, produced.baseOffset + at, value);
        checkInSync(this.#cluster, index, produced.baseOffset + values.length);
      }
      if (code !== 0) this.#leaders.forget(index);
      onResponse(code, to);
    });
  }

  #acknowledge(index: number, model: PartitionModel, offset: number, value: string): void {
    const other = model.acknowledged.get(offset) ?? model.read.get(offset);
    if (other !== undefined && other !== value) {
      throw new InvariantViolated(invariant, `${index} acknowledges ${value} at ${offset}, where ${other} was`);
    }
    model.acknowledged.set(offset, value);
  }

  #read(index: number, model: PartitionModel): void {
    model.isReading = true;
    const { nextRead } = model;
    this.#client.fetch(this.#leaders.of(index), dataTopic, index, nextRead, (fetched) => {
      model.isReading = false;
      // The position was reset while this fetch was in flight.
      if (model.nextRead !== nextRead) return;
      model.lastError = fetched?.errorCode ?? null;
      if (fetched === null || fetched.errorCode !== 0) this.#leaders.forget(index);
      else this.#take(index, model, fetched);
      // A response has at most one segment, so one fetch for each `act` would not finish a log of small segments in time.
      if (this.#isRereading && model.nextRead > nextRead) this.#read(index, model);
    });
  }

  #take(index: number, model: PartitionModel, { records }: Fetched): void {
    for (const [offset, value] of recordsIn(records)) {
      if (offset < model.nextRead) continue;
      const known = model.read.get(offset) ?? model.acknowledged.get(offset);
      if (known !== undefined && known !== value) {
        throw new InvariantViolated(invariant, `${index} gives ${value} at ${offset}, where ${known} was`);
      }
      model.read.set(offset, value);
      model.nextRead = offset + 1;
    }
  }

  /** Requests deletion of some consumed records. Whatever the response, they are no longer required to exist. */
  deleteOldest(): void {
    const index = this.#random.below(this.#partitions.length);
    const model = this.#partitions[index]!;
    model.deletedBelow += this.#random.below(1 + ((model.nextRead - model.deletedBelow) >> 1));
    this.#client.deleteRecords(this.#leaders.of(index), dataTopic, index, model.deletedBelow);
  }

  /** Reads everything once more, from the start. */
  rereadAll(): void {
    this.#isRereading = true;
    for (const model of this.#partitions) model.nextRead = model.deletedBelow;
    for (const model of this.#partitions) model.read.clear();
  }

  /** Each partition's end offset, counting only acknowledged records. */
  get ends(): number[] {
    return this.#partitions.map(({ acknowledged }) => Math.max(0, ...[...acknowledged.keys()].map((at) => at + 1)));
  }

  get isRead(): boolean {
    return this.#partitions.every(({ acknowledged, nextRead }) =>
      [...acknowledged.keys()].every((at) => at < nextRead),
    );
  }

  whatIsMissing(): string {
    const states = this.#partitions.map(
      ({ acknowledged, nextRead, lastError }, index) =>
        `${index}: read up to ${nextRead} of ${acknowledged.size}, last error ${lastError}`,
    );
    return states.join('; ');
  }

  /** Checks after the final read that every acknowledged record was present exactly once. */
  check(): void {
    for (const [index, { acknowledged, read, deletedBelow }] of this.#partitions.entries()) {
      for (const [offset, value] of acknowledged) {
        if (offset < deletedBelow || read.get(offset) === value) continue;
        throw new InvariantViolated(
          invariant,
          `${value} at ${offset} of ${index} is lost: ${read.get(offset)} is there`,
        );
      }
      const places = new Map<string, number>();
      for (const [offset, value] of read) {
        const before = places.get(value);
        if (before !== undefined) {
          throw new InvariantViolated('no record comes twice', `${value} is at ${before} and ${offset} of ${index}`);
        }
        places.set(value, offset);
      }
    }
  }
}

export function topicOf(image: MetadataImage, wanted = dataTopic): string | undefined {
  return [...image.committed.topics.values()].find(({ name }) => name === wanted)?.id;
}

function batchOf(values: readonly string[], producerId: number, baseSequence: number): Uint8Array {
  const builder = new BatchBuilder({ producerId: BigInt(producerId), producerEpoch: 0, baseSequence });
  for (const value of values) builder.append(1_700_000_000_000, null, new TextEncoder().encode(value));
  return builder.build(checksum);
}

function* recordsIn(bytes: Uint8Array): Generator<[number, string]> {
  const walk = new BatchWalk(bytes);
  const cursor = new RecordCursor();
  while (walk.next()) {
    // Like a real client, fetch again after a corrupt batch.
    if (!isIntactBatch(bytes, walk.at, bytes.length, checksum)) return;
    const baseOffset = batchBaseOffset(bytes, walk.at);
    cursor.openBatch(bytes, walk.at);
    while (cursor.next()) {
      const value = new TextDecoder().decode(bytes.subarray(cursor.valueAt, cursor.valueAt + cursor.valueLength));
      yield [baseOffset + cursor.offsetDelta, value];
    }
  }
}
