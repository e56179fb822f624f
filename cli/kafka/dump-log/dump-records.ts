import { CompressionError } from '#engine/base/codec.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import {
  batchBaseSequence,
  batchIsControl,
  batchIsLogAppendTime,
  magicV2,
} from '#engine/protocol/records/batch-view.ts';
import { isIntactStoredBatch, oldBatchLayout, storedCrc } from '#engine/protocol/records/old-batches.ts';
import type { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { CommandError } from '#features/common/command-error.ts';
import { checksum } from '#native/checksum.ts';
import { openLegacyRecords, openRecords } from '../../kit/open-records.ts';
import type { StoredBatch } from '../../kit/stored-batches.ts';
import type { TextOutput } from '../../kit/text-output.ts';
import { timestampType } from './batch-line.ts';
import { controlText } from './control-text.ts';
import type { RecordDecoder } from './decoders.ts';
import { int64SumText, int64Text } from './numbers.ts';
import type { OffsetGaps } from './offset-gaps.ts';
import { fieldsOfOldRecord, type RecordFields, textOf } from './record-fields.ts';

export interface RecordOptions {
  readonly skipsMetadata: boolean;
  /** Null omits keys and values. */
  readonly decoder: RecordDecoder | null;
}

/** Prints a line per record of a batch. Throws CommandError for malformed records. */
export async function dumpRecords(
  batch: StoredBatch,
  bytes: Uint8Array,
  options: RecordOptions,
  gaps: OffsetGaps,
  output: TextOutput,
): Promise<void> {
  try {
    await (batch.magic < magicV2 ? dumpLegacyRecords : dumpV2Records)(batch, bytes, options, gaps, output);
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error;
    throw new CommandError(`the batch at position ${batch.position} cannot be read: ${error.message}`);
  }
}

async function dumpV2Records(
  batch: StoredBatch,
  bytes: Uint8Array,
  { skipsMetadata, decoder }: RecordOptions,
  gaps: OffsetGaps,
  output: TextOutput,
): Promise<void> {
  const cursor = openRecords(bytes);
  const type = timestampType(batch);
  const isControl = batchIsControl(bytes, 0);
  while (cursor.next()) {
    gaps.add(cursor.offset);
    if (!skipsMetadata) {
      output.text += `| offset: ${int64SumText(bytes, 0, cursor.offsetDelta)} ${type}: ${timestampText(bytes, cursor)}`;
      output.text += ` keySize: ${size(cursor.keyLength)} valueSize: ${size(cursor.valueLength)}`;
      output.text += ` sequence: ${sequenceOf(bytes, cursor.offsetDelta)} headerKeys: [${headerKeys(cursor)}]`;
      if (isControl) output.text += ` ${controlText(cursor)}`;
    }
    if (decoder !== null && !isControl) output.text += contents(decoder, cursor, skipsMetadata);
    output.text += '\n';
    if (output.isFull) await output.flush();
  }
  if (cursor.fault !== null) {
    throw new CommandError(`the batch at position ${batch.position} is damaged: ${cursor.fault}`);
  }
}

const size = (length: number): number => Math.max(-1, length);

function timestampText(header: Uint8Array, cursor: RecordCursor): string {
  if (batchIsLogAppendTime(header, 0)) return int64Text(header, batchLayout.maxTimestamp);
  return int64SumText(header, batchLayout.baseTimestamp, cursor.timestampDelta);
}

function sequenceOf(header: Uint8Array, offsetDelta: number): number {
  const base = batchBaseSequence(header, 0);
  return base < 0 ? -1 : (base + offsetDelta) % 0x8000_0000;
}

function headerKeys(cursor: RecordCursor): string {
  if (cursor.headerCount === 0) return '';
  const keys: string[] = [];
  while (cursor.nextHeader()) keys.push(textOf(cursor.bytes, cursor.headerKeyAt, cursor.headerKeyLength));
  return keys.join(',');
}

async function dumpLegacyRecords(
  batch: StoredBatch,
  bytes: Uint8Array,
  { skipsMetadata, decoder }: RecordOptions,
  gaps: OffsetGaps,
  output: TextOutput,
): Promise<void> {
  const type = timestampType(batch);
  const outerTimestamp = type === 'LogAppendTime' ? int64Text(batch.header, oldBatchLayout.timestamp) : null;
  for (const record of openLegacyRecords(bytes)) {
    gaps.add(record.offset);
    if (!skipsMetadata) {
      output.text += `| offset: ${record.offset} ${type}: ${outerTimestamp ?? record.timestampMs}`;
      output.text += ` keySize: ${record.key?.length ?? -1} valueSize: ${record.value?.length ?? -1}`;
      output.text += ` isValid: ${isIntactStoredBatch(record.bytes, 0, checksum)} crc: ${storedCrc(record.bytes, 0)}`;
    }
    if (decoder !== null) output.text += contents(decoder, fieldsOfOldRecord(record), skipsMetadata);
    output.text += '\n';
    if (output.isFull) await output.flush();
  }
}

/** Formats the decoded key and value, which follow the record metadata unless it is skipped. */
function contents(decoder: RecordDecoder, record: RecordFields, skipsMetadata: boolean): string {
  const { key, payload } = decoder(record);
  const parts = [...(key === null ? [] : [`key: ${key}`]), ...(payload === null ? [] : [`payload: ${payload}`])];
  if (parts.length === 0) return '';
  return `${skipsMetadata ? '| ' : ' '}${parts.join(' ')}`;
}
