/**
 * Reads dead letters (KIP-1191): those of share groups, and those of retry topics. Everything here throws KafkaError and
 * NoAnswer. dead-letter-replay.ts sends them back and deletes them.
 */
import { deadLetterHeader } from '../engine/protocol/dead-letter-headers.ts';
import { delayHeader } from '../engine/protocol/delay-headers.ts';
import { errorCode } from '../engine/protocol/errors.ts';
import { partitionName } from './ask-leaders.ts';
import type { Client } from './client.ts';
import type { KnownTopic } from './cluster.ts';
import type { PartitionOffset } from './delete-records.ts';
import { describeConfigs, resourceType } from './describe-configs.ts';
import { KafkaError } from './errors.ts';
import type { NamedHeader, ReadRecord } from './read-records.ts';
import { fetchStored, readStored } from './read-stored.ts';

/** A place in a dead-letter topic. */
export interface LetterPlace {
  readonly partition: number;
  readonly offset: number;
}

/** The record that failed, with its own headers only. */
export interface FailedRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NamedHeader[];
}

/** Null stands for what the letter's headers do not say. */
export interface DeadLetter extends LetterPlace, FailedRecord {
  /** The dead-letter topic. */
  readonly topic: string;
  readonly timestampMs: number;
  /** Where the group first got the record. */
  readonly source: PartitionOffset | null;
  readonly group: string | null;
  readonly deliveryCount: number | null;
  readonly message: string | null;
  /** Null for the letters of share groups. */
  readonly retryTopic: string | null;
  /** False: the letter only says where the record is. */
  readonly hasRecord: boolean;
  /** When it was last sent back. */
  readonly replayedMs: number | null;
  /** The same for letters that a broker wrote twice, because its leader changed in between. */
  readonly id: string;
}

export interface LetterSearch {
  readonly group?: string | undefined;
  readonly limit?: number | undefined;
  /** The `next` of the page before. */
  readonly from?: LetterPlace | undefined;
}

export interface LetterPage {
  readonly letters: DeadLetter[];
  readonly next: LetterPlace | null;
}

/** Has one record for each letter that was sent back; its key is the letter's id. */
export const replaysTopic = '_millrace_replays';

const defaultLimit = 1000;
/** A page ends early when its keys and values are so large. */
const pageBytes = 64 * 1024 * 1024;
/** A record that is younger than its letter by more than clocks differ is of a later topic with the same name. */
const clockDifferenceMs = 60_000;

/** The topics that take dead letters, with the number of records that they hold. */
export async function deadLetterTopics(client: Client): Promise<{ topic: string; count: number }[]> {
  const all = (await client.admin.allTopics()).filter(({ isInternal }) => !isInternal);
  const configs = await describeConfigs(
    client,
    all.map(({ name }) => ({ type: resourceType.topic, name })),
  );
  const topics = all.filter((_, index) =>
    configs[index]!.some(({ name, value }) => name === 'errors.deadletterqueue.group.enable' && value === 'true'),
  );
  const sum = async ({ name: topic, partitions }: KnownTopic, at: 'earliest' | 'latest'): Promise<number> => {
    const found = await client.admin.offsets(partitions.map(({ partition }) => ({ topic, partition, at })));
    return found.reduce((total, { offset }) => total + offset, 0);
  };
  const counts = [];
  for (const topic of topics) {
    const start = await sum(topic, 'earliest');
    counts.push({ topic: topic.name, count: (await sum(topic, 'latest')) - start });
  }
  return counts;
}

/** By partition, then by offset. A letter that was written twice is on a page once. */
export async function listDeadLetters(client: Client, name: string, search: LetterSearch = {}): Promise<LetterPage> {
  const { group, limit = defaultLimit, from } = search;
  const topic = await client.admin.topic(name);
  const letters = new Map<string, DeadLetter>();
  let bytes = 0;
  for await (const letter of lettersOf(client, topic, await readReplays(client, topic), from)) {
    if ((group !== undefined && letter.group !== group) || letters.has(letter.id)) continue;
    if (letters.size >= limit || bytes > pageBytes) {
      return { letters: [...letters.values()], next: { partition: letter.partition, offset: letter.offset } };
    }
    letters.set(letter.id, letter);
    bytes += sizeOfRecord(letter);
  }
  return { letters: [...letters.values()], next: null };
}

/** `record` is null if the letter has none and its source has lost it. Throws RangeError if there is no such letter. */
export async function readDeadLetter(
  client: Client,
  name: string,
  place: LetterPlace,
): Promise<{ letter: DeadLetter; record: FailedRecord | null }> {
  const topic = await client.admin.topic(name);
  const letter = await letterAt(client, topic, await readReplays(client, topic), place);
  return { letter, record: await new FailedRecords(client).of(letter) };
}

/** When the letters of a topic were sent back, by their ids. */
export type Replays = Map<string, number>;

export async function readReplays(client: Client, { id }: KnownTopic): Promise<Replays> {
  const replays: Replays = new Map();
  if (!(await client.admin.topics()).includes(replaysTopic)) return replays;
  for await (const { key, value, timestampMs } of readStored(client, { topic: replaysTopic, partition: 0 })) {
    const letterId = key === null ? '' : decoder.decode(key);
    if (!letterId.startsWith(`${id} `)) continue;
    if (value === null) replays.delete(letterId);
    else replays.set(letterId, timestampMs);
  }
  return replays;
}

