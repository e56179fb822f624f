/**
 * The subscribers of a topic, ordered by load: their number of partitions over all topics. Members with the lowest load
 * get partitions, and those with the highest give them away, level by level. A member gets another partition only when
 * all others with the same load have got one.
 */
export class TopicSubscribers {
  /** How many partitions each member has; the caller keeps it up to date between the calls. */
  private readonly loads: Int32Array;
  private readonly order: Int32Array;
  private readonly counts: number[] = [];
  private length = 0;
  /** Members [0, lowEnd) began with `lowLoad`. Those before `lowNext` have got another partition since. */
  private lowEnd = 0;
  private lowNext = 0;
  private lowLoad = 0;
  /** Members [highStart, highEnd) began with `highLoad`. Those after `highNext` have given a partition away since. */
  private highStart = 0;
  private highEnd = 0;
  private highNext = 0;
  private highLoad = 0;

  constructor(loads: Int32Array) {
    this.loads = loads;
    this.order = new Int32Array(loads.length);
  }

  /**
   * Starts with the subscribers of another topic, in ascending order. Returns the difference between highest and lowest
   * load.
   */
  begin(members: readonly number[]): number {
    this.length = members.length;
    const [min, max] = this.sort(members);
    this.lowEnd = 0;
    this.lowNext = 0;
    this.lowLoad = min - 1;
    this.highStart = members.length;
    this.highEnd = members.length;
    this.highNext = members.length - 1;
    this.highLoad = max + 1;
    return max - min;
  }

  /** Whether another move, from the highest load to the lowest, would not make the loads more equal. */
  get isBalanced(): boolean {
    return this.highLoad - this.lowLoad <= 1;
  }

  /** The member that gets the next partition. */
  nextLeastLoaded(): number {
    if (this.lowNext >= this.lowEnd) {
      this.lowLoad += 1;
      while (this.lowEnd < this.length && this.loadAt(this.lowEnd) === this.lowLoad) this.lowEnd += 1;
      this.lowNext = 0;
    }
    const member = this.order[this.lowNext]!;
    this.lowNext += 1;
    return member;
  }

  /**
   * The member that gives the next partition away; -1 for none. `canGive` says whether a member has one of this topic.
   */
  nextMostLoaded(canGive: (member: number) => boolean): number {
    for (;;) {
      if (this.highNext < this.highStart) this.extendHigh();
      if (this.highNext < 0) return -1;
      const at = this.highNext;
      const member = this.order[at]!;
      this.highNext -= 1;
      if (canGive(member)) return member;
      // This member has no partition of the topic, so swap it with the last member at its load level.
      this.highEnd -= 1;
      this.order[at] = this.order[this.highEnd]!;
      this.order[this.highEnd] = member;
    }
  }

  private extendHigh(): void {
    const isEmpty = this.highEnd <= this.highStart && this.highStart > 0;
    this.highLoad = isEmpty ? this.loadAt(this.highStart - 1) : this.highLoad - 1;
    while (this.highStart > 0 && this.loadAt(this.highStart - 1) === this.highLoad) this.highStart -= 1;
    this.highNext = this.highEnd - 1;
  }

  private loadAt(place: number): number {
    return this.loads[this.order[place]!]!;
  }

  /** Sorts by load, then by member index. The loads of one topic's subscribers are usually close together. */
  private sort(members: readonly number[]): [min: number, max: number] {
    const { loads, order, counts } = this;
    let min = Number.POSITIVE_INFINITY;
    let max = 0;
    for (const member of members) {
      min = Math.min(min, loads[member]!);
      max = Math.max(max, loads[member]!);
    }
    if (max - min > members.length * 4) {
      order.set(members);
      order.subarray(0, members.length).sort((a, b) => loads[a]! - loads[b]! || a - b);
      return [min, max];
    }
    counts.length = 0;
    for (let load = min; load <= max + 1; load++) counts.push(0);
    for (const member of members) counts[loads[member]! - min + 1]! += 1;
    for (let i = 1; i < counts.length; i++) counts[i]! += counts[i - 1]!;
    for (const member of members) {
      const load = loads[member]! - min;
      order[counts[load]!] = member;
      counts[load]! += 1;
    }
    return [min, max];
  }
}
