import { errorCode } from '#engine/protocol/errors.ts';
import { delayedBatch, type SampleRecord, type SeenRecord, seenIn } from '../../support/samples/delayed-batches.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { DataClient } from './data-client.ts';
import { PartitionLeaders } from './partition-leaders.ts';
import { dataTopic } from './records.ts';

export const delayedConfigs = [{ name: 'millrace.delayed.delivery', value: 'true' }];

export const delayPaths = [
  'a delayed record is delivered',
  'a delayed record is delivered by another leader',
  'a batch has waiting and plain records',
  'a batch with waiting records is sent again',
] as const;

const wallStartMs = 1_700_000_000_000;
const longestDelayMs = 3_000;

interface SentRecord {
  readonly partition: number;
  /** The earliest delivery time on the simulation's clock, or 0 for a plain record. */
  readonly dueMs: number;
  /** The offset and the acknowledging leader, once the record is acknowledged. */
  offset: number | null;
  leader: number;
}

interface PartitionModel {
  /** The consumed records by value: `ever` as first read, and `seen` in the current pass. */
  readonly ever: Map<string, SeenRecord>;
  readonly seen: Set<string>;
  nextRead: number;
  isReading: boolean;
  /** From the last fetch response. */
  highWatermark: number;
  nextSequence: number;
  isInsisting: boolean;
}

/**
 * Replaces `Records` with a mix of delayed and plain records. A consumer must eventually receive each record exactly
 * once, and never early.
 */
export class DelayedRecords {
  acknowledged = 0;
  private readonly cluster: Cluster;
  private readonly client: DataClient;
  private readonly random: SeededRandom;
  private readonly leaders: PartitionLeaders;
  /** Brokers use their own clocks, so early delivery cannot be checked if those clocks jump. */
  private readonly hasAccurateClocks: boolean;
  private readonly sent = new Map<string, SentRecord>();
  private readonly partitions: PartitionModel[];

  constructor(cluster: Cluster, random: SeededRandom, hasTrueClocks: boolean) {
    this.cluster = cluster;
    this.client = new DataClient(cluster);
    this.random = random;
    this.leaders = new PartitionLeaders(cluster, random);
    this.hasAccurateClocks = hasTrueClocks;
    this.partitions = Array.from({ length: cluster.setup.dataPartitions }, () => {
      const reading = { ever: new Map(), seen: new Set<string>(), nextRead: 0, isReading: false, highWatermark: -1 };
      return { ...reading, nextSequence: 0, isInsisting: false };
    });
  }

  act(mayProduce: boolean): void {
    const { world, nodes } = this.cluster;
    if (world.isCalm) for (const { time } of nodes) time.wallOffsetMs = 0;
    const index = this.random.below(this.partitions.length);
    if (mayProduce) this.produce(index, this.partitions[index]!);
    for (const [each, model] of this.partitions.entries()) if (!model.isReading) this.read(each, model);
  }

  /** The partition's main producer retries until its batch is acknowledged. Meanwhile, other producers send once. */
  private produce(index: number, model: PartitionModel): void {
    const { scheduler, coverage } = this.cluster.world;
    const records = Array.from({ length: 1 + this.random.below(3) }, () => this.newRecord(index));
    const waiting = records.filter(({ value }) => this.sent.get(value)!.dueMs > 0).length;
    if (waiting > 0 && waiting < records.length) coverage.count('a batch has waiting and plain records');
    const insists = !model.isInsisting;
    const producer = insists ? { producerId: BigInt(index), producerEpoch: 0, baseSequence: model.nextSequence } : {};
    const batch = delayedBatch(records, wallStartMs, producer);
    model.isInsisting = true;
    const attempt = (): void => {
      const leader = this.leaders.of(index);
      this.client.produce(leader, dataTopic, index, batch, (produced) => {
        if (produced?.errorCode === errorCode.NONE) {
          this.acknowledged++;
          for (const [at, { value }] of records.entries()) {
            Object.assign(this.sent.get(value)!, { offset: produced.baseOffset + at, leader });
          }
          if (insists) Object.assign(model, { nextSequence: model.nextSequence + records.length, isInsisting: false });
          return;
        }
        this.leaders.forget(index);
        if (insists && waiting > 0) coverage.count('a batch with waiting records is sent again');
        if (insists) scheduler.after(20 + this.random.below(200), attempt);
      });
    };
    attempt();
  }

