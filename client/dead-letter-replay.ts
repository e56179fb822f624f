/** Sends dead letters back, once, and deletes them. Everything here throws KafkaError, NoAnswer and RangeError. */
import { deadLetterHeader } from '../engine/protocol/dead-letter-headers.ts';
import { delayHeader } from '../engine/protocol/delay-headers.ts';
import { errorCode } from '../engine/protocol/errors.ts';
import type { Client } from './client.ts';
import {
  type DeadLetter,
  type FailedRecord,
  FailedRecords,
  type LetterPlace,
  letterAt,
  lettersOf,
  readReplays,
  replaysTopic,
  sizeOfRecord,
} from './dead-letters.ts';
import { KafkaError } from './errors.ts';
import { partitionOfKey } from './partitioner.ts';
import { type PlacedRecord, TransactionWriter } from './transaction-writer.ts';

export interface ReplayOptions {
  /** These letters; otherwise all. */
  readonly only?: readonly LetterPlace[] | undefined;
  readonly group?: string | undefined;
  /** The topic that gets the records, in place of the one that they came from. */
  readonly to?: string | undefined;
  /** Letters that were sent back before are sent again. */
  readonly again?: boolean | undefined;
}

export interface ReplayOutcome {
  readonly replayed: number;
  readonly alreadyReplayed: number;
  /** Letters without a record whose source has lost it, and letters that do not say where they came from. */
  readonly gone: LetterPlace[];
}

/** The same for all replays, so that one that begins stops one that is under way: no letter is sent by both. */
const transactionalId = 'millrace-dlq-replay';
/** One transaction takes so many records and bytes, or one larger record. */
const recordsAtOnce = 1000;
const bytesAtOnce = 256 * 1024;
const encoder = new TextEncoder();

/**
 * A letter of a retry topic goes back to that topic, so only its group gets it again. A letter of a share group goes to
 * the partition that it came from. Record and note are written in one transaction.
 */
export async function replayDeadLetters(
  client: Client,
  name: string,
  { only, group, to, again = false }: ReplayOptions = {},
): Promise<ReplayOutcome> {
  const topic = await client.admin.topic(name);
  const targets = new Targets(client, to);
  await makeReplaysTopic(client);
  const writer = new TransactionWriter(client, transactionalId);
  await writer.begin();
  // Only now are the notes complete.
  const replays = await readReplays(client, topic);
  const chosen: DeadLetter[] = [];
  for (const place of only ?? []) chosen.push(await letterAt(client, topic, replays, place));
  const records = new FailedRecords(client);
  const outcome = { replayed: 0, alreadyReplayed: 0, gone: [] as LetterPlace[] };
  const seen = new Set<string>();
  const pending: PlacedRecord[] = [];
  let bytes = 0;
  for await (const letter of only === undefined ? lettersOf(client, topic, replays) : chosen) {
    if ((group !== undefined && letter.group !== group) || seen.has(letter.id)) continue;
    seen.add(letter.id);
    if (letter.replayedMs !== null && !again) {
      outcome.alreadyReplayed += 1;
      continue;
    }
    const record = await records.of(letter);
    const placed = record === null ? null : await targets.place(letter, record);
    if (placed === null) {
      outcome.gone.push({ partition: letter.partition, offset: letter.offset });
      continue;
    }
    const size = sizeOfRecord(placed) + letter.id.length;
    if (pending.length >= recordsAtOnce || bytes + size > bytesAtOnce) {
      await writer.commit(pending.splice(0));
      bytes = 0;
    }
    pending.push(placed, noteOf(letter.id, encoder.encode(placed.topic)));
    bytes += size;
    outcome.replayed += 1;
  }
  await writer.commit(pending);
  // Readers see a transaction when its markers are written, which is certain when the next one may begin.
  await writer.begin();
  return outcome;
}

/**
 * Deletes all letters, or with `onlyReplayed` those of each partition before its first letter that was not sent back.
 * Returns how many.
 */
export async function purgeDeadLetters(
  client: Client,
  name: string,
  { onlyReplayed = false }: { readonly onlyReplayed?: boolean | undefined } = {},
): Promise<number> {
  const topic = await client.admin.topic(name);
  const replays = await readReplays(client, topic);
  const unneeded = new Set(replays.keys());
  const ends = new Map<number, number>();
  const stopped = new Set<number>();
  let count = 0;
  for await (const { partition, offset, replayedMs, id } of lettersOf(client, topic, replays)) {
    if (onlyReplayed && replayedMs === null) stopped.add(partition);
    if (stopped.has(partition)) unneeded.delete(id);
    else {
      ends.set(partition, offset + 1);
      count += 1;
    }
  }
  await client.admin.deleteRecords([...ends].map(([partition, offset]) => ({ topic: name, partition, offset })));
  if (unneeded.size > 0) {
    await using producer = client.producer();
    await Promise.all([...unneeded].map((id) => producer.send(noteOf(id, null))));
  }
  return count;
}

function noteOf(letterId: string, value: Uint8Array | null): PlacedRecord {
  return { topic: replaysTopic, partition: 0, key: encoder.encode(letterId), value, headers: [] };
}

async function makeReplaysTopic(client: Client): Promise<void> {
  const { admin } = client;
  if ((await admin.topics()).includes(replaysTopic)) return;
  const replicationFactor = Math.min(3, (await admin.nodes()).length);
  try {
    const configs = { 'cleanup.policy': 'compact' };
    await admin.createTopic({ name: replaysTopic, partitions: 1, replicationFactor, configs });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.TOPIC_ALREADY_EXISTS) throw error;
  }
}

/** Finds the partitions that records go back to. */
class Targets {
  private readonly client: Client;
  private readonly chosen: string | undefined;
  private readonly partitionCounts = new Map<string, number>();

  constructor(client: Client, chosen: string | undefined) {
    this.client = client;
    this.chosen = chosen;
  }

  async place({ retryTopic, source, offset }: DeadLetter, record: FailedRecord): Promise<PlacedRecord | null> {
    const topic = this.chosen ?? retryTopic ?? source?.topic;
    if (topic === undefined) return null;
    const count = this.partitionCounts.get(topic) ?? (await this.client.admin.topic(topic)).partitions.length;
    this.partitionCounts.set(topic, count);
    const { key, value, headers } = record;
    let partition = key === null ? offset % count : partitionOfKey(key, count);
    if (topic === source?.topic && source.partition < count) partition = source.partition;
    if (topic !== retryTopic) return { topic, partition, key, value, headers };
    const added: Record<string, string> = { [delayHeader.retryNow]: 'true' };
    // If the record fails again, its next letter still says where it first was.
    for (const part of ['topic', 'partition', 'offset'] as const) {
      if (source !== null) added[deadLetterHeader[part]] = String(source[part]);
    }
    const more = Object.entries(added).map(([name, text]) => ({ key: name, value: encoder.encode(text) }));
    return { topic, partition, key, value, headers: [...headers, ...more] };
  }
}
