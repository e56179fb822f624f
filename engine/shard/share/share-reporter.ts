import { type SharePartitionActivity, type ShareReport, shareCounters } from '../../metrics/share-activity.ts';
import { recordState } from '../../share/partition/spans.ts';
import { longestGroupId } from '../monitoring/consumer-lag.ts';
import type { SharePartitionLeader } from './share-partition-leader.ts';

/** Reports what a shard's share partitions have counted since the last report. */
export class ShareReporter {
  private readonly maxPartitions: number;
  /** The last counts of share partitions that have ended. */
  private unreported: SharePartitionActivity[] = [];
  private lostCount = 0;

  constructor(maxPartitions: number) {
    this.maxPartitions = maxPartitions;
  }

  ended(share: SharePartitionLeader): void {
    if (shareCounters.every((counter) => share.counts[counter] === 0)) return;
    if (this.fits(share, this.unreported)) this.unreported.push({ ...takeActivity(share), records: null });
    else this.lostCount++;
  }

  report(shares: Iterable<SharePartitionLeader>): ShareReport {
    const current: SharePartitionActivity[] = [];
    let leftOut = this.lostCount;
    for (const share of shares) {
      if (this.fits(share, current)) current.push(takeActivity(share));
      else leftOut++;
    }
    const partitions = [...current, ...this.unreported];
    this.unreported = [];
    this.lostCount = 0;
    return { partitions, leftOut };
  }

  private fits({ key }: SharePartitionLeader, list: readonly unknown[]): boolean {
    return list.length < this.maxPartitions && key.groupId.length <= longestGroupId;
  }
}

function takeActivity({ key, partition, counts, records }: SharePartitionLeader): SharePartitionActivity {
  const taken = { ...counts };
  for (const counter of shareCounters) counts[counter] = 0;
  const count = (state: keyof typeof recordState): number => records?.count(recordState[state]) ?? 0;
  return {
    group: key.groupId,
    topic: partition.identity.topic,
    partition: key.partition,
    counts: taken,
    records: {
      available: count('available') + count('paused'),
      acquired: count('acquired'),
      archiving: count('archiving') + count('deadLetter'),
    },
  };
}
