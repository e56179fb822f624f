import type { Uuid } from '../../base/brands.ts';
import { maxDirectoryNameLength } from '../../base/directory-names.ts';
import type { Random } from '../../base/random.ts';
import { uuidHex } from '../../protocol/uuid.ts';

/** Names of the files of a partition's log (Kafka's layout). */
export const fileSuffix = {
  log: '.log',
  offsetIndex: '.index',
  timeIndex: '.timeindex',
  transactionIndex: '.txnindex',
  snapshot: '.snapshot',
  deleted: '.deleted',
  cleaned: '.cleaned',
  swap: '.swap',
  temporary: '.tmp',
} as const;

export const indexSuffixes: readonly string[] = [
  fileSuffix.offsetIndex,
  fileSuffix.timeIndex,
  fileSuffix.transactionIndex,
];
export const segmentSuffixes: readonly string[] = [fileSuffix.log, ...indexSuffixes];

export const leaderEpochFileName = 'leader-epoch-checkpoint';
export const partitionMetadataFileName = 'partition.metadata';
/** The name under which a crash may leave the first `partition.metadata` of a durable log. */
export const firstMetadataFileName = 'partition.metadata.first.tmp';
/** This file is specific to Millrace, and exists only in logs with delayed records. */
export const delayFileName = 'delayed-records-checkpoint';

/** This file is specific to Millrace, and exists only in logs that were compacted, here or on another replica. */
export const compactionFileName = 'compaction-checkpoint';

/** Up to format version 4, the journal ID of a log is in this file instead of its manifest. */
export const journalIdFileName = 'journal.id';

/** Offsets in file names have twenty digits. */
const offsetDigits = 20;

export function offsetFileName(offset: number, suffix: string): string {
  return `${String(offset).padStart(offsetDigits, '0')}${suffix}`;
}

export interface ParsedFileName {
  readonly offset: number;
  /** Everything after the digits, e.g. `.log` or `.index.deleted`. */
  readonly suffix: string;
}

/** Null for a name that does not begin with twenty digits and a dot, or whose offset is too large for the engine. */
export function parseOffsetFileName(name: string): ParsedFileName | null {
  if (name.length <= offsetDigits || name.charCodeAt(offsetDigits) !== 0x2e) return null;
  let offset = 0;
  for (let i = 0; i < offsetDigits; i++) {
    const digit = name.charCodeAt(i) - 0x30;
    if (digit < 0 || digit > 9) return null;
    offset = offset * 10 + digit;
  }
  return Number.isSafeInteger(offset) ? { offset, suffix: name.slice(offsetDigits) } : null;
}

export function partitionDirectoryName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** The 32 digits that make the name of a renamed directory unique. */
export function randomDirectoryId(random: Random): string {
  const bytes = new Uint8Array(16);
  random.fill(bytes);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** `topic-N.<uuid>-delete`, to which a directory is renamed before its files are removed. `uuidHex` has 32 digits. */
export function deletedDirectoryName(topic: string, partition: number, uuidHex: string): string {
  const suffix = `-${partition}.${uuidHex}-delete`;
  return `${topic.slice(0, maxDirectoryNameLength - suffix.length)}${suffix}`;
}

/** `topic-N.<uuid>-stray`, to which the directory of a partition that the cluster does not know is renamed. */
export function strayDirectoryName(topic: string, partition: number, uuidHex: string): string {
  const suffix = `-${partition}.${uuidHex}-stray`;
  return `${topic.slice(0, maxDirectoryNameLength - suffix.length)}${suffix}`;
}

export function strayIdOf(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1, -'-stray'.length);
}

/**
 * `topic-N.<uuid>-future`, in which a replica is copied to another log directory. The uuid is the topic's id, so the
 * name can be derived from the partition.
 */
export function futureDirectoryName(topic: string, partition: number, topicId: Uuid): string {
  return `${topic}-${partition}.${uuidHex(topicId)}-future`;
}

export type DirectoryKind = 'partition' | 'deleted' | 'future' | 'stray' | 'other';

export interface ParsedDirectoryName {
  readonly kind: DirectoryKind;
  readonly topic: string;
  readonly partition: number;
}

const other: ParsedDirectoryName = { kind: 'other', topic: '', partition: -1 };
const renamedSuffixes: readonly (readonly [string, DirectoryKind])[] = [
  ['-delete', 'deleted'],
  ['-future', 'future'],
  ['-stray', 'stray'],
];

/** Parses the name of an entry in a log directory. */
export function parseDirectoryName(name: string): ParsedDirectoryName {
  let kind: DirectoryKind = 'partition';
  let base = name;
  for (const [suffix, renamedKind] of renamedSuffixes) {
    if (!name.endsWith(suffix)) continue;
    const stem = name.slice(0, -suffix.length);
    const dot = stem.lastIndexOf('.');
    if (dot > 0 && isHex32(stem.slice(dot + 1))) {
      kind = renamedKind;
      base = stem.slice(0, dot);
    }
    break;
  }
  const dash = base.lastIndexOf('-');
  if (dash <= 0 || dash === base.length - 1) return other;
  const digits = base.slice(dash + 1);
  if (digits.length > 10) return other;
  for (let i = 0; i < digits.length; i++) {
    const code = digits.charCodeAt(i);
    if (code < 0x30 || code > 0x39) return other;
  }
  const partition = Number(digits);
  return partition > 0x7fffffff ? other : { kind, topic: base.slice(0, dash), partition };
}

function isHex32(text: string): boolean {
  if (text.length !== 32) return false;
  for (let i = 0; i < 32; i++) {
    const code = text.charCodeAt(i) | 0x20;
    if (!((code >= 0x30 && code <= 0x39) || (code >= 0x61 && code <= 0x66))) return false;
  }
  return true;
}
