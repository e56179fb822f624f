/**
 * The model of one partition. Its invariant: a committed record that is intact on some node is never destroyed there,
 * nor skipped by a reader, without consent.
 */
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { isOfPartition, type RecordSet, scanSegments } from './stored-records.ts';

const notSkipped = 'no reader skips a committed record';

export class CommittedRecords {
  readonly topic: string;
  readonly index: number;
  readonly name: string;
  /** The highest offset in any DeleteRecords request. */
  deletedBelow = 0;
  /** The partition may have two histories, and either may win. The records of the other must still be kept. */
  mayFork = false;
  /** The offset of a deletion that a power failure may have undone on the nodes that go on. */
  #undoneBelow = 0;
  /** Every record that was ever committed. No node may destroy one. */
  readonly #committed: RecordSet = new Map();
  /** The committed records that readers must get, by offset. */
  readonly #readable = new Map<number, string>();
  /** The intact records of each node at its last audit. */
  readonly #held = new Map<SimulatedNode, RecordSet>();
  /** The records that each node had on stable storage just after the last fault. */
  readonly #durable = new Map<SimulatedNode, RecordSet>();

  constructor(topic: string, index: number) {
    this.topic = topic;
    this.index = index;
    this.name = `${topic}-${index}`;
  }

  /** The offset after the last record that readers must get. */
  get endOffset(): number {
    return Math.max(this.deletedBelow - 1, ...this.#readable.keys()) + 1;
  }

  /** The record was acknowledged, or lies below a high watermark. */
  commit(record: string, offset: number): void {
    const other = this.#readable.get(offset) ?? record;
    if (other !== record && !this.mayFork)
      throw new InvariantViolated(notSkipped, `${this.name}: ${record} has replaced ${other}`);
    if (offset < this.#undoneBelow && !this.#committed.has(record))
      this.deletedBelow = Math.min(this.deletedBelow, offset);
    this.#committed.set(record, offset);
    this.#readable.set(offset, record);
  }

  /** A reader has advanced from `from` to `to`, and got these records. */
  read(from: number, to: number, records: RecordSet): void {
    for (const [offset, record] of this.#readable) {
      if (offset >= Math.max(from, this.deletedBelow) && offset < to && !records.has(record))
        throw new InvariantViolated(notSkipped, `${this.name}: a fetch from ${from} to ${to} lacks ${record}`);
    }
  }

  /** Learns of the records that are committed, but whose acknowledgement is still on its way. */
  noteHighWatermark({ data, disk }: SimulatedNode): void {
    const replica = data?.live().find(({ name }) => name === this.name);
    if (replica?.isOnline !== true) return;
    const { endOffset } = this;
    for (const [record, offset] of scanSegments(disk.contents(this.name)).records)
      if (offset >= endOffset && offset < replica.log.highWatermark) this.commit(record, offset);
  }

  /** Checks that the node still has every committed record that it had at its last audit. */
  audit(node: SimulatedNode, cause: string): void {
    const before = this.#held.get(node);
    this.#assertKept(node, before, this.#scan(node), cause);
  }

  /** A power failure may take only records that were not on stable storage before. */
  lostPower(node: SimulatedNode): void {
    this.#assertKept(node, this.#durable.get(node), this.#scan(node), 'a power failure, although it was durable');
  }

  /** Takes what an injected fault has left as the node's new state. */
  afterFault(node: SimulatedNode, durableFiles: Readonly<Record<string, Uint8Array>>): void {
    this.#scan(node);
    const own = Object.entries(durableFiles).filter(([path]) => isOfPartition(path, this.name));
    this.#durable.set(node, scanSegments(Object.fromEntries(own)).records);
  }

  /** The first offset at which the node's log is corrupt or lacks a record that readers must get, or else `endOffset`. */
  intactUpTo({ disk }: SimulatedNode): number {
    const { records, firstCorruptOffset } = scanSegments(disk.contents(this.name), this.deletedBelow);
    const missing = [...this.#readable].filter(
      ([offset, record]) => offset >= this.deletedBelow && !records.has(record),
    );
    return Math.min(
      this.endOffset,
      Math.max(this.deletedBelow, firstCorruptOffset),
      ...missing.map(([offset]) => offset),
    );
  }

  /**
   * Like `intactUpTo`, for the log that a stopped node will open. After a crash, recovery verifies whole segments from the
   * recovery point on, and ends the log at a hole even if that lies among deleted records, as Apache Kafka does. The
   * batches after it go to a stray log, in which `audit` still requires them.
   */
  recoveredUpTo(node: SimulatedNode): number {
    if (node.markedEpoch >= 0) return this.intactUpTo(node);
    const baseOf = (path: string) => Number.parseInt(path.slice(path.indexOf('/') + 1), 10);
    const segments = Object.entries(node.disk.contents(this.name)).filter(([path]) => path.endsWith('.log'));
    const recoveryPoint = this.checkpointed(node, 'recoveryPoint');
    const firstBase = Math.max(...segments.map(([path]) => baseOf(path)).filter((base) => base <= recoveryPoint));
    const verified = Object.fromEntries(segments.filter(([path]) => baseOf(path) >= firstBase));
    return Math.min(this.intactUpTo(node), Math.max(this.deletedBelow, scanSegments(verified, -1).firstCorruptOffset));
  }

  /**
   * The offset up to which the checkpoints of a stopped node prove that it had committed records. Beyond the timeout, it
   * waits for an absent replica only if they were flushed.
   */
  provenUpTo(node: SimulatedNode, mayTimeOut = false): number {
    const flushed =
      node.markedEpoch >= 0 && !mayTimeOut ? Number.POSITIVE_INFINITY : this.checkpointed(node, 'recoveryPoint');
    return Math.min(this.checkpointed(node, 'highWatermark'), flushed);
  }

  checkpointed({ disk }: SimulatedNode, kind: keyof typeof checkpointFileNames): number {
    const lines = Buffer.from(disk.contents()[checkpointFileNames[kind]] ?? [])
      .toString()
      .split('\n');
    return Number(lines.find((line) => line.startsWith(`${this.topic} ${this.index} `))?.split(' ')[2] ?? 0);
  }

  /** From this offset on, the log may continue with other records. Nodes must still keep the copies that they have. */
  forfeit(from: number): void {
    for (const offset of this.#readable.keys()) if (offset >= from) this.#readable.delete(offset);
  }

  /**
   * DeleteRecords is not awaited. Nodes that have lost all their records may therefore continue from their durable start
   * offset, below the requested one. The next new record shows where.
   */
  undoDeletion(durableStartOffset: number): void {
    this.#undoneBelow = Math.max(this.#undoneBelow, this.deletedBelow);
    this.forfeit(durableStartOffset);
  }

  /** Readers must get the records that these nodes still have in their logs, from the first one up to the first gap. */
  keepStored(nodes: readonly SimulatedNode[]): void {
    const stored = nodes.map(({ disk }) => scanSegments(disk.contents(this.name)).records);
    const offsets = [...this.#readable.keys()].sort((a, b) => a - b);
    const isStored = (offset: number): boolean => stored.some((records) => records.has(this.#readable.get(offset)!));
    const first = offsets.find(isStored);
    if (first !== undefined && first !== offsets[0]) this.deletedBelow = Math.max(this.deletedBelow, first);
    const gap = offsets.find((offset) => offset >= (first ?? 0) && !isStored(offset));
    if (gap !== undefined) this.forfeit(gap);
  }

  /** The records before those that readers must get are gone, so the log may start there. */
  startAtFirstReadable(): void {
    this.deletedBelow = Math.max(this.deletedBelow, Math.min(this.endOffset, ...this.#readable.keys()));
  }

  /** The topic is created again. */
  restart(): void {
    this.deletedBelow = 0;
    this.forfeit(0);
  }

  /** Says why the node's replica is not whole, or returns null. */
  flawOf(node: SimulatedNode): string | null {
    const { firstCorruptOffset } = scanSegments(node.disk.contents(this.name), this.deletedBelow);
    if (Number.isFinite(firstCorruptOffset))
      return `${this.name} on node ${node.id} is corrupt at ${firstCorruptOffset}`;
    const offset = this.intactUpTo(node);
    return offset < this.endOffset ? `${this.name} on node ${node.id} lacks ${this.#readable.get(offset)}` : null;
  }

  #scan(node: SimulatedNode): RecordSet {
    const directories = node.disk.names.filter((name) => isOfPartition(name, this.name));
    const { records } = scanSegments(Object.assign({}, ...directories.map((name) => node.disk.contents(name))));
    this.#held.set(node, records);
    return records;
  }

  #assertKept({ id }: SimulatedNode, before: RecordSet | undefined, now: RecordSet, cause: string): void {
    const gone = [...(before ?? [])].filter(
      ([record, offset]) =>
        offset >= Math.max(this.deletedBelow, this.#undoneBelow) && this.#committed.has(record) && !now.has(record),
    );
    if (gone.length === 0) return;
    const detail = `node ${id} loses ${gone[0]![0]} and ${gone.length - 1} more of ${this.name} by ${cause}`;
    throw new InvariantViolated('no intact committed record is destroyed', detail);
  }
}
