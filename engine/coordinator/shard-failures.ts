import type { ThreadIndex } from '../base/brands.ts';
import { ClientLog } from '../base/client-log.ts';
import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import { SchemaIds } from '../base/schema-ids.ts';
import { LostClients } from '../broker/lost-clients.ts';
import { sharedMs } from '../io/clock.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import { Metrics } from '../metrics/metrics.ts';
import { ConnectionCounts } from '../net/connection-counts.ts';
import { ConnectionRate } from '../net/connection-rate.ts';
import { QuotaCells } from '../security/quota-cells.ts';
import { CleanerSlots } from '../shard/partitions/cleaner-slots.ts';
import { MoveShares } from '../shard/partitions/move-shares.ts';
import { allocateReplicationRates } from '../shard/partitions/replication-quotas.ts';
import { HeapBudget } from '../shard/shard-ingress.ts';
import { MemoryShortage } from '../threads/memory-shortage.ts';
import { NodeTotal } from '../threads/node-total.ts';
import { Pulse, PulseMonitor } from '../threads/pulse.ts';
import type { ReplicationRates } from '../threads/shared-rate.ts';

const deathWindowMs = 60_000;

export interface ShardFailuresOptions {
  readonly shards: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How many shard crashes per minute the process tolerates before it exits. */
  readonly deathsAllowed: number;
  /** A shard that has not heartbeated for this long is considered stuck. */
  readonly stuckAfterMs: number;
  readonly config: ConfigValues;
}

/** Monitors shard liveness, and corrects the shared counters when a shard dies. */
export class ShardFailures {
  readonly connectionCounts: SharedArrayBuffer;
  readonly clientLines = ClientLog.allocate();
  /** The coordinator's own log for lines that clients cause. */
  readonly clientLog: ClientLog;
  readonly connectionRate = ConnectionRate.allocate();
  readonly quotaCells = QuotaCells.allocate();
  readonly knownClients = LostClients.allocate();
  readonly schemaIds = SchemaIds.allocate();
  readonly heapBudget: SharedArrayBuffer;
  readonly memoryShortage = MemoryShortage.allocate();
  readonly cleanerSlots = CleanerSlots.allocate();
  readonly replicationRates: ReplicationRates;
  readonly moveShares: SharedArrayBuffer;
  readonly nodeTotals: SharedArrayBuffer;
  readonly pulses: SharedArrayBuffer;
  readonly metrics: readonly SharedArrayBuffer[];
  readonly pulseMonitor: PulseMonitor;
  /** The ID of each shard's latest thread. */
  readonly threadIds: number[] = [];
  private readonly options: ShardFailuresOptions;
  private readonly timer: NodeJS.Timeout;
  private deaths: number[] = [];
  private readonly deathCounts: number[];

  constructor(options: ShardFailuresOptions) {
    const { shards, clock, logger, stuckAfterMs, config } = options;
    this.options = options;
    this.connectionCounts = ConnectionCounts.allocate(shards);
    this.heapBudget = HeapBudget.allocate(shards);
    this.moveShares = MoveShares.allocate(shards);
    this.nodeTotals = NodeTotal.allocate(shards);
    this.pulses = Pulse.allocate(shards);
    this.replicationRates = allocateReplicationRates(shards, config);
    // How many topics have counters of their own on each shard.
    const topics = config.number('millrace.metrics.topics.max');
    this.metrics = Array.from({ length: shards }, () => Metrics.allocate(topics));
    this.deathCounts = new Array<number>(shards).fill(0);
    this.pulseMonitor = new PulseMonitor(this.pulses, shards, stuckAfterMs, clock, logger);
    this.clientLog = new ClientLog(this.clientLines, logger, sharedMs);
    this.timer = setInterval(() => {
      this.pulseMonitor.check();
      this.clientLog.tick();
    }, limits.pulseIntervalMs);
    this.timer.unref();
  }

  /** Removes a dead shard's contribution from the shared counters. Returns false if too many shards have died. */
  died(shard: ThreadIndex): boolean {
    this.pulseMonitor.end(shard);
    this.deathCounts[shard]! += 1;
    ConnectionCounts.forget(this.connectionCounts, shard);
    HeapBudget.forget(this.heapBudget, shard);
    new Metrics(this.metrics[shard]!).died();
    CleanerSlots.forget(this.cleanerSlots, shard);
    MoveShares.forget(this.moveShares, shard);
    const now = this.options.clock.monotonicMs();
    this.deaths = this.deaths.filter((atMs) => now - atMs <= deathWindowMs);
    this.deaths.push(now);
    return this.deaths.length <= this.options.deathsAllowed;
  }

  deathCountOf(shard: ThreadIndex): number {
    return this.deathCounts[shard]!;
  }

  /** Deaths within the last minute. */
  get recent(): number {
    return this.deaths.length;
  }

  close(): void {
    clearInterval(this.timer);
  }
}