export async function* lettersOf(
  client: Client,
  topic: KnownTopic,
  replays: Replays,
  from: LetterPlace = { partition: 0, offset: 0 },
): AsyncGenerator<DeadLetter> {
  for (const { partition } of topic.partitions) {
    if (partition < from.partition) continue;
    const offset = partition === from.partition ? from.offset : 0;
    for await (const record of readStored(client, { topic: topic.name, partition }, offset)) {
      yield letterOf(record, topic.id, replays);
    }
  }
}

/** Throws RangeError if there is no such letter. */
export async function letterAt(
  client: Client,
  topic: KnownTopic,
  replays: Replays,
  { partition, offset }: LetterPlace,
): Promise<DeadLetter> {
  if (topic.partitions.some((each) => each.partition === partition)) {
    const { value: record } = await readStored(client, { topic: topic.name, partition }, offset).next();
    if (record?.offset === offset) return letterOf(record, topic.id, replays);
  }
  throw new RangeError(`${topic.name} has no dead letter at ${partition}:${offset}`);
}

export function sizeOfRecord({ key, value, headers }: FailedRecord): number {
  const ofHeaders = headers.reduce((sum, header) => sum + header.key.length + (header.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + ofHeaders;
}

const decoder = new TextDecoder();
const ofBrokers: ReadonlySet<string> = new Set([...Object.values(deadLetterHeader), ...Object.values(delayHeader)]);
const ownHeaders = ({ headers }: ReadRecord): NamedHeader[] => headers.filter(({ key }) => !ofBrokers.has(key));

function letterOf(record: ReadRecord, topicId: string, replays: Replays): DeadLetter {
  const text = (name: string): string | null => {
    const value = record.headers.findLast(({ key }) => key === name)?.value ?? null;
    return value === null ? null : decoder.decode(value);
  };
  const number = (name: string): number | null => (/^\d{1,15}$/.test(text(name) ?? '') ? Number(text(name)) : null);
  const [sourceTopic, group] = [text(deadLetterHeader.topic), text(deadLetterHeader.group)];
  const [sourcePartition, sourceOffset] = [number(deadLetterHeader.partition), number(deadLetterHeader.offset)];
  const isPlaced = sourceTopic !== null && sourcePartition !== null && sourceOffset !== null;
  const source = isPlaced ? { topic: sourceTopic, partition: sourcePartition, offset: sourceOffset } : null;
  const retryPlace = text(delayHeader.retryPlace);
  const { topic, partition, offset, timestampMs, key, value } = record;
  const origin = source === null && retryPlace === null ? [partition, offset] : [group, source, retryPlace];
  const id = `${topicId} ${JSON.stringify(origin)}`;
  return {
    ...{ topic, partition, offset, timestampMs, key, value, headers: ownHeaders(record), source, group, id },
    deliveryCount: number(deadLetterHeader.deliveryCount),
    message: text(deadLetterHeader.message),
    retryTopic: retryPlace?.split('/')[0] ?? null,
    hasRecord: key !== null || value !== null || retryPlace !== null,
    replayedMs: replays.get(id) ?? null,
  };
}

/**
 * Finds the records of letters. Those of share groups are read from their source while it has them, because a letter
 * has no more than key and value. Neighbours cost one Fetch together.
 */
export class FailedRecords {
  private readonly client: Client;
  private last: { readonly name: string; readonly records: ReadonlyMap<number, ReadRecord> } | null = null;

  constructor(client: Client) {
    this.client = client;
  }

  async of(letter: DeadLetter): Promise<FailedRecord | null> {
    const { key, value, headers, source } = letter;
    const copy = letter.hasRecord ? { key, value, headers } : null;
    if (source === null || letter.retryTopic !== null) return copy;
    const found = await this.at(source, copy !== null);
    if (found === undefined || found.timestampMs > letter.timestampMs + clockDifferenceMs) return copy;
    const isOther = copy !== null && !(isSame(found.key, key) && isSame(found.value, value));
    return isOther ? copy : { key: found.key, value: found.value, headers: ownHeaders(found) };
  }

  private async at(source: PartitionOffset, hasCopy: boolean): Promise<ReadRecord | undefined> {
    const name = partitionName(source);
    if (this.last?.name === name && this.last.records.has(source.offset)) return this.last.records.get(source.offset);
    try {
      // Unlike a Fetch, this does not wait for a topic or partition that was deleted.
      const { partitions } = await this.client.admin.topic(source.topic);
      if (source.partition >= partitions.length) return undefined;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      const isGone = [errorCode.UNKNOWN_TOPIC_OR_PARTITION, errorCode.INVALID_TOPIC_EXCEPTION].some(
        (code) => code === error.code,
      );
      if (isGone || (hasCopy && error.code === errorCode.TOPIC_AUTHORIZATION_FAILED)) return undefined;
      throw error;
    }
    const fetched = await fetchStored(this.client, { topic: source.topic, partition: source.partition }, source.offset);
    this.last = { name, records: new Map(fetched?.records.map((record) => [record.offset, record])) };
    return this.last.records.get(source.offset);
  }
}

function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}
