import type { RosterMember } from '../../base/roster.ts';
import type { RankedShareItem } from '../../protocol/share-calls.ts';
import type { SharePartitionLeader } from './share-partition-leader.ts';
import { errorDelivery, FetchQueueEntry, type WaitingFetch } from './waiting-fetch.ts';

/** One partition of a share session. It watches its share partition while that has no records. */
export class ShareWatch implements RosterMember {
  place = -1;
  readonly owner: MemberPartitions;
  readonly item: RankedShareItem;
  readonly index: number;
  /** The share partition that the last visit found. */
  share: SharePartitionLeader | undefined;

  constructor(owner: MemberPartitions, item: RankedShareItem, index: number) {
    this.owner = owner;
    this.item = item;
    this.index = index;
  }

  fire(): void {
    this.share!.unwatch(this);
    this.owner.onReady(this);
  }
}

/**
 * The partitions of one share session that this shard leads, with a ready list (docs/decisions/0055). Invariant: each
 * partition is either on that list or watched, and a fetch in progress waits in the queues of all that are on it.
 */
export class MemberPartitions {
  /** When the last fetch began or ended. */
  lastUsedMs = 0;
  fetch: WaitingFetch | undefined;
  private readonly all: readonly ShareWatch[];
  private ready: ShareWatch[];

  constructor(items: readonly RankedShareItem[]) {
    this.all = items.map((item, index) => new ShareWatch(this, item, index));
    this.ready = [...this.all];
  }

  /** `open` finds a share partition, or returns the error code for the response. */
  begin(fetch: WaitingFetch, nowMs: number, open: (item: RankedShareItem) => SharePartitionLeader | number): void {
    const { firstRank = 0 } = fetch.params;
    const turnOf = ({ item }: ShareWatch): number => (item.rank < firstRank ? item.rank + 2 ** 30 : item.rank);
    this.lastUsedMs = nowMs;
    for (const watch of this.ready.sort((a, b) => turnOf(a) - turnOf(b))) {
      const share = open(watch.item);
      watch.share = typeof share === 'number' ? undefined : share;
      if (typeof share === 'number') fetch.add(errorDelivery(watch.index, share));
      else this.enqueue(fetch, watch);
    }
    this.fetch = fetch;
    fetch.begin(this.ready.length < this.all.length);
  }

  /** The fetch has responded, so the partitions without records leave the ready list. */
  end(nowMs: number): void {
    const { memberId } = this.fetch!;
    this.fetch = undefined;
    this.lastUsedMs = nowMs;
    this.ready = this.ready.filter((watch) => watch.share?.watchIfIdle(watch, memberId) !== true);
  }

  onReady(watch: ShareWatch): void {
    this.ready.push(watch);
    if (this.fetch?.isOver === false) this.enqueue(this.fetch, watch).ask();
  }

  close(): void {
    this.fetch?.finish();
    for (const watch of this.all) watch.share?.unwatch(watch);
  }

  private enqueue(fetch: WaitingFetch, { share, index }: ShareWatch): FetchQueueEntry {
    const entry = new FetchQueueEntry(fetch, share!, index);
    share!.join(fetch.memberId, this.lastUsedMs);
    fetch.entries.push(entry);
    return entry;
  }
}
