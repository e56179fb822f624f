import type { ThreadIndex } from '../../base/brands.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import type { ReplicationQuota } from '../../replica/common/host.ts';
import { QuotaTurns } from '../../threads/quota-turns.ts';
import { type RateDescription, type ReplicationRates, SharedRate } from '../../threads/shared-rate.ts';

export function allocateReplicationRates(shards: number, config: Pick<ConfigValues, 'number'>): ReplicationRates {
  const windows = SharedRate.windows(
    config.number('replication.quota.window.num'),
    config.number('replication.quota.window.size.seconds'),
  );
  return { leader: SharedRate.allocate(shards, windows), follower: SharedRate.allocate(shards, windows) };
}

/** Reads the rates without counting anything. */
export function readReplicationRates({ leader, follower }: ReplicationRates, sharedMs: () => number) {
  const [sent, copied] = [leader, follower].map((rate) => new SharedRate(rate, 0, sharedMs));
  return { leader: () => sent!.bytesPerSecond(), follower: () => copied!.bytesPerSecond() };
}

/**
 * The limit for one direction. It holds for the whole node, however the throttled partitions are spread over its
 * shards.
 */
export class NodeQuota implements ReplicationQuota {
  private readonly rate: SharedRate;
  private readonly turns: QuotaTurns;
  private readonly boundBytesPerSecond: () => number;

  constructor(
    description: RateDescription,
    shard: ThreadIndex,
    sharedMs: () => number,
    boundBytesPerSecond: () => number,
  ) {
    this.rate = new SharedRate(description, shard, sharedMs);
    this.turns = new QuotaTurns(description.turns, shard, sharedMs);
    this.boundBytesPerSecond = boundBytesPerSecond;
  }

  isExceeded(): boolean {
    const bound = this.boundBytesPerSecond();
    return bound !== Number.POSITIVE_INFINITY && !this.turns.take(this.rate.bytesPerSecond() <= bound);
  }

  record(bytes: number): void {
    this.rate.record(bytes);
  }
}
