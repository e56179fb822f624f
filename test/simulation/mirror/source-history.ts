/** Generates events at a mirror's source: records, transactions, elections, retention, compaction and outages. */
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { World } from '../world/world.ts';
import type { SourceCluster } from './source-cluster.ts';
import { maxBatchRecords, type SourceBatch, type SourceLog } from './source-log.ts';

export const deleteRetentionMs = 600;
const wallStartMs = 1_700_000_000_000;

export interface HistorySetup {
  readonly isCompacted: boolean;
  /** Whether compaction may remove this tombstone, once it is old enough. */
  mayLose(partition: number, tombstone: SourceBatch): boolean;
  mayRecreate(): boolean;
}

export class SourceHistory {
  readonly #world: World;
  readonly #source: SourceCluster;
  readonly #setup: HistorySetup;
  readonly #random: SeededRandom;
  #count = 0;

  constructor(world: World, source: SourceCluster, setup: HistorySetup) {
    this.#world = world;
    this.#source = source;
    this.#setup = setup;
    this.#random = world.chance();
  }

  /** Keeps generating events until the world is calm. */
  start(): void {
    if (this.#world.isCalm) {
      this.#source.isReachable = true;
      return;
    }
    const { logs } = this.#source.topic;
    const partition = this.#random.below(logs.length);
    if (this.#random.oneIn(12)) this.#disturb(logs[partition], partition);
    else this.#produce(logs[partition]);
    this.#world.scheduler.after(this.#random.below(60), () => this.start());
  }

  get #nowMs(): number {
    return wallStartMs + Math.floor(this.#world.scheduler.nowMs);
  }

  #produce(log: SourceLog): void {
    const random = this.#random;
    const [key, value] = [`key${random.below(8)}`, `value${this.#count++}`];
    const producerId = BigInt(random.below(3));
    if (this.#setup.isCompacted) log.append(this.#nowMs, key, random.oneIn(3) ? null : value, 1);
    else if (random.oneIn(5)) log.endTransaction(this.#nowMs, producerId, random.oneIn(2));
    else
      log.append(this.#nowMs, key, value, 1 + random.below(maxBatchRecords), random.oneIn(2) ? producerId : undefined);
  }

  #disturb(log: SourceLog, partition: number): void {
    const [random, source] = [this.#random, this.#source];
    const kind = random.below(20);
    const note = (what: string): void => this.#world.trace.note(`source ${partition}: ${what}, at ${log.endOffset}`);
    if (kind < 7) {
      const lostCount = kind < 3 ? 1 + random.below(3) : 0;
      log.elect(random.below(2), lostCount);
      note(`election of epoch ${log.leaderEpoch}, without ${lostCount} batches`);
    } else if (kind < 10 && source.isReachable) {
      note('outage');
      source.isReachable = false;
      source.generation += 1;
      this.#world.scheduler.after(random.below(3000), () => {
        source.isReachable = true;
      });
    } else if (kind === 10 && this.#setup.mayRecreate()) {
      note('the topic is created anew');
      source.recreate();
    } else if (this.#setup.isCompacted) {
      note('compaction');
      const isOld = ({ timeMs }: SourceBatch): boolean => this.#nowMs - timeMs > deleteRetentionMs;
      log.compact(4, (tombstone) => isOld(tombstone) && this.#setup.mayLose(partition, tombstone));
    } else if (kind < 15) {
      log.deleteBefore(Math.max(log.startOffset, log.endOffset - random.below(30)));
      note(`retention up to ${log.startOffset}`);
    }
  }
}
