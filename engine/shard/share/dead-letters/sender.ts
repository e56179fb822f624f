import { assert } from '../../../base/assert.ts';
import { Backoff } from '../../../base/backoff.ts';
import type { Clock, Timer } from '../../../base/clock.ts';
import type { Compression } from '../../../base/codec.ts';
import type { Logger } from '../../../base/logger.ts';
import { errorName } from '../../../protocol/errors.ts';
import { batchSizeBytes } from '../../../protocol/records/batch-view.ts';
import { storedLastOffset } from '../../../protocol/records/old-batches.ts';
import type { Partition } from '../../../replica/partition/partition.ts';
import type { ShareSettings } from '../../../share/partition/settings.ts';
import type { DeadLetterRange, SharePartition } from '../../../share/partition/share-partition.ts';
import { recordState } from '../../../share/partition/spans.ts';
import { readPage } from '../read-page.ts';
import { type DeadLetter, deadLetter, deadLetterBytes, recordsIn } from './records.ts';
import type { DeadLetterWriter, FailureCause } from './writer.ts';

const firstRetryMs = 100;
const longestRetryMs = 5_000;
/** How long a best-effort topic must be misconfigured, which leaves time to recreate it. */
const dropAfterMs = 30_000;
/** The limits of one write, and of the read for it. */
const maxLetters = 1_000;
const limitBytes = 512 * 1024;

export interface SenderHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly compression: Compression;
  readonly deadLetters: Pick<DeadLetterWriter, 'write' | 'maxBytes'>;
  count(what: 'shareDeadLetters' | 'shareDroppedDeadLetters' | 'shareFailedDeadLetterWrites', count: number): void;
}

export interface SenderOptions {
  readonly groupId: string;
  readonly partition: Partition;
  readonly records: SharePartition;
  readonly host: SenderHost;
  settings(): ShareSettings;
  /** Records were archived, or a pause is over. */
  resume(): void;
}

/**
 * Writes the dead letters of one share partition.
 *
 *     idle -> sending -> idle, or backing off -> idle
 *
 * Invariants:
 * - At most one write is in flight.
 * - A record is archived only after its dead letter is committed. Writes are retried without limit, and until one
 *   succeeds the records hold the start offset back. The exception is a best-effort topic: see `mustDrop`.
 */
export class DeadLetterSender {
  isSending = false;
  /** Why the last write failed. */
  problem: string | null = null;
  private readonly options: SenderOptions;
  private retry: Timer | undefined;
  private readonly backoff = new Backoff(firstRetryMs, longestRetryMs);
  /** Infinite unless the last write failed for a cause that only an administrator can fix. */
  private misconfiguredSinceMs = Number.POSITIVE_INFINITY;
  private isClosed = false;

  constructor(options: SenderOptions) {
    this.options = options;
  }

  send(): void {
    const { records, partition, settings, resume } = this.options;
    if (records.count(recordState.deadLetter) === 0 || this.isSending) return;
    if (this.retry !== undefined) {
      if (this.mustDrop()) this.drop();
      return;
    }
    const { deadLetterTopic: topic, copiesDeadLetters } = settings();
    const due = records.deadLetters();
    // A group that consumes its own dead-letter topic would loop, since each rejection creates another dead letter.
    if (topic === null || topic === partition.identity.topic) {
      for (const { first, last } of due) records.archive(first, last);
      this.problem = null;
      this.misconfiguredSinceMs = Number.POSITIVE_INFINITY;
      resume();
      return;
    }
    this.isSending = true;
    const from = due[0]!.first;
    const { logStartOffset, highWatermark: bound } = partition.log;
    if (!copiesDeadLetters || from < logStartOffset) {
      this.write(topic, due, copiesDeadLetters ? logStartOffset : Number.POSITIVE_INFINITY, new Map());
      return;
    }
    readPage(partition, { from, bound, maxBytes: limitBytes, readsCommitted: false }, (page) => {
      if (this.isClosed) return;
      if (typeof page === 'number') this.failed(`their records cannot be read: ${errorName(page)}`);
      else if (page.upTo === from) this.failed('their records cannot be read yet');
      else this.writeCopies(topic, due, page.bytes, page.upTo);
    });
  }

  close(): void {
    this.isClosed = true;
    this.retry?.cancel();
  }

  /** Whether a best-effort topic stays misconfigured, and the partition has used half of its record locks. */
  private mustDrop(): boolean {
    const { records, host, settings } = this.options;
    const { deadLetterTopic, bestEffortTopic, maxLocks } = settings();
    if (bestEffortTopic === null || bestEffortTopic !== deadLetterTopic) return false;
    return host.clock.monotonicMs() - this.misconfiguredSinceMs >= dropAfterMs && records.room() <= maxLocks / 2;
  }

