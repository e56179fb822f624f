/**
 * A group's persistent state, which is updated before its records commit. Only records change it, and each change can
 * be rolled back until then.
 */
export abstract class RecordedGroup {
  readonly id: string;
  /** The undo log, oldest first. It is null during loading, when nothing is rolled back. */
  protected journal: (() => void)[] | null = null;
  private readonly usage: { bytes: number };
  private readonly groupsByState: Record<string, number>;
  private counted: string | null = null;
  private bytes = 0;

  /** `usage` and `groupsByState` are the state machine's totals, which the group keeps up to date. */
  constructor(id: string, usage: { bytes: number }, groupsByState: Record<string, number>) {
    this.id = id;
    this.usage = usage;
    this.groupsByState = groupsByState;
  }

  /** The state reported to clients. A group without members is `Empty`. */
  abstract readonly state: string;
  abstract readonly members: ReadonlyMap<string, unknown>;
  /** The offsets of subscribed topics neither expire nor can be deleted. */
  abstract isSubscribedTo(topic: string): boolean;

  /** Changes can be undone from here on. */
  begin(): void {
    this.journal = [];
  }

  /** The number of changes since `begin`. */
  get changes(): number {
    return this.journal?.length ?? 0;
  }

  /** Undoes all changes but the first `left`. */
  undo(left = 0): void {
    const { journal } = this;
    this.journal = null;
    while (journal !== null && journal.length > left) journal.pop()!();
    this.journal = journal;
    this.countState();
  }

  commit(): void {
    this.journal = null;
  }

  /** Removes the group from the totals. */
  forget(): void {
    this.undo();
    this.journal = null;
    this.release();
    this.countAs(null);
  }

  /** Sets an entry, or deletes it if `value` is undefined, and adds the change to the undo log. */
  protected put<K, V>(map: Map<K, V>, key: K, value: V | undefined): void {
    const before = map.get(key);
    if (value === undefined) map.delete(key);
    else map.set(key, value);
    this.journal?.push(() => this.put(map, key, before));
  }

  /** Like `put`, with memory accounting. */
  protected putSized<K, V>(map: Map<K, V>, key: K, value: V | undefined, bytesOf: (value?: V) => number): void {
    const before = map.get(key);
    if (value === undefined) map.delete(key);
    else map.set(key, value);
    this.grow(bytesOf(value) - bytesOf(before));
    this.journal?.push(() => this.putSized(map, key, before, bytesOf));
  }

  /** Adds to the group's memory usage and to the total. */
  protected grow(bytes: number): void {
    this.bytes += bytes;
    this.usage.bytes += bytes;
  }

  /** Subtracts the group's memory usage from the total. */
  protected release(): void {
    this.grow(-this.bytes);
  }

  /** Call this after the state may have changed. */
  protected countState(): void {
    this.countAs(this.state);
  }

  private countAs(state: string | null): void {
    const { groupsByState, counted } = this;
    if (state === counted) return;
    if (counted !== null) groupsByState[counted]! -= 1;
    if (state !== null) groupsByState[state] = (groupsByState[state] ?? 0) + 1;
    this.counted = state;
  }
}
