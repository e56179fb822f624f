import { setTimeout as sleep } from 'node:timers/promises';
import type { Clock } from '#engine/base/clock.ts';
import { systemClock } from '#engine/io/clock.ts';
import type { Shard } from '#engine/shard/shard.ts';
import type { ShardEnvironment } from '#engine/shard/shard-start.ts';
import { FaultDirectory } from '../fault-directory.ts';
import { AdvancedClock } from './advanced-clock.ts';
import { FaultyHandler } from './faulty-handler.ts';
import { PartitionableNetwork } from './partitionable-network.ts';

/** A delivery cannot be committed while too few replicas are up. */
const catchUpTimeoutMs = 10_000;
const pollMs = 2;

/** Applies a test's faults to one node, all of whose shards run on this thread. */
export class NodeFaults {
  readonly directory: FaultDirectory;
  readonly network = new PartitionableNetwork((port) => this.isCut(port));
  private readonly nodeId: number;
  private readonly nodeAt: (port: number) => number | undefined;
  private readonly expiryClock = new AdvancedClock(systemClock);
  private readonly shards: Shard[] = [];
  private isolated: readonly number[] = [];

  /** `nodeAt`: the node that listens on a port, if it is known. */
  constructor(path: string, nodeId: number, nodeAt: (port: number) => number | undefined) {
    this.directory = new FaultDirectory(path);
    this.nodeId = nodeId;
    this.nodeAt = nodeAt;
    void this.refresh();
  }

  /** Sessions and timeouts between nodes run in real time; only their wall clock jumps. */
  adapt(environment: ShardEnvironment): ShardEnvironment {
    const { expiryClock, directory } = this;
    const clock: Clock = { ...environment.clock, wallMs: () => expiryClock.wallMs() };
    return {
      ...environment,
      clock,
      expiryClock,
      wrapHandler: (handler, services) => new FaultyHandler(handler, services, directory),
    };
  }

  started(shard: Shard): void {
    this.shards.push(shard);
  }

  /**
   * Applies the test's clock offset and node isolation, and waits for the work that has become due. Returns false if
   * some is still pending. Rules need no refresh, because each request reads them.
   */
  async refresh(): Promise<boolean> {
    const { offsetMs, isolated } = this.directory.read();
    this.isolated = isolated;
    this.network.closeCutConnections();
    if (!this.expiryClock.advanceTo(offsetMs)) return true;
    const wallMs = this.expiryClock.wallMs();
    const deadlineMs = performance.now() + catchUpTimeoutMs;
    for (const shard of this.shards) shard.clockAdvanced();
    while (!isolated.includes(this.nodeId) && !this.shards.every((shard) => catchUp(shard, wallMs))) {
      if (performance.now() > deadlineMs) return false;
      await sleep(pollMs);
    }
    return true;
  }

  private isCut(port: number): boolean {
    if (this.isolated.length === 0) return false;
    const peer = this.nodeAt(port);
    if (peer === this.nodeId) return false;
    return this.isolated.includes(this.nodeId) || (peer !== undefined && this.isolated.includes(peer));
  }
}

/** Starts the next compaction that is due. True: retention, compaction and delayed records have reached `wallMs`. */
function catchUp({ maintenance, cleaner, replicas }: Shard, wallMs: number): boolean {
  cleaner.tick();
  if (maintenance.isRetentionPending || cleaner.isBusy) return false;
  return [...replicas.table.live()].every(
    ({ delays, role, hasLog, isReadOnly }) =>
      delays === null || role !== 'leader' || isReadOnly || !hasLog || delays.hasDelivered(wallMs),
  );
}
