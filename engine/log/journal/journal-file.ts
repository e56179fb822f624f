/** Creates and reads the file of a journal. */

import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { completed, promised } from '../../base/promised.ts';
import type { Random } from '../../base/random.ts';
import { eachInOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { parseOffsetFileName, randomDirectoryId } from '../files/file-names.ts';
import { TolerantReader } from '../segments/tolerant-reader.ts';
import { entriesOf, FrameBuilder, FrameChecksum, findFrames, type JournalEntry } from './frames.ts';

const { blockBytes, preallocationBytes } = journalLimits;
const prefix = 'millrace-journal-';
const journalName = /^millrace-journal-[0-9a-f]{16}$/;
const segmentPath = /^[\w.-]+-\d+\/(\d+\.log)$/;

/** A journal that has no entries yet. */
export interface NewJournal {
  readonly name: string;
  readonly sizeBytes: number;
  /** The size that it may reach by doubling. */
  readonly maxBytes: number;
}

export interface JournalContents {
  /** The intact entries whose segments may not have been synced, oldest first. */
  readonly entries: readonly JournalEntry[];
  /** Null unless acknowledged entries may be missing. */
  readonly damage: string | null;
}

export function isJournalName(name: string): boolean {
  return journalName.test(name);
}

/**
 * Creates a journal with at most the `allowed` sizes. The first frame tells it from one that was zeroed. The
 * caller syncs the directory. Throws DiskError.
 */
export async function createJournal(disk: Disk, allowed: Omit<NewJournal, 'name'>, random: Random, checksum: Checksum) {
  const name = prefix + randomDirectoryId(random).slice(0, 16);
  const factor = 2 ** Math.max(0, Math.ceil(Math.log2(allowed.maxBytes / allowed.sizeBytes)));
  const sizeBytes = Math.floor(allowed.maxBytes / factor / blockBytes) * blockBytes;
  const place = { journalBytes: sizeBytes, position: 0, previousEnd: 0, tail: 0 };
  const first = new FrameBuilder(new Uint8Array(blockBytes)).finish(place, new FrameChecksum(checksum, name));
  disk.health?.take(0, sizeBytes);
  try {
    await completed((done) => fillJournal(disk, name, 0, sizeBytes, first, done));
  } catch (error) {
    // The first error is the cause, and the next start removes what is left.
    await new Promise((ended) => disk.remove(name, ended));
    throw error;
  }
  return { name, sizeBytes, maxBytes: factor * sizeBytes } satisfies NewJournal;
}

/**
 * Durably writes every block of a range, so that later writes change no metadata of the file system. The blocks are
 * zeros, after the `first` frame if there is one.
 */
export function fillJournal(
  disk: Disk,
  name: string,
  from: number,
  to: number,
  first: Uint8Array | null,
  done: Finished,
) {
  const file = disk.openSynchronous(name);
  const bytes = file.allocate(Math.min(to - from, preallocationBytes));
  const positions = Array.from({ length: Math.ceil((to - from) / bytes.length) }, (_, at) => from + at * bytes.length);
  eachInOrder(
    positions,
    (position, next) => {
      bytes.fill(0, 0, blockBytes).set(position === 0 && first !== null ? first : []);
      file.write(position, bytes.subarray(0, to - position), next);
    },
    (error) => file.close((closeError) => done(error ?? closeError)),
  );
}

/** A bad sector counts as damage. Throws DiskError. */
export async function readJournal(disk: Disk, name: string, checksum: Checksum): Promise<JournalContents> {
  const sizeBytes = await promised<number>((done) => disk.size(name, done));
  if (sizeBytes < 0) return { entries: [], damage: 'it is missing' };
  const bytes = new Uint8Array(Math.min(sizeBytes, journalLimits.maxBytes));
  const file = disk.file(name);
  try {
    await completed((done) => new TolerantReader(disk).read(file, 0, bytes, false, done));
  } finally {
    await completed((done) => disk.close(file, done));
  }
  return decodeJournal(bytes, new FrameChecksum(checksum, name));
}

/** The newest intact frame is the last one that was acknowledged, and its tail says which others are needed. */
export function decodeJournal(bytes: Uint8Array, checksum: FrameChecksum): JournalContents {
  const frames = findFrames(bytes, checksum);
  const head = frames.at(-1);
  if (head === undefined) return { entries: [], damage: 'it has no intact frame' };
  const entries: JournalEntry[] = [];
  let damage = bytes.length < head.journalBytes ? `it has ${bytes.length} bytes instead of ${head.journalBytes}` : null;
  let end = head.tail;
  for (const frame of frames) {
    if (frame.end <= head.tail) continue;
    const found = entriesOf(frame);
    const isIntact = found?.every(isOfSegment) === true;
    if (frame.previousEnd !== end || !isIntact) damage ??= `it is corrupt at byte ${end % head.journalBytes}`;
    if (isIntact) for (const entry of found) entries.push(entry);
    end = frame.end;
  }
  return { entries, damage };
}

function isOfSegment({ path }: JournalEntry): boolean {
  return parseOffsetFileName(segmentPath.exec(path)?.[1] ?? '') !== null;
}
