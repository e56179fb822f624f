import { logLimits } from '../../base/limits.ts';
import { producerLimits } from '../../base/partition-limits.ts';
import type { Slices } from '../../base/slices.ts';
import { ProducerBudget } from '../../log/producers/producer-budget.ts';
import type { ProducerState } from '../../log/producers/producer-state.ts';
import { LoadedIndexes } from '../../log/segments/loaded-indexes.ts';
import { TailCache, tailLimitsFor } from '../../log/tail/tail-cache.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import { NodeTotal } from '../../threads/node-total.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';

/** How often producer state is measured while few producers are added. */
const measureSeconds = 20;
/** A producer's last-seen time is rounded down to seconds, and can lag by one tick. */
const clockErrorSeconds = 2;
const warnSeconds = 60;
/** This many partitions are measured in one step of a slice. */
const partitionsPerStep = 256;

type Environment = Pick<ShardEnvironment, 'clock' | 'logger'>;

/** Keeps a shard's indexes, producer state and recent batches within their budgets (docs/decisions/0059, 0060 and 0063). */
export class LogMemory {
  readonly indexes: LoadedIndexes;
  readonly tailCache: TailCache;
  readonly producers = new ProducerBudget();
  readonly gauges = { indexBytes: 0, producerEntries: 0, producerBytes: 0 };
  private readonly environment: Environment;
  private readonly config: ShardConfig;
  private readonly metrics: Metrics;
  private readonly producerKib: NodeTotal;
  private readonly startedMs: number;
  private isChecking = false;
  private nextCheckSeconds = 0;
  private nextWarningSeconds = 0;

  constructor(start: ShardStart, environment: Environment, config: ShardConfig, metrics: Metrics) {
    this.environment = environment;
    this.config = config;
    this.metrics = metrics;
    this.producerKib = new NodeTotal(start.nodeTotals, 'producerKib', start.memory.mesh.self);
    this.indexes = new LoadedIndexes(config.number('millrace.index.cache.bytes') / start.shards);
    const { slabs, largestBytes } = start.memory.arena;
    this.tailCache = new TailCache(tailLimitsFor(slabs * largestBytes), environment.clock);
    this.startedMs = environment.clock.monotonicMs();
    this.updateTime();
  }

  tick(replicas: ShardReplicas, slices: Slices): void {
    const { producers, indexes } = this;
    indexes.resize(this.config.number('millrace.index.cache.bytes') / replicas.metadata.placement.shardsInUse);
    this.gauges.indexBytes = indexes.bytes;
    this.updateTime();
    this.report();
    const hasProducers = this.gauges.producerEntries + producers.addedCount > 0;
    const isRoutine = hasProducers && producers.nowSeconds >= this.nextCheckSeconds;
    // A measurement visits every open partition, so with many of them it waits for about as many new producers.
    const hasGrown = producers.addedCount > Math.max(0, replicas.table.liveCount - partitionsPerStep);
    const isDue = this.isOverBudget() || hasGrown || isRoutine;
    if (!isDue || this.isChecking) return;
    this.isChecking = true;
    producers.addedCount = 0;
    this.nextCheckSeconds = producers.nowSeconds + measureSeconds;
    const work = this.check(replicas);
    const checked = (): void => {
      this.isChecking = false;
    };
    // Most checks end within their first step.
    if (work.next().done === true) checked();
    else slices.run(work, checked);
  }

  private updateTime(): void {
    const { producers } = this;
    const retrySeconds = Math.ceil(this.config.number('millrace.producer.state.retry.ms') / 1000);
    producers.nowSeconds = Math.floor((this.environment.clock.monotonicMs() - this.startedMs) / 1000);
    producers.idleSeconds = producers.nowSeconds - retrySeconds - clockErrorSeconds;
  }

  private report(): void {
    const { producers, metrics } = this;
    if (producers.rejectedCount > 0 && producers.nowSeconds >= this.nextWarningSeconds) {
      this.nextWarningSeconds = producers.nowSeconds + warnSeconds;
      this.environment.logger.warn(
        { entries: this.gauges.producerEntries, bytes: this.gauges.producerBytes },
        'new producers are refused because too many were active recently; reuse producers, or raise millrace.producer.state.bytes',
      );
    }
    metrics.add('evictedProducers', producers.evictedCount);
    metrics.add('refusedProducers', producers.rejectedCount);
    producers.evictedCount = 0;
    producers.rejectedCount = 0;
  }

  /** Publishes this shard's memory, and compares the node's with the budget. */
  private isOverBudget(): boolean {
    const nodeBytes = 1024 * this.producerKib.publish(Math.ceil(this.gauges.producerBytes / 1024));
    const maxBytes = this.config.number('millrace.producer.state.bytes');
    this.producers.isExhausted = this.config.isProducerBudgetSet && nodeBytes > 2 * maxBytes;
    return nodeBytes > maxBytes;
  }

  private *check(replicas: ShardReplicas): Generator<void> {
    const crowded: Readonly<ProducerState>[] = [];
    let [visited, producerEntries, producerBytes] = [0, 0, 0];
    for (const partition of replicas.table.live()) {
      if (++visited % partitionsPerStep === 0) yield;
      if (!partition.isOnline || !partition.isOpen) continue;
      const { producers } = partition.log;
      producerEntries += producers.size;
      producerBytes += producers.entries().heldBytes;
      if (producers.size >= producerLimits.alwaysKept) crowded.push(producers);
    }
    Object.assign(this.gauges, { producerEntries, producerBytes });
    yield* this.evict(
      this.isOverBudget() ? crowded : crowded.filter(({ size }) => size > logLimits.producersPerPartition),
    );
  }

  /**
   * Evicts the producers that have been idle for at least seven eighths of the longest idle time, provided that none of
   * them can still retry. Evicting in bulk amortizes the scan of the tables.
   */
  private *evict(states: readonly Readonly<ProducerState>[]): Generator<void> {
    const { nowSeconds, idleSeconds } = this.producers;
    const oldestSeconds = states.reduce((oldest, state) => Math.min(oldest, state.oldestSeconds), nowSeconds);
    const untilSeconds = oldestSeconds + ((nowSeconds - oldestSeconds) >> 3);
    if (untilSeconds > idleSeconds) return;
    this.nextCheckSeconds = nowSeconds;
    for (const state of states) {
      yield;
      state.evictSeenUntil(untilSeconds);
    }
  }
}
