import type { ShardStats } from '../shard/shard-stats.ts';
import type { ShardCommand } from '../shard/shard-task.ts';

/** Collects statistics on resource usage and pending work from the shards. */
export class ShardStatsRequests {
  private readonly send: (shard: number, command: ShardCommand) => void;
  private requestNumber = 0;
  private readonly waiting = new Map<number, (stats: ShardStats) => void>();

  constructor(send: (shard: number, command: ShardCommand) => void) {
    this.send = send;
  }

  ask(shards: number): Promise<ShardStats[]> {
    const requestStats = (shard: number): Promise<ShardStats> =>
      new Promise((resolve) => {
        this.requestNumber += 1;
        this.waiting.set(this.requestNumber, resolve);
        this.send(shard, { kind: 'stats', number: this.requestNumber });
      });
    return Promise.all(Array.from({ length: shards }, (_, shard) => requestStats(shard)));
  }

  onResponse(number: number, stats: ShardStats): void {
    this.waiting.get(number)?.(stats);
    this.waiting.delete(number);
  }
}
