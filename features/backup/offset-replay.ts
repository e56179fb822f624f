/** Rebuilds committed offsets and their history from the batches of `__consumer_offsets`. */
import { readRecords } from '#client/read-records.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { readEndTransactionMarker } from '#engine/log/producers/control-record.ts';
import { decodeOffsetCommitKey } from '#engine/protocol/generated/offset-commit-key.js';
import { decodeOffsetCommitValue } from '#engine/protocol/generated/offset-commit-value.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { CommandError } from '../common/command-error.ts';
import type { Commit, CommitTransaction, GroupOffset, LogPosition, OffsetTombstone } from './format/manifest.ts';

/** Key types 0 and 1 are offset commits with identical fields. */
const lastOffsetKey = 1;
const firstStepMs = 1000;

export interface KnownOffset extends GroupOffset {
  readonly group: string;
  /** Null if the record has no topic ID. */
  readonly topicId: string | null;
  readonly history: Commit[];
}

interface Change {
  readonly key: string;
  readonly logOffset: number;
  readonly timeMs: number;
  readonly producerEpoch: number;
  /** Null for a tombstone. */
  readonly value: Omit<KnownOffset, 'history'> | null;
}

interface Marker {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly timeMs: number;
}

const commitOf = ({ timeMs, offset, transaction }: Commit): Commit => ({
  timeMs,
  offset,
  ...(transaction && { transaction }),
});

const keyOf = (group: string, topic: string, partition: number): string => `${partition} ${topic} ${group}`;

/** Replay is idempotent: as in the group coordinator, the record with the higher offset wins. */
export class OffsetReplay {
  /** The history keeps the last commit in each interval of this length. */
  stepMs = 0;
  /** Commits from before this time may be missing from the history; null if none are. */
  incompleteUntilMs: number | null = null;
  /** In the order of their deletion. */
  readonly deleted: (OffsetTombstone & Pick<KnownOffset, 'topicId'>)[] = [];
  private deletedCount = 0;
  private readonly known = new Map<string, KnownOffset>();
  /** Open transactions, by partition and producer id. */
  private readonly openTransactions = new Map<
    number,
    Map<bigint, { readonly from: LogPosition; readonly changes: Change[] }>
  >();
  private readonly readPositions = new Map<number, LogPosition>();
  private readonly maxHistory: number;
  private historyCount = 0;

  constructor(maxHistory = 200_000) {
    this.maxHistory = maxHistory;
  }

  get offsets(): Iterable<KnownOffset> {
    return this.known.values();
  }

  /** Loads the state of an earlier backup. */
  load(offsets: Iterable<Omit<KnownOffset, 'history'>>, positions: readonly LogPosition[]): void {
    for (const each of offsets) this.known.set(keyOf(each.group, each.topic, each.partition), { ...each, history: [] });
    for (const [partition, position] of positions.entries()) this.readPositions.set(partition, position);
  }

  position(partition: number): LogPosition {
    return this.readPositions.get(partition) ?? { offset: 0, epoch: -1 };
  }

  /** Where a later replay must begin, to see the transactions that are open now. */
  resumePosition(partition: number): LogPosition {
    return this.openTransactions.get(partition)?.values().next().value?.from ?? this.position(partition);
  }

  /** Returns whether compaction has removed records among these batches. */
  replay(partition: number, batches: Uint8Array): boolean {
    let hasGaps = false;
    const open = this.openTransactions.get(partition) ?? new Map<bigint, { from: LogPosition; changes: Change[] }>();
    this.openTransactions.set(partition, open);
    for (const batch of splitBatches(batches)) {
      const from = this.position(partition);
      const nextOffset = view.batchNextOffset(batch, 0);
      const producerId = view.batchProducerId(batch, 0);
      const timeMs = view.batchMaxTimestamp(batch, 0);
      if (view.batchRecordCount(batch, 0) < nextOffset - from.offset) {
        hasGaps = true;
        this.markIncompleteUntil(timeMs);
      }
      if (view.batchIsControl(batch, 0)) {
        const isCommit = readEndTransactionMarker(batch, 0)?.isAbort === false;
        const changes = isCommit ? (open.get(producerId)?.changes ?? []) : [];
        const marker = { producerId, producerEpoch: view.batchProducerEpoch(batch, 0), timeMs };
        for (const each of changes) this.apply(each, marker);
        open.delete(producerId);
      } else if (view.batchIsTransactional(batch, 0)) {
        if (!open.has(producerId)) open.set(producerId, { from, changes: [] });
        for (const each of changesIn(partition, batch)) open.get(producerId)!.changes.push(each);
      } else for (const each of changesIn(partition, batch)) this.apply(each, null);
      this.readPositions.set(partition, { offset: nextOffset, epoch: view.batchPartitionLeaderEpoch(batch, 0) });
    }
    return hasGaps;
  }

