import { type LeaderEpoch, type NodeId, type Offset, zeroUuid } from '../base/brands.ts';
import type { ReplicaKey, Voter } from './types.ts';

/** The highest known level of the feature kraft.version. */
export const highestKraftVersion = 1;

/** Only the ids are compared if one side does not know its directory (static voters, kraft.version 0). */
export function sameReplica(a: ReplicaKey, b: ReplicaKey): boolean {
  return a.id === b.id && (a.directoryId === b.directoryId || a.directoryId === zeroUuid || b.directoryId === zeroUuid);
}

/** The voters in force at one offset: immutable, sorted by id. */
export class VoterSet {
  readonly voters: readonly Voter[];

  constructor(voters: readonly Voter[]) {
    this.voters = [...voters].sort((a, b) => a.id - b.id);
  }

  get majority(): number {
    return Math.floor(this.voters.length / 2) + 1;
  }

  has(key: ReplicaKey): boolean {
    return this.voters.some((voter) => sameReplica(voter, key));
  }

  byId(id: NodeId): Voter | undefined {
    return this.voters.find((voter) => voter.id === id);
  }

  isOnly(key: ReplicaKey): boolean {
    return this.voters.length === 1 && this.has(key);
  }

  /** The set with `voter` in place of the one with the same id, whatever its directory; null if there is none. */
  replaced(voter: Voter): VoterSet | null {
    if (this.byId(voter.id) === undefined) return null;
    return new VoterSet(this.voters.map((each) => (each.id === voter.id ? voter : each)));
  }

  supports(kraftVersion: number): boolean {
    return this.voters.every((each) => each.minKraftVersion <= kraftVersion && kraftVersion <= each.maxKraftVersion);
  }

  /** The set with `voter` in place of the one with the same id and directory; null if there is none. */
  updated(voter: Voter): VoterSet | null {
    if (!this.has(voter)) return null;
    return new VoterSet(this.voters.map((each) => (each.id === voter.id ? voter : each)));
  }

  added(voter: Voter): VoterSet {
    return new VoterSet([...this.voters, voter]);
  }

  /** Returns null if `key` is not a voter, or is the only one, without which no leader could be elected. */
  removed(key: ReplicaKey): VoterSet | null {
    const others = this.voters.filter(({ id, directoryId }) => id !== key.id || directoryId !== key.directoryId);
    return others.length === this.voters.length || others.length === 0 ? null : new VoterSet(others);
  }

  equals(other: VoterSet): boolean {
    return JSON.stringify(this.voters) === JSON.stringify(other.voters);
  }
}

interface Entry<T> {
  readonly offset: Offset;
  readonly value: T;
}

/** Values set by records of the log, by offset. */
class OffsetHistory<T> {
  #entries: Entry<T>[];

  constructor(first: T) {
    this.#entries = [{ offset: Number.NEGATIVE_INFINITY, value: first }];
  }

  get latest(): Entry<T> {
    return this.#entries[this.#entries.length - 1];
  }

  /** Undefined if the latest value is known to be committed. */
  get before(): Entry<T> | undefined {
    return this.#entries.at(-2);
  }

  /** The value in force if the log ends at `endOffset`. */
  at(endOffset: Offset): T {
    const entry = this.#entries.findLast(({ offset }) => offset < endOffset) ?? this.#entries[0];
    return entry.value;
  }

  add(offset: Offset, value: T): void {
    while (this.#entries.length > 1 && this.latest.offset >= offset) this.#entries.pop();
    this.#entries.push({ offset, value });
  }

  truncate(endOffset: Offset): void {
    while (this.#entries.length > 1 && this.latest.offset >= endOffset) this.#entries.pop();
  }

  /** Drops values that no truncation can bring back. */
  trim(committedOffset: Offset): void {
    while (this.#entries.length > 1 && this.#entries[1].offset < committedOffset) this.#entries.shift();
  }
}

/**
 * The current voter set and kraft.version, which are the latest in the log, committed or not (KIP-853). Truncation
 * restores earlier values. A snapshot's values count as written at its last offset, so those of the bootstrap snapshot
 * (0-0) have offset -1, which means that they are not in the log yet.
 */
export class VoterHistory {
  readonly #sets: OffsetHistory<VoterSet>;
  readonly #versions = new OffsetHistory(0);

  /** @param fallback the configured static voters, in force until the log has others. */
  constructor(fallback: VoterSet) {
    this.#sets = new OffsetHistory(fallback);
  }

  get latest(): VoterSet {
    return this.#sets.latest.value;
  }

  /** Offset of the record with the latest set; below 0 if it is not from a record of the log. */
  get latestOffset(): Offset {
    return this.#sets.latest.offset;
  }

  /**
   * The set that is in force again if the latest is truncated; undefined if the latest is known to be committed. A
   * leader changes the voters only when the last change is committed, so this is the last committed set.
   */
  get committedBefore(): VoterSet | undefined {
    return this.#sets.before?.value;
  }

  get kraftVersion(): number {
    return this.#versions.latest.value;
  }

  at(endOffset: Offset): { readonly kraftVersion: number; readonly voters: readonly Voter[] } {
    return { kraftVersion: this.#versions.at(endOffset), voters: this.#sets.at(endOffset).voters };
  }

  add(offset: Offset, set: VoterSet): void {
    this.#sets.add(offset, set);
  }

  addKraftVersion(offset: Offset, version: number): void {
    this.#versions.add(offset, version);
  }

  /** @returns whether the set in force changed. */
  truncate(endOffset: Offset): boolean {
    const before = this.latest;
    this.#sets.truncate(endOffset);
    this.#versions.truncate(endOffset);
    return this.latest !== before;
  }

  trim(committedOffset: Offset): void {
    this.#sets.trim(committedOffset);
    this.#versions.trim(committedOffset);
  }
}

/** The votes of one election, pre-vote or vote. */
export class Ballot {
  readonly epoch: LeaderEpoch;
  readonly #granted = new Set<NodeId>();
  readonly #rejected = new Set<NodeId>();
  /** Voters that did not respond; they may do so when asked again. */
  readonly #silent = new Set<NodeId>();
  readonly #voters: VoterSet;

  constructor(epoch: LeaderEpoch, voters: VoterSet) {
    this.epoch = epoch;
    this.#voters = voters;
  }

  record(id: NodeId, granted: boolean): void {
    if (this.#voters.byId(id) === undefined) return;
    (granted ? this.#granted : this.#rejected).add(id);
    this.#silent.delete(id);
  }

  silent(id: NodeId): void {
    if (this.#voters.byId(id) !== undefined && !this.hasResponded(id)) this.#silent.add(id);
  }

  /** The voter's response no longer counts, and it must be asked again. */
  forget(id: NodeId): void {
    this.#granted.delete(id);
    this.#rejected.delete(id);
  }

  hasResponded(id: NodeId): boolean {
    return this.#granted.has(id) || this.#rejected.has(id);
  }

  get won(): boolean {
    return this.#granted.size >= this.#voters.majority;
  }

  get lost(): boolean {
    return this.#rejected.size > this.#voters.voters.length - this.#voters.majority;
  }

  /** The election is lost, unless a voter that did not respond can be reached soon. */
  get isMajorityUnreachable(): boolean {
    const { voters, majority } = this.#voters;
    return voters.length - this.#rejected.size - this.#silent.size < majority;
  }

  granting(): Voter[] {
    return this.#voters.voters.filter((voter) => this.#granted.has(voter.id));
  }
}
