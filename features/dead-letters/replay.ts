/** Replays dead letters exactly once, and purges them. All functions throw KafkaError, NoResponse or RangeError. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { type PartitionedRecord, TransactionWriter } from '#client/transaction-writer.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type DeadLetterPosition, letterAt, lettersOf, type StoredLetter, sizeOfRecord } from './format.ts';
import { acceptsDeadLetters, enableKey, readReplays } from './letters.ts';
import { makeReplaysTopic, noteRecord } from './notes.ts';
import { DuplicateDetector, LetterSources } from './sources.ts';
import { isInternalName, ReplayTargets } from './targets.ts';

export interface ReplayOptions {
  /** The letters to replay. Defaults to all. */
  readonly only?: readonly DeadLetterPosition[] | undefined;
  readonly group?: string | undefined;
  /** Overrides the destination topic. */
  readonly to?: string | undefined;
  /** Also replays letters that were already replayed. */
  readonly again?: boolean | undefined;
  /** Assumes that the record at a letter's source offset is the failed one, even if it is newer than the letter. */
  readonly ignoreTimestamps?: boolean | undefined;
  /** Writes nothing, so the outcome does not include broker-side rejections. */
  readonly dryRun?: boolean | undefined;
}

export interface SkippedLetter extends DeadLetterPosition {
  readonly reason: string;
}

export interface ReplayOutcome {
  replayed: number;
  alreadyReplayed: number;
  /** Letters whose record is neither embedded nor still at the source, and letters without a source. */
  readonly gone: SkippedLetter[];
  /** Letters whose target is unconfirmed or rejected the record. */
  readonly skipped: SkippedLetter[];
  /** The number of records written to each topic. */
  readonly targets: { readonly topic: string; count: number }[];
}

interface PendingReplay {
  readonly place: DeadLetterPosition;
  readonly record: PartitionedRecord;
  readonly note: PartitionedRecord;
}

type RouteResult = PartitionedRecord | { readonly list: 'gone' | 'skipped'; readonly reason: string };

/** Shared by all replays, so that a new replay fences one in progress and no letter is sent twice. */
const transactionalId = 'millrace-dlq-replay';
/** The limits of a write batch. A single larger record is still written. */
const lettersAtOnce = 500;
const bytesAtOnce = 256 * 1024;
/** Errors that can be caused by a single record, or by the size of the batch. */
const recordErrors: ReadonlySet<number> = new Set([
  errorCode.MESSAGE_TOO_LARGE,
  errorCode.RECORD_LIST_TOO_LARGE,
  errorCode.INVALID_RECORD,
]);

/**
 * A retry topic's letter returns to that topic, so only its group receives it again. A share group's letter returns to
 * its source partition. The record and its note are written in one transaction.
 */
export async function replayDeadLetters(
  client: Client,
  name: string,
  options: ReplayOptions = {},
): Promise<ReplayOutcome> {
  const { only, group, to, again = false, dryRun = false } = options;
  const topic = await client.admin.topic(name);
  const [sources, targets] = [new LetterSources(client), new ReplayTargets(client, name)];
  const unusable = to === undefined ? null : await targets.topicError(to);
  if (unusable !== null) throw new RangeError(`nothing was replayed: ${unusable}`);
  const writer = dryRun ? null : await beginWriting(client);
  // The notes are complete only after other replays have been fenced.
  const notes = await readReplays(client, topic, sources);
  const chosen: StoredLetter[] = [];
  const places = new Map(only?.map((place) => [`${place.partition}:${place.offset}`, place]));
  for (const place of places.values()) chosen.push(await letterAt(client, topic, place));
  const outcome: ReplayOutcome = { replayed: 0, alreadyReplayed: 0, gone: [], skipped: [], targets: [] };
  const duplicates = new DuplicateDetector(sources);
  const pending: PendingReplay[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    const byPartition = Map.groupBy(pending.splice(0), ({ record }) => partitionName(record));
    for (const batch of byPartition.values()) await write(writer, batch, outcome);
    bytes = 0;
  };
  for await (const letter of only === undefined ? lettersOf(client, topic) : chosen) {
    if (group !== undefined && letter.group !== group) continue;
    const isReplayed = (await notes.replayedMs(letter)) !== null;
    if (await duplicates.isRepeated(letter, isReplayed)) continue;
    if (isReplayed && !again) {
      outcome.alreadyReplayed += 1;
      continue;
    }
    const place = { partition: letter.partition, offset: letter.offset };
    const routed = await route(letter, sources, targets, options);
    if ('reason' in routed) {
      outcome[routed.list].push({ ...place, reason: routed.reason });
      continue;
    }
    const next = { place, record: routed, note: noteRecord(notes.keyOf(letter), routed.topic) };
    const size = sizeOfRecord(routed) + sizeOfRecord(next.note);
    if (pending.length >= lettersAtOnce || bytes + size > bytesAtOnce) await flush();
    pending.push(next);
    bytes += size;
  }
  await flush();
  // Beginning another transaction guarantees that the last one's markers are written, which makes it visible.
  if (outcome.replayed > 0) await writer?.begin();
  return outcome;
}