  private apply(change: Change, marker: Marker | null): void {
    const { key, logOffset, value } = change;
    const before = this.known.get(key);
    if (before !== undefined && before.logOffset >= logOffset) return;
    if (value === null) {
      if (before !== undefined) this.remove(key, before, change.timeMs);
      return;
    }
    const history = before?.history ?? [];
    const isSame = before?.offset === value.offset;
    const commit =
      isSame || marker === null ? commitOf(isSame ? before : value) : commitBy(marker, change, value.offset);
    if (
      before !== undefined &&
      !isSame &&
      (history.length === 0 || !this.isSameInterval(before.timeMs, commit.timeMs))
    ) {
      history.push(commitOf(before));
      this.historyCount++;
    }
    this.known.set(key, { ...value, ...commit, history });
    // The first entry of each history always stays.
    while (this.historyCount > this.maxHistory + this.known.size) this.downsample();
  }

  /** A restore to an earlier time needs the commits of a group that has been deleted since. */
  private remove(key: string, known: KnownOffset, deletedAtMs: number): void {
    const { group, topic, topicId, partition } = known;
    this.historyCount -= known.history.length;
    this.known.delete(key);
    const history = [...known.history, commitOf(known)];
    if (this.deletedCount + history.length > this.maxHistory) this.markIncompleteUntil(deletedAtMs);
    else {
      this.deletedCount += history.length;
      this.deleted.push({ group, topic, topicId, partition, history, deletedAtMs });
    }
  }

  private markIncompleteUntil(timeMs: number): void {
    this.incompleteUntilMs = Math.max(this.incompleteUntilMs ?? timeMs, timeMs);
  }

  private isSameInterval(aMs: number, bMs: number): boolean {
    const spanOf = (ms: number): number => Math.floor(Math.max(ms, 0) / this.stepMs);
    return this.stepMs > 0 && spanOf(aMs) === spanOf(bMs);
  }

  private downsample(): void {
    this.stepMs = Math.max(firstStepMs, 2 * this.stepMs);
    this.historyCount = 0;
    for (const [key, each] of this.known) {
      const history = each.history.filter(
        ({ timeMs }, index, all) => index === 0 || !this.isSameInterval(timeMs, (all[index + 1] ?? each).timeMs),
      );
      this.known.set(key, { ...each, history });
      this.historyCount += history.length;
    }
  }
}

function commitBy(marker: Marker, { producerEpoch, timeMs }: Change, offset: number): Commit {
  const producerId = String(marker.producerId);
  const transaction: CommitTransaction = { producerId, producerEpoch, timeMs, markerEpoch: marker.producerEpoch };
  return { timeMs: marker.timeMs, offset, transaction };
}

function* changesIn(partition: number, batch: Uint8Array): Generator<Change> {
  const producerEpoch = view.batchProducerEpoch(batch, 0);
  for (const record of readRecords({ topic: '__consumer_offsets', partition }, batch, 0, null).records) {
    try {
      const keyReader = new Reader(record.key ?? new Uint8Array(0));
      if (keyReader.int16() > lastOffsetKey) continue;
      const place = decodeOffsetCommitKey(keyReader, 0);
      const { offset: logOffset, timestampMs: timeMs } = record;
      const commit = record.value === null ? null : commitIn(record.value);
      const names = { group: place.group, topic: place.topic, partition: place.partition };
      const value = commit === null ? null : { ...names, ...commit, timeMs, logOffset };
      yield { key: keyOf(place.group, place.topic, place.partition), logOffset, timeMs, producerEpoch, value };
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      throw new CommandError(
        `Cannot read offset ${record.offset} of __consumer_offsets-${partition}: ${error.message}`,
      );
    }
  }
}

/** Returns null for a negative offset, which means that nothing is committed. */
function commitIn(bytes: Uint8Array) {
  const reader = new Reader(bytes);
  const { offset, leaderEpoch, metadata, topicId } = decodeOffsetCommitValue(reader, reader.int16());
  if (offset < 0) return null;
  const known = { leaderEpoch: Math.max(leaderEpoch, -1), metadata, topicId: topicId === zeroUuid ? null : topicId };
  return { offset: Math.min(Number(offset), Number.MAX_SAFE_INTEGER), ...known };
}
