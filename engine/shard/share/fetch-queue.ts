import type { Seat } from './waiting-fetch.ts';

/**
 * The fetches that wait for one share partition, ordered by when their member was last served. A member keeps its
 * position from one fetch to the next until it is served, so a fetch that times out loses nothing.
 */
export class FetchQueue {
  /** In ascending order of their tickets. */
  readonly seats: Seat[] = [];
  private readonly tickets = new Map<string, number>();
  private nextTicket = 0;
  private asking: Seat[] = [];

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

  add(seat: Seat): void {
    this.asking.push(seat);
    if (seat.ticket !== -1) return;
    const { seats } = this;
    const { memberId } = seat.fetch;
    this.join(memberId);
    seat.ticket = this.tickets.get(memberId)!;
    let index = seats.length;
    while (index > 0 && seats[index - 1]!.ticket > seat.ticket) index -= 1;
    seats.splice(index, 0, seat);
  }

  remove(seat: Seat): void {
    if (seat.ticket === -1) return;
    seat.ticket = -1;
    this.seats.splice(this.seats.indexOf(seat), 1);
  }

  toEnd(memberId: string): void {
    this.tickets.set(memberId, this.nextTicket++);
  }

  leave(memberId: string): void {
    this.tickets.delete(memberId);
    for (const { fetch } of this.seats.filter((seat) => seat.fetch.memberId === memberId)) fetch.finish();
  }

  forgetMembers(): void {
    this.tickets.clear();
  }

  /** Tells the fetches that were added since the last call, or all fetches, that no more records are available now. */
  settle(isOpen: boolean, isForAll = false): void {
    const seats = isForAll ? [...this.seats] : this.asking;
    if (this.asking.length > 0) this.asking = [];
    for (const seat of seats) if (seat.ticket !== -1) seat.settle(isOpen);
  }
}