async function route(
  letter: StoredLetter,
  sources: LetterSources,
  targets: ReplayTargets,
  { to, ignoreTimestamps }: ReplayOptions,
): Promise<RouteResult> {
  const { target, hasRecord, retryTopic } = letter;
  const topic = to ?? target;
  if (topic === null) return { list: 'gone', reason: 'the dead letter names no topic; specify one with --to' };
  const found = await sources.recordOf(letter, ignoreTimestamps);
  if (found.record === null) return missing(found.problem, target);
  // Even with --to, a forged letter without an embedded record could copy a record from any topic.
  if (to === undefined || (!hasRecord && to !== target)) {
    let error = await targets.replayError(letter);
    if (error === null && retryTopic === null && !found.isFromSource) error = await targets.copyError(topic);
    if (error !== null) {
      const isUsable = (await targets.topicError(target!)) === null;
      const advice = isUsable
        ? `if the dead letter is genuine, replay it with --to ${target}`
        : 'use --to to choose another topic';
      return { list: 'skipped', reason: isUsable || hasRecord ? `${error}; ${advice}` : error };
    }
  }
  return targets.place(letter, found.record, topic);
}

function missing(problem: 'gone' | 'newer' | 'denied', source: string | null): RouteResult {
  if (problem === 'denied')
    return { list: 'skipped', reason: `the dead letter has no copy, and reading ${source} is denied` };
  if (problem === 'gone') return { list: 'gone', reason: 'the dead letter has no copy, and the record is gone' };
  const advice = "if only the producer's clock was ahead, add --ignore-timestamps";
  return { list: 'gone', reason: `the record is gone: ${source} has a newer one at its offset; ${advice}` };
}

/**
 * Uses one transaction per partition. A rejected batch then leaves no records behind, so read_uncommitted consumers see
 * no duplicates when it is split and retried.
 */
async function write(
  writer: TransactionWriter | null,
  batch: readonly PendingReplay[],
  outcome: ReplayOutcome,
): Promise<void> {
  const { topic } = batch[0]!.record;
  const records = [...batch.map(({ record }) => record), ...batch.map(({ note }) => note)];
  const error = (await writer?.tryCommit(records)) ?? null;
  if (error === null) {
    outcome.replayed += batch.length;
    const known = outcome.targets.find((each) => each.topic === topic);
    if (known === undefined) outcome.targets.push({ topic, count: batch.length });
    else known.count += batch.length;
  } else if (error.topic !== topic) throw error.error;
  else if (batch.length > 1 && recordErrors.has(error.error.code)) {
    await write(writer, batch.slice(0, batch.length >> 1), outcome);
    await write(writer, batch.slice(batch.length >> 1), outcome);
  } else {
    const reason = `${error.error.message.replace(/\.$/, '')}; use --to to choose another topic`;
    for (const { place } of batch) outcome.skipped.push({ ...place, reason });
  }
}

/**
 * Deletes all letters or, with `onlyReplayed`, those before each partition's first unreplayed letter. Returns the
 * count.
 */
export async function purgeDeadLetters(
  client: Client,
  name: string,
  { onlyReplayed = false }: { readonly onlyReplayed?: boolean | undefined } = {},
): Promise<number> {
  if (isInternalName(name)) throw new RangeError(`nothing was deleted: ${name} is an internal topic`);
  const topic = await client.admin.topic(name);
  const notes = await readReplays(client, topic);
  const [unneeded, needed] = [new Set(notes.keys), new Set<string>()];
  const added: (PartitionedRecord & { readonly timestampMs: number })[] = [];
  const ofOrigins = new Set<string>();
  const ends = new Map<number, number>();
  const stopped = new Set<number>();
  let count = 0;
  let hasOtherRecords = false;
  for await (const letter of lettersOf(client, topic)) {
    const covering = await notes.covering(letter);
    if (onlyReplayed && covering.length === 0) stopped.add(letter.partition);
    const isKept = stopped.has(letter.partition);
    if (!isKept) {
      ends.set(letter.partition, letter.offset + 1);
      count += 1;
      hasOtherRecords ||= covering.length === 0 && letter.target === null;
    }
    if (covering.length === 0) continue;
    const [key, originKey] = [notes.keyOf(letter), notes.originKeyOf(letter)];
    for (const each of [key, ...covering.map((note) => note.key)]) unneeded.add(each);
    if (isKept) needed.add(key);
    if (originKey !== undefined && covering.some((note) => note.key === originKey)) ofOrigins.add(originKey);
    // Give the letter its own note first, because the note of a duplicate or of its origin will be deleted.
    if (covering.length === 1 && covering[0]!.key === key) continue;
    added.push({ ...noteRecord(key, letter.target ?? ''), timestampMs: covering[0]!.replayedMs });
  }
  // A mistyped name must not empty an ordinary topic.
  if (hasOtherRecords && !(await acceptsDeadLetters(client, name))) {
    throw new RangeError(`nothing was deleted: ${name} has ordinary records, and does not have ${enableKey}=true`);
  }
  await using producer = client.producer();
  await Promise.all(added.map((record) => producer.send(record)));
  // Once its letter is deleted, the note of an origin would cover the next letter, which was never replayed.
  await Promise.all(Array.from(ofOrigins, (key) => producer.send(noteRecord(key, null))));
  await client.admin.deleteRecords([...ends].map(([partition, offset]) => ({ topic: name, partition, offset })));
  await Promise.all(Array.from(unneeded.difference(needed), (key) => producer.send(noteRecord(key, null))));
  return count;
}

async function beginWriting(client: Client): Promise<TransactionWriter> {
  await makeReplaysTopic(client);
  // A record may fit its topic only compressed, and every client can read gzip.
  const writer = new TransactionWriter(client, transactionalId, 'gzip');
  await writer.begin();
  return writer;
}
