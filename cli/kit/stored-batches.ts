import { batchHeaderBytes, batchLayout, logOverheadBytes } from '#engine/protocol/batch-layout.ts';
import { batchMagic, batchSizeBytes, magicV2 } from '#engine/protocol/records/batch-view.ts';
import { oldBatchLayout, storedCrc, storedSum, uncheckedBytes } from '#engine/protocol/records/old-batches.ts';
import { CommandError } from '#features/common/command-error.ts';
import { checksum } from '#native/checksum.ts';
import type { FileWindow } from './file-window.ts';

/** Larger batches are inspected without being loaded. Kafka's default limit is a megabyte. */
const largestLoadedBytes = 268_435_456;
/** The size of an empty magic 0 record, excluding its offset and size fields. */
const minOldBytes = 14;

/** A batch of a log file, of any magic. */
export interface StoredBatch {
  readonly position: number;
  readonly sizeBytes: number;
  readonly magic: number;
  /** Read it with batch-view.ts or old-batches.ts. Valid until the next batch. */
  readonly header: Uint8Array;
}

/** Yields the complete batches between `position` and `end`. Throws CommandError for an invalid batch size. */
export function* storedBatches(file: FileWindow, position = 0, end = file.sizeBytes): Generator<StoredBatch> {
  const copy = new Uint8Array(batchHeaderBytes);
  let at = position;
  while (at < end - batchLayout.magic - 1) {
    const header = file.view(at, batchHeaderBytes);
    const sizeBytes = batchSizeBytes(header, 0);
    if (sizeBytes - logOverheadBytes < minOldBytes) {
      throw new CommandError(
        `${file.path}: a record size of ${sizeBytes - logOverheadBytes} at position ${at} is smaller than any record (${minOldBytes})`,
      );
    }
    if (at > end - sizeBytes) return;
    const magic = batchMagic(header, 0);
    if (header.length < (magic < magicV2 ? oldBatchLayout.attributes + 1 : batchHeaderBytes)) {
      throw new CommandError(`${file.path}: the file ends within the header of the batch at position ${at}`);
    }
    copy.set(header);
    yield { position: at, sizeBytes, magic, header: copy };
    at += sizeBytes;
  }
}

/** Verifies the batch's checksum. */
export function isIntact(file: FileWindow, { position, sizeBytes, magic, header }: StoredBatch): boolean {
  const isOld = magic < magicV2;
  if (sizeBytes < (isOld ? logOverheadBytes + minOldBytes : batchHeaderBytes)) return false;
  const claimed = storedCrc(header, 0);
  const end = position + sizeBytes;
  let sum = 0;
  for (let at = position + uncheckedBytes(isOld); at < end; ) {
    const bytes = file.view(at, Math.min(end - at, 4_194_304));
    if (bytes.length === 0) return false;
    sum = storedSum(checksum, isOld, bytes, sum, 0, bytes.length);
    at += bytes.length;
  }
  return sum === claimed;
}

/** Loads the whole batch. Throws CommandError if it is too large. */
export function loadBatch(file: FileWindow, { position, sizeBytes }: StoredBatch): Uint8Array {
  if (sizeBytes > largestLoadedBytes) {
    throw new CommandError(
      `${file.path}: the batch at position ${position} has ${sizeBytes} bytes, more than the ${largestLoadedBytes} that can be read`,
    );
  }
  return file.view(position, sizeBytes);
}
