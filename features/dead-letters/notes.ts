/**
 * The notes in `_millrace_replays` record which dead letters were replayed. A note's timestamp is the replay time, and
 * its value is the target topic. TOPIC-ID in a key is the dead-letter topic's ID.
 *
 * - `letter TOPIC-ID FINGERPRINT TIMESTAMP` is the note for one letter.
 * - `TOPIC-ID ORIGIN` is no longer written. Without a header, it is a note of release 0.4.0, and covers the first letter
 *   of that origin, because the rest counted as duplicates. With a header, it only repeats the note of a letter.
 */

import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { readStored } from '#client/read-stored.ts';
import type { PartitionedRecord } from '#client/transaction-writer.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { maxDefaultReplicas } from '#engine/base/replication-factor.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { lettersIn, type StoredLetter } from './format.ts';
import type { LetterSources } from './sources.ts';

export interface ReplayNote {
  readonly key: string;
  /** The timestamp of the letter that was replayed. */
  readonly letterMs: number;
  readonly replayedMs: number;
  /** Written under a topic id that no longer exists: a restore may have given the dead-letter topic a new one. */
  readonly isInherited: boolean;
}

type OriginNote = Omit<ReplayNote, 'letterMs'>;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A snapshot of one dead-letter topic's replay notes. Throws KafkaError or NoResponse. */
export class ReplayNotes {
  /** The keys of all notes under the topic's present id. */
  readonly keys = new Set<string>();
  private readonly topic: KnownTopic;
  private readonly sources: LetterSources;
  private readonly byFingerprint = new Map<string, ReplayNote[]>();
  /** The notes of release 0.4.0. */
  private readonly byOrigin = new Map<string, OriginNote>();

  private constructor(topic: KnownTopic, sources: LetterSources) {
    this.topic = topic;
    this.sources = sources;
  }

  static async read(client: Client, topic: KnownTopic, sources: LetterSources): Promise<ReplayNotes> {
    const notes = new ReplayNotes(topic, sources);
    const topics = (await client.admin.listTopics()).visible;
    if (!topics.some(({ name }) => name === replaysTopic)) return notes;
    const otherIds = new Set<string>(topics.map(({ id }) => id).filter((id) => id !== topic.id));
    const latest = new Map<string, { readonly replayedMs: number; readonly isOld: boolean }>();
    for await (const record of readStored(client, { topic: replaysTopic, partition: 0 })) {
      const key = decoder.decode(record.key ?? undefined);
      if (otherIds.has(topicIdIn(key))) continue;
      if (record.value === null) latest.delete(key);
      else latest.set(key, { replayedMs: record.timestampMs, isOld: record.headers.length === 0 });
    }
    for (const [key, { replayedMs, isOld }] of latest) {
      const note = { key, replayedMs, isInherited: topicIdIn(key) !== topic.id };
      if (!note.isInherited) notes.keys.add(key);
      const [kind, , fingerprint, letterMs] = key.split(' ', 4);
      if (kind === 'letter') notes.add(fingerprint, { ...note, letterMs: Number(letterMs) });
      else if (isOld) notes.byOrigin.set(key.slice(kind.length + 1), note);
    }
    await notes.assignOldNotes(client);
    return notes;
  }

  get size(): number {
    return this.keys.size;
  }

  /** The notes of the letter and of its duplicates, the last replay first. */
  async covering(letter: StoredLetter): Promise<ReplayNote[]> {
    const found = [];
    for (const note of this.byFingerprint.get(letter.fingerprint) ?? []) {
      const isLater = letter.timestampMs > Math.max(note.replayedMs, note.letterMs);
      // A restored letter is older than its note; one in a recreated dead-letter topic is not.
      if (note.isInherited && isLater) continue;
      // An identical letter written after the replay may refer to the replayed record, at the same offset in a
      // recreated topic.
      if ((await this.sources.isSameRecord(letter, note.letterMs)) ?? (letter.hasRecord && !isLater)) found.push(note);
    }
    return found.sort((a, b) => b.replayedMs - a.replayedMs);
  }

  async replayedMs(letter: StoredLetter): Promise<number | null> {
    return (await this.covering(letter))[0]?.replayedMs ?? null;
  }

  /** The key of the letter's own note. */
  keyOf({ fingerprint, timestampMs }: StoredLetter): string {
    return `letter ${this.topic.id} ${fingerprint} ${timestampMs}`;
  }

  /** The key of the note of release 0.4.0 for the letter's origin, if there is one. */
  originKeyOf({ origin }: StoredLetter): string | undefined {
    return this.byOrigin.get(origin)?.key;
  }

  private add(fingerprint: string, note: ReplayNote): void {
    const notes = this.byFingerprint.get(fingerprint) ?? [];
    notes.push(note);
    this.byFingerprint.set(fingerprint, notes);
  }

  private async assignOldNotes(client: Client): Promise<void> {
    const unassigned = new Map(this.byOrigin);
    const lastMs = this.byOrigin.values().reduce((max, { replayedMs }) => Math.max(max, replayedMs), 0);
    for (const { partition } of this.topic.partitions) {
      if (unassigned.size === 0) return;
      for await (const letter of lettersIn(client, this.topic.name, { partition, offset: 0 })) {
        if (letter.timestampMs > lastMs) break;
        const note = unassigned.get(letter.origin);
        if (note === undefined || letter.timestampMs > note.replayedMs) continue;
        // A letter without a target has its own offset as its origin, so a note from another dead-letter topic could
        // match by accident.
        if (note.isInherited && letter.target === null) continue;
        unassigned.delete(letter.origin);
        this.add(letter.fingerprint, { ...note, letterMs: letter.timestampMs });
      }
    }
  }
}

/** A null target produces a tombstone. */
export function noteRecord(key: string, target: string | null): PartitionedRecord {
  const value = target === null ? null : encoder.encode(target);
  return { topic: replaysTopic, partition: 0, key: encoder.encode(key), value, headers: [] };
}

/** The ID of the dead-letter topic that a note's key names. */
export function topicIdIn(key: string): string {
  const [first, second] = key.split(' ', 2);
  return first === 'letter' ? second : first;
}

export async function makeReplaysTopic({ admin }: Client): Promise<void> {
  if ((await admin.listTopics()).visible.some(({ name }) => name === replaysTopic)) return;
  try {
    const configs = { 'cleanup.policy': 'compact' };
    await admin.createTopicToFit({ name: replaysTopic, partitions: 1, replicationFactor: maxDefaultReplicas, configs });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.TOPIC_ALREADY_EXISTS) throw error;
  }
}
