import { compressionCodec } from '#engine/base/codec.ts';
import { batchAttributes, batchLayout } from '#engine/protocol/batch-layout.ts';
import {
  batchBaseSequence,
  batchHasDeleteHorizon,
  batchIsControl,
  batchIsTransactional,
  batchLastOffsetDelta,
  batchLastSequence,
  batchPartitionLeaderEpoch,
  batchProducerEpoch,
  batchRecordCount,
  magicV2,
} from '#engine/protocol/records/batch-view.ts';
import { oldBatchLayout, storedCrc } from '#engine/protocol/records/old-batches.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { StoredBatch } from '../../kit/stored-batches.ts';
import { int64SumText, int64Text } from './numbers.ts';

/** Indexed by the compression type in the batch attributes. */
const codecNames = Object.keys(compressionCodec);

export function timestampType({ header, magic }: StoredBatch): string {
  if (magic === 0) return 'NoTimestampType';
  return (attributesOf(header, magic) & batchAttributes.logAppendTime) === 0 ? 'CreateTime' : 'LogAppendTime';
}

function attributesOf(header: Uint8Array, magic: number): number {
  return header[magic < magicV2 ? oldBatchLayout.attributes : batchLayout.attributes + 1];
}

/** Formats a batch, without a trailing newline. Throws CommandError for an unknown codec. */
export function batchLine(batch: StoredBatch, isValid: boolean): string {
  const { header, magic, position, sizeBytes } = batch;
  const isOld = magic < magicV2;
  const codec = codecNames[attributesOf(header, magic) & batchAttributes.codecMask];
  if (codec === undefined) throw new CommandError(`the batch at position ${position} has an unknown compression type`);
  const maxTimestamp = isOld ? legacyTimestamp(header, magic) : int64Text(header, batchLayout.maxTimestamp);
  return (
    `${isOld ? `offset: ${int64Text(header, 0)}` : v2FieldsText(header)} position: ${position}` +
    ` ${timestampType(batch)}: ${maxTimestamp} size: ${sizeBytes} magic: ${magic} compresscodec: ${codec}` +
    ` crc: ${storedCrc(header, 0)} isvalid: ${isValid}`
  );
}

function legacyTimestamp(header: Uint8Array, magic: number): string {
  return magic === 0 ? '-1' : int64Text(header, oldBatchLayout.timestamp);
}

/** The fields that exist only in magic 2 batches. */
function v2FieldsText(header: Uint8Array): string {
  const horizon = batchHasDeleteHorizon(header, 0)
    ? `OptionalLong[${int64Text(header, batchLayout.baseTimestamp)}]`
    : 'OptionalLong.empty';
  return (
    `baseOffset: ${int64Text(header, 0)} lastOffset: ${int64SumText(header, 0, batchLastOffsetDelta(header, 0))}` +
    ` count: ${batchRecordCount(header, 0)} baseSequence: ${batchBaseSequence(header, 0)}` +
    ` lastSequence: ${batchLastSequence(header, 0)} producerId: ${int64Text(header, batchLayout.producerId)}` +
    ` producerEpoch: ${batchProducerEpoch(header, 0)} partitionLeaderEpoch: ${batchPartitionLeaderEpoch(header, 0)}` +
    ` isTransactional: ${batchIsTransactional(header, 0)} isControl: ${batchIsControl(header, 0)}` +
    ` deleteHorizonMs: ${horizon}`
  );
}
