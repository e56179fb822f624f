import { joinedBytes } from '../../base/joined-bytes.ts';
import { asciiHash, textHash } from '../../base/text-hash.ts';
import { encodeText, parseInteger, splitAsciiLines, writeInteger } from './text-lines.ts';

/** Names of the files that each log directory has for its partitions. */
export const checkpointFileNames = {
  recoveryPoint: 'recovery-point-offset-checkpoint',
  highWatermark: 'replication-offset-checkpoint',
  logStartOffset: 'log-start-offset-checkpoint',
  cleanedOffset: 'cleaner-offset-checkpoint',
} as const;

export const cleanShutdownFileName = '.kafka_cleanshutdown';
export const cleanShutdownMaxBytes = 1024;

export interface CheckpointedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/**
 * The last line may hold a checksum of the others, in place of an offset. No topic can have this name, so Apache Kafka
 * ignores the line, and drops it when it rewrites the file.
 */
const checksumTopic = '#checksum';
/** The line before it may hold the generation of the log directory, and is dropped in the same way. */
const generationTopic = '#generation';
const emptyChecksum = textHash('');

/** An offset checkpoint: version 0, the number of lines, then one line `topic partition offset` for each partition. */
export class OffsetCheckpoint {
  readonly #parts: Uint8Array[] = [];
  #count = 0;
  #checksum = emptyChecksum;

  add(entries: readonly CheckpointedOffset[]): void {
    const lines = formatLines(entries);
    this.#parts.push(lines);
    this.#count += entries.length;
    this.#checksum = asciiHash(lines, this.#checksum);
  }

  /** Adds the lines that only Millrace writes. */
  addChecksum(generation = 0): void {
    if (this.#count > 0 && generation !== 0) this.add([{ topic: generationTopic, partition: 0, offset: generation }]);
    if (this.#count > 0) this.add([{ topic: checksumTopic, partition: 0, offset: this.#checksum }]);
  }

  toBytes(): Uint8Array {
    return joinedBytes([encodeText(`0\n${this.#count}\n`), ...this.#parts]);
  }
}

/** The longest partition and offset, with their signs and separators. */
const maxNumbersBytes = 34;

/** Creates no strings, because the high watermarks of all logs are written every five seconds. Topic names are ASCII. */
function formatLines(entries: readonly CheckpointedOffset[]): Uint8Array {
  const bytes = new Uint8Array(entries.reduce((sum, { topic }) => sum + topic.length + maxNumbersBytes, 0));
  let [at, lastTopic, name] = [0, '', encodeText('')];
  for (const { topic, partition, offset } of entries) {
    if (topic !== lastTopic) [lastTopic, name] = [topic, encodeText(`${topic} `)];
    bytes.set(name, at);
    at = writeInteger(bytes, at + name.length, partition);
    bytes[at++] = 0x20;
    at = writeInteger(bytes, at, offset);
    bytes[at++] = 0x0a;
  }
  return bytes.subarray(0, at);
}

export type VisitOffset = (topic: string, partition: number, offset: number) => void;

/** The generation in a checkpoint that Millrace has written. An empty one does not show who has written it. */
export type CheckpointOrigin = number | 'foreign' | 'empty' | 'malformed';

/**
 * Calls `visit` for each line, and yields after each, for large files. If the file is malformed, the visited lines must be
 * ignored. Memory use does not depend on the declared line count.
 */
export function* readOffsetCheckpoint(bytes: Uint8Array, visit: VisitOffset): Generator<void, CheckpointOrigin> {
  const lines = linesOf(bytes);
  if (lines.next().value !== '0') return 'malformed';
  const expected = parseInteger(lines.next().value ?? '', 0, 0x7fffffff);
  if (expected === null) return 'malformed';
  let [count, generation, isOurs] = [0, 0, false];
  let checksum = emptyChecksum;
  for (const line of lines) {
    const parts = line.split(' ');
    if (parts.length !== 3 || parts[0] === '') return 'malformed';
    const partition = parseInteger(parts[1], 0, 0x7fffffff);
    const offset = parseInteger(parts[2], 0, Number.MAX_SAFE_INTEGER);
    if (partition === null || offset === null || ++count > expected) return 'malformed';
    isOurs = parts[0] === checksumTopic;
    if (parts[0] === generationTopic) generation = offset;
    else if (!isOurs) visit(parts[0], partition, offset);
    else if (offset !== checksum) return 'malformed';
    checksum = textHash(`${line}\n`, checksum);
    yield;
  }
  if (count !== expected) return 'malformed';
  if (count === 0) return 'empty';
  return isOurs ? generation : 'foreign';
}

/** A last line without a line feed counts too. One that is not ASCII, or is too long for these files, is empty. */
function* linesOf(bytes: Uint8Array): Generator<string, undefined> {
  for (let at = 0; at < bytes.length; ) {
    const found = bytes.indexOf(0x0a, at);
    const end = found < 0 ? bytes.length : found;
    yield end - at > maxLineBytes ? '' : (splitAsciiLines(bytes.subarray(at, end))?.[0] ?? '');
    at = end + 1;
  }
}

/** Enough for a topic's 249 bytes, a partition and an offset. */
const maxLineBytes = 512;

/** `.kafka_cleanshutdown`, the last file that a clean shutdown writes. `brokerEpoch` is -1 if unknown. */
export function formatCleanShutdown(brokerEpoch: number): Uint8Array {
  return encodeText(`{"version":0,"brokerEpoch":${brokerEpoch}}`);
}

/** The broker epoch in the marker. -1 if it has none or cannot be read; it still marks a clean shutdown. */
export function parseCleanShutdown(bytes: Uint8Array): number {
  const lines = splitAsciiLines(bytes.subarray(0, cleanShutdownMaxBytes));
  const match = /^\s*\{.*"brokerEpoch"\s*:\s*(-?\d{1,16})\s*[,}]/.exec(lines?.join(' ') ?? '');
  return match === null ? -1 : Number(match[1]);
}