  private drop(): void {
    const { groupId, partition, records, host, resume } = this.options;
    const due = records.deadLetters();
    const count = records.count(recordState.deadLetter);
    records.droppedCount += count;
    host.count('shareDroppedDeadLetters', count);
    const offsets = due.map(({ first, last }) => `${first}-${last}`).join();
    const fields = { group: groupId, partition: partition.name, offsets, problem: this.problem };
    host.logger.warn(fields, 'dropped dead letters that cannot be written, so that delivery can continue');
    for (const { first, last } of due) records.archive(first, last);
    resume();
  }

  private writeCopies(topic: string, due: readonly DeadLetterRange[], bytes: Uint8Array, pageEnd: number): void {
    const { host, partition } = this.options;
    const wanted = new Set(offsetsOf(due, pageEnd).map(([offset]) => offset));
    const copies = new Map<number, DeadLetter>();
    let copiedBytes = 0;
    let next = due[0]!.first;
    let at = 0;
    for (; at < bytes.length && copiedBytes < limitBytes; at += batchSizeBytes(bytes, at)) {
      const first = next;
      next = storedLastOffset(bytes, at) + 1;
      if (!due.some((some) => some.first < next && some.last >= first)) continue;
      try {
        for (const [offset, record] of recordsIn(bytes, at, host.compression, (offset) => wanted.has(offset))) {
          copies.set(offset, record);
          copiedBytes += deadLetterBytes(record);
        }
      } catch (error) {
        const fields = { err: error, partition: partition.name, offset: first };
        host.logger.warn(fields, 'a batch cannot be decompressed, so its dead letters have only headers');
      }
    }
    this.write(topic, due, at < bytes.length ? next : pageEnd, copies);
  }

  /** Writes as many of the dead letters below `upTo` as one write allows. */
  private write(
    topic: string,
    due: readonly DeadLetterRange[],
    upTo: number,
    copies: ReadonlyMap<number, DeadLetter>,
  ): void {
    assert(this.isSending && this.retry === undefined, 'dead letters: a write outside of a send');
    const { groupId, partition, records, host, resume } = this.options;
    const origin = { groupId, topic: partition.identity.topic, partition: partition.identity.partition };
    const maxBytes = host.deadLetters.maxBytes(topic);
    const letters: DeadLetter[] = [];
    let end = 0;
    let room = Math.min(maxBytes, limitBytes);
    for (const [offset, of] of offsetsOf(due, upTo)) {
      const letter = deadLetter(origin, offset, of, copies.get(offset));
      room -= deadLetterBytes(letter);
      if (room < 0 && letters.length > 0) break;
      letters.push(letter);
      end = offset;
    }
    host.deadLetters.write(topic, origin.partition, letters, (problem, cause) => {
      if (this.isClosed) return;
      if (problem !== null) {
        this.failed(problem, cause);
        return;
      }
      // Only the ranges that were written are archived: records between them may have become due meanwhile.
      for (const { first, last } of due) if (first <= end) records.archive(first, Math.min(last, end));
      host.count('shareDeadLetters', letters.length);
      this.isSending = false;
      this.problem = null;
      this.misconfiguredSinceMs = Number.POSITIVE_INFINITY;
      this.backoff.reset();
      resume();
    });
  }

  private failed(problem: string, cause: FailureCause = 'temporary'): void {
    const { groupId, partition, host, resume } = this.options;
    const fields = { group: groupId, partition: partition.name, problem };
    if (problem !== this.problem) host.logger.warn(fields, 'dead letters cannot be written; they remain pending');
    host.count('shareFailedDeadLetterWrites', 1);
    this.isSending = false;
    this.misconfiguredSinceMs =
      cause === 'temporary' ? Number.POSITIVE_INFINITY : Math.min(this.misconfiguredSinceMs, host.clock.monotonicMs());
    this.problem = problem;
    this.retry = host.clock.schedule(this.backoff.nextMs(), () => {
      this.retry = undefined;
      resume();
    });
    if (this.mustDrop()) this.drop();
  }
}

function offsetsOf(due: readonly DeadLetterRange[], upTo: number): [number, DeadLetterRange][] {
  const offsets: [number, DeadLetterRange][] = [];
  for (const some of due) {
    for (let offset = some.first; offset <= some.last && offset < upTo && offsets.length < maxLetters; offset++) {
      offsets.push([offset, some]);
    }
  }
  return offsets;
}
