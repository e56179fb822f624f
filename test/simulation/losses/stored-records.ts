import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchNextOffset,
  batchSizeBytes,
  isIntactBatch,
} from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';
import { parentOf } from '../../support/worlds/simulated-files.ts';

/** A record's offset by its name, which consists of that offset and its unique key. */
export type RecordSet = Map<string, number>;

type Files = Readonly<Record<string, Uint8Array>>;

/** Compaction may remove the records with this key, so they are not tracked. */
export const fillerKey = 'filler';

const decoder = new TextDecoder();

export function recordName(offset: number, key: string): string {
  return `${key} at ${offset}`;
}

export function addRecordsOfBatch(bytes: Uint8Array, at: number, into: RecordSet): void {
  const cursor = new RecordCursor();
  for (cursor.openBatch(bytes, at); cursor.next(); ) {
    const key = decoder.decode(bytes.subarray(cursor.keyAt, cursor.keyAt + cursor.keyLength));
    if (key !== fillerKey) into.set(recordName(cursor.offset, key), cursor.offset);
  }
}

/**
 * Finds every intact batch in these segments, also behind damage, and the offset of the first bytes that are none.
 * Damage that ends before `startOffset` does not count.
 */
export function scanSegments(files: Files, startOffset = 0): { records: RecordSet; firstCorruptOffset: number } {
  const records: RecordSet = new Map();
  let firstCorruptOffset = Number.POSITIVE_INFINITY;
  // The cleaner's output becomes a part of the log once all of its files are named `.swap`. A stray log may keep
  // the output of an interrupted cleaning for ever.
  const cleaning = new Set(
    Object.keys(files)
      .filter((path) => path.endsWith('.cleaned'))
      .map(parentOf),
  );
  for (const [path, bytes] of Object.entries(files)) {
    const isSwapping = !cleaning.has(parentOf(path));
    if (!path.endsWith('.log') && !(isSwapping && path.endsWith('.log.swap'))) continue;
    let offset = Number.parseInt(path.slice(path.indexOf('/') + 1), 10);
    for (let at = 0; at < bytes.length; ) {
      if (at + batchHeaderBytes <= bytes.length && isIntactBatch(bytes, at, bytes.length, checksum)) {
        addRecordsOfBatch(bytes, at, records);
        if (batchBaseOffset(bytes, at) <= startOffset) firstCorruptOffset = Number.POSITIVE_INFINITY;
        offset = batchNextOffset(bytes, at);
        at += batchSizeBytes(bytes, at);
      } else {
        at++;
        firstCorruptOffset = Math.min(firstCorruptOffset, offset);
      }
    }
  }
  return { records, firstCorruptOffset };
}

/** Whether the path belongs to this partition's log or to one of its stray logs. */
export function isOfPartition(path: string, partition: string): boolean {
  const [directory = ''] = path.split('/');
  return directory === partition || (directory.startsWith(`${partition}.`) && directory.endsWith('-stray'));
}
