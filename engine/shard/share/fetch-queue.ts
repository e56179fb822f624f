import type { FetchQueueEntry } from './waiting-fetch.ts';

/**
 * The fetches that wait for one share partition, ordered by when their member was last served. A member keeps its
 * position from one fetch to the next until it is served, so a fetch that times out loses nothing.
 */
export class FetchQueue {
  /** In ascending order of their tickets. */
  readonly entries: FetchQueueEntry[] = [];
  private readonly tickets = new Map<string, number>();
  private nextTicket = 0;
  private asking: FetchQueueEntry[] = [];

  /** The number of members that have fetched and not left. */
  get memberCount(): number {
    return this.tickets.size;
  }

  has(memberId: string): boolean {
    return this.tickets.has(memberId);
  }

  join(memberId: string): void {
    if (!this.has(memberId)) this.toEnd(memberId);
  }

  add(entry: FetchQueueEntry): void {
    this.asking.push(entry);
    if (entry.ticket !== -1) return;
    const { entries } = this;
    const { memberId } = entry.fetch;
    this.join(memberId);
    entry.ticket = this.tickets.get(memberId)!;
    let index = entries.length;
    while (index > 0 && entries[index - 1]!.ticket > entry.ticket) index -= 1;
    entries.splice(index, 0, entry);
  }

  remove(entry: FetchQueueEntry): void {
    if (entry.ticket === -1) return;
    entry.ticket = -1;
    this.entries.splice(this.entries.indexOf(entry), 1);
  }

  toEnd(memberId: string): void {
    this.tickets.set(memberId, this.nextTicket++);
  }

  leave(memberId: string): void {
    this.tickets.delete(memberId);
    for (const { fetch } of this.entries.filter((entry) => entry.fetch.memberId === memberId)) fetch.finish();
  }

  forgetMembers(): void {
    this.tickets.clear();
  }

  /** Tells the fetches that were added since the last call, or all fetches, that no more records are available now. */
  settle(isOpen: boolean, isForAll = false): void {
    const entries = isForAll ? [...this.entries] : this.asking;
    if (this.asking.length > 0) this.asking = [];
    for (const entry of entries) if (entry.ticket !== -1) entry.settle(isOpen);
  }
}
