/** Inspects the journals of a log directory, and takes from it what a power failure could (docs/decisions/0068). */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { journalIdFileName, partitionMetadataFileName } from '#engine/log/files/file-names.ts';
import { FrameChecksum, findFrames, type JournalEntry, type JournalFrame } from '#engine/log/journal/frames.ts';
import { decodeJournal, isJournalName } from '#engine/log/journal/journal-file.ts';
import { checksum } from '#native/checksum.ts';
import { manifestOf } from '../samples/manifests.ts';

export const durable = { 'flush.messages': '1' };

export function journalsIn(directory: string): string[] {
  return readdirSync(directory).filter(isJournalName);
}

export function metaPropertiesOf(directory: string): string {
  return readFileSync(join(directory, 'meta.properties'), 'utf8');
}

/** Whether the directory is in Apache Kafka's format, without even the remains of a journal. */
export function isWithoutJournal(directory: string): boolean {
  const text = metaPropertiesOf(directory);
  const hasFile = readdirSync(directory).some((name) => name.includes('journal'));
  return /^version=1$/m.test(text) && !text.includes('journal') && !hasFile;
}

export function framesOf(directory: string, journal: string): JournalFrame[] {
  return findFrames(readFileSync(join(directory, journal)), new FrameChecksum(checksum, journal));
}

/** The entries that a start would consider. */
export function entriesIn(directory: string, journals = journalsIn(directory)): JournalEntry[] {
  return journals.flatMap(
    (name) => decodeJournal(readFileSync(join(directory, name)), new FrameChecksum(checksum, name)).entries,
  );
}

/** Earlier releases have it in the second line of a file of its own. */
function journalIdOf(log: string): number | undefined {
  const [own, metadata] = [join(log, journalIdFileName), join(log, partitionMetadataFileName)];
  if (existsSync(own)) return Number(readFileSync(own, 'latin1').split('\n')[1]);
  return existsSync(metadata) ? manifestOf(readFileSync(metadata))?.journalId : undefined;
}

/** The marker names the boot of the system, so it counts for nothing after a power failure. */
export function endBoot(directory: string): void {
  rmSync(join(directory, runningMarkerName), { force: true });
}

/**
 * Turns the directory of a killed node into one after a power failure: each segment loses the run of journaled writes at
 * its end. Returns the paths of those segments.
 */
export function losePower(directory: string): string[] {
  endBoot(directory);
  const truncated: string[] = [];
  // The records of a revoked entry were synced in their segment.
  const current = entriesIn(directory).filter(({ id, path }) => id === journalIdOf(join(directory, dirname(path))));
  for (const [path, entries] of Map.groupBy(current, ({ path }) => path)) {
    const sizeBytes = readFileSync(join(directory, path)).length;
    let endBytes = sizeBytes;
    for (const { positionBytes, bytes } of entries.toSorted((a, b) => b.positionBytes - a.positionBytes))
      if (positionBytes + bytes.length === endBytes) endBytes = positionBytes;
    if (endBytes === sizeBytes) continue;
    truncateSync(join(directory, path), endBytes);
    truncated.push(path);
  }
  assert.ok(truncated.length > 0, `${directory} has records that only a journal made durable`);
  return truncated;
}
