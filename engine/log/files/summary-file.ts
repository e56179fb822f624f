/**
 * The summaries of a log directory's closed logs (docs/internals/summaries.md). The file is an array of slots, each of
 * which is overwritten by itself. The first is the header, and a slot of zeros is unused.
 */
import type { DirectoryId, TopicId } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import { uuidFromBytes, uuidToBytes } from '../../protocol/uuid.ts';

export const summaryFileName = '.millrace_log_summaries';
/** A divisor of the page size, so that a kill cannot tear the write of a slot. */
export const slotBytes = 128;

/** Every slot begins with the CRC-32C of its other bytes, a number and an ID. */
const at = { number: 4, id: 8, fields: 24 } as const;
/** The header's number. */
const version = 0;
const wideFields = [
  'logStartOffset',
  'logEndOffset',
  'recoveryPoint',
  'cleanedOffset',
  'sizeBytes',
  'activeBaseOffset',
  'oldestMs',
  'closedMs',
] as const;
const narrowFields = [
  'lastEpoch',
  'lastChecksum',
  'uncleanEpoch',
  'unverifiedEpoch',
  'segmentCount',
  'activeBytes',
  'oldestBytes',
] as const;
const narrowAt = at.fields + 8 * wideFields.length;

export interface SummaryHeader {
  readonly directoryId: DirectoryId;
  /** The epoch of the process that keeps the file up to date. */
  readonly brokerEpoch: number;
}

export interface SummaryEntry {
  readonly topicId: TopicId;
  readonly partition: number;
  readonly summary: LogSummary;
}

export function encodeSummaryHeader({ directoryId, brokerEpoch }: SummaryHeader, checksum: Checksum): Uint8Array {
  return encodeSlot(version, directoryId, checksum, (view) => view.setFloat64(at.fields, brokerEpoch));
}

/** Null if the slot is damaged, or from a later release. */
export function decodeSummaryHeader(slot: Uint8Array, checksum: Checksum): SummaryHeader | null {
  const view = viewIfIntact(slot, checksum);
  if (view?.getInt32(at.number) !== version) return null;
  return { directoryId: uuidFromBytes(slot, at.id), brokerEpoch: view.getFloat64(at.fields) };
}

export function encodeSummaryEntry({ topicId, partition, summary }: SummaryEntry, checksum: Checksum): Uint8Array {
  return encodeSlot(partition, topicId, checksum, (view) => {
    for (const [index, name] of wideFields.entries()) view.setFloat64(at.fields + 8 * index, summary[name]);
    for (const [index, name] of narrowFields.entries()) view.setInt32(narrowAt + 4 * index, summary[name]);
  });
}

/** Null if the slot is unused or damaged. */
export function decodeSummaryEntry(slot: Uint8Array, checksum: Checksum): SummaryEntry | null {
  const view = viewIfIntact(slot, checksum);
  if (view === null) return null;
  const summary = {} as Record<keyof LogSummary, number>;
  for (const [index, name] of wideFields.entries()) summary[name] = view.getFloat64(at.fields + 8 * index);
  for (const [index, name] of narrowFields.entries()) summary[name] = view.getInt32(narrowAt + 4 * index);
  return { topicId: uuidFromBytes(slot, at.id), partition: view.getInt32(at.number), summary };
}

function encodeSlot(number: number, id: string, checksum: Checksum, fill: (view: DataView) => void): Uint8Array {
  const slot = new Uint8Array(slotBytes);
  const view = new DataView(slot.buffer);
  view.setInt32(at.number, number);
  uuidToBytes(id, slot, at.id);
  fill(view);
  view.setUint32(0, checksum.crc32c(slot, 0, at.number, slotBytes));
  return slot;
}

function viewIfIntact(slot: Uint8Array, checksum: Checksum): DataView | null {
  if (slot.length !== slotBytes) return null;
  const view = new DataView(slot.buffer, slot.byteOffset, slotBytes);
  return view.getUint32(0) === checksum.crc32c(slot, 0, at.number, slotBytes) ? view : null;
}