  private newRecord(partition: number): SampleRecord {
    const { random } = this;
    const value = `v${this.sent.size}`;
    const afterMs = random.oneIn(4) ? 0 : 1 + random.below(random.oneIn(2) ? 200 : longestDelayMs);
    const dueMs = afterMs === 0 ? 0 : Math.floor(this.cluster.world.scheduler.nowMs) + afterMs;
    this.sent.set(value, { partition, dueMs, offset: null, leader: -1 });
    if (afterMs === 0) return { value };
    if (this.hasAccurateClocks && random.oneIn(2)) return { value, afterMs };
    return { value, headers: [['millrace.deliver-at', String(wallStartMs + dueMs)]] };
  }

  private read(index: number, model: PartitionModel): void {
    model.isReading = true;
    const { nextRead } = model;
    const leader = this.leaders.of(index);
    this.client.fetch(leader, dataTopic, index, nextRead, (fetched) => {
      model.isReading = false;
      if (model.nextRead !== nextRead) return;
      if (fetched?.errorCode !== errorCode.NONE) {
        this.leaders.forget(index);
        return;
      }
      const { records, nextOffset } = seenIn(fetched.records, nextRead);
      for (const record of records) this.take(model, record, leader);
      model.nextRead = nextOffset;
      model.highWatermark = fetched.highWatermark;
      if (nextOffset > nextRead) this.read(index, model);
    });
  }

  private take(model: PartitionModel, record: SeenRecord, leader: number): void {
    const { scheduler, coverage } = this.cluster.world;
    const { value, offset, timestampMs } = record;
    const sent = this.sent.get(value)!;
    const before = model.ever.get(value);
    if (before !== undefined && before.offset !== offset) {
      throw new InvariantViolated('no delayed record comes twice', `${value} is at ${before.offset} and ${offset}`);
    }
    const isCopy = sentOffsetOf(record) !== offset;
    const cameMs = isCopy ? Math.min(scheduler.nowMs, timestampMs - wallStartMs) : scheduler.nowMs;
    if (this.hasAccurateClocks && cameMs < sent.dueMs) {
      throw new InvariantViolated('no delayed record comes early', `${value} at ${cameMs}, due at ${sent.dueMs}`);
    }
    if (isCopy && before === undefined) {
      coverage.count('a delayed record is delivered');
      if (sent.leader >= 0 && sent.leader !== leader) coverage.count('a delayed record is delivered by another leader');
    }
    model.ever.set(value, record);
    model.seen.add(value);
  }

  rereadAll(): void {
    for (const model of this.partitions) {
      model.nextRead = 0;
      model.highWatermark = -1;
      model.seen.clear();
    }
  }

  get ends(): number[] {
    return this.partitions.map(({ nextRead }) => nextRead);
  }

  /** Whether the consumer has received all acknowledged records and has no lag. */
  get isRead(): boolean {
    return this.missing().length === 0 && this.partitions.every((model) => model.nextRead === model.highWatermark);
  }

  whatIsMissing(): string {
    const positions = this.partitions.map(({ nextRead, highWatermark }) => `${nextRead} of ${highWatermark}`);
    return `lost or delayed for ever: ${this.missing().slice(0, 10)}; read up to ${positions}`;
  }

  /** Checks that each record refers to the offset that was returned to its producer. */
  check(): void {
    for (const [value, { partition, offset }] of this.sent) {
      const record = this.partitions[partition]!.ever.get(value);
      if (offset === null || (record !== undefined && sentOffsetOf(record) === offset)) continue;
      throw new InvariantViolated('producers get true offsets', `${value} was told ${offset}: ${record?.headers}`);
    }
  }

  /** Returns the values that were acknowledged or read earlier, but not seen in the current pass. */
  private missing(): string[] {
    const isMissing = ([value, { partition, offset }]: [string, SentRecord]): boolean => {
      const { ever, seen } = this.partitions[partition]!;
      return (offset !== null || ever.has(value)) && !seen.has(value);
    };
    return [...this.sent].filter(isMissing).map(([value]) => value);
  }
}

function sentOffsetOf({ headers, offset }: SeenRecord): number {
  return Number(/^millrace\.sent-offset=(\d+)$/.exec(headers.at(-1) ?? '')?.[1] ?? offset);
}
