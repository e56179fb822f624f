/**
 * Corrects flipped bits in the metadata directory before it is opened (docs/decisions/0056). Otherwise recovery would
 * mistake such a batch for a torn write and truncate committed records, or trust a wrong leader epoch.
 */

import { eachFlip } from '../base/bit-flips.ts';
import type { Checksum } from '../base/codec.ts';
import { type Disk, DiskError, type DiskFile } from '../base/disk.ts';
import { logLimits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { completed, promised } from '../base/promised.ts';
import { type EpochStart, parseEpochs } from '../log/epochs/epoch-checkpoint.ts';
import { entriesOf, nullIfMissing, sizeOf, withFile } from '../log/files/disk-promises.ts';
import { leaderEpochFileName } from '../log/files/file-names.ts';
import { suspectBits } from '../log/scrub/suspect-bits.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../log/segments/batch-scanner.ts';
import { readFromDisk } from '../log/segments/segment-window.ts';
import { batchLayout } from '../protocol/batch-layout.ts';
import * as view from '../protocol/records/batch-view.ts';
import { writeInt32 } from '../protocol/records/big-endian.ts';
import { bootstrapFileName } from './bootstrap-checkpoint.ts';
import { EpochCheck } from './epoch-check.ts';
import { isIntactQuorumState, quorumStateFileName, readQuorumState } from './quorum-state-file.ts';
import { MetadataCorruptError } from './raft-records.ts';
import { metadataLogDirectory } from './raft-startup.ts';

/** Above this batch size, the chance of mistaking other damage for one flipped bit exceeds 1 in 8192. */
const maxCorrectedBytes = 64 * 1024;
const maxQuorumStateBytes = 1024;
const sectorBytes = 512;

interface Context {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly logger: Logger;
}

/** Other damage is left to the code that opens each file. Throws MetadataCorruptError, QuorumStateError or DiskError. */
export async function correctBitFlips(context: Context): Promise<void> {
  const { disk } = context;
  const entries = await nullIfMissing(entriesOf(disk, metadataLogDirectory));
  const paths = (entries ?? []).map(({ name }) => `${metadataLogDirectory}/${name}`).sort();
  await correctQuorumState(context);
  const election = await readQuorumState(disk, metadataLogDirectory);
  for (const path of [bootstrapFileName, ...paths.filter((each) => each.endsWith('.checkpoint'))])
    await correctSnapshot(context, path);
  const epochs = new EpochCheck(await readEpochs(disk));
  for (const path of paths) {
    const baseOffset = /\/(\d{20})\.log$/.exec(path)?.[1];
    if (baseOffset === undefined) continue;
    if (!(await withFile(disk, path, (file) => correctBatches(context, file, Number(baseOffset), epochs)))) break;
  }
  for (const { path, positionBytes, epoch } of epochs.corrections(election?.epoch ?? Number.POSITIVE_INFINITY)) {
    const bytes = new Uint8Array(4);
    writeInt32(bytes, 0, epoch);
    await withFile(disk, path, (file) =>
      overwrite(context, file, positionBytes + batchLayout.partitionLeaderEpoch, bytes),
    );
  }
}

async function correctQuorumState(context: Context): Promise<void> {
  const path = `${metadataLogDirectory}/${quorumStateFileName}`;
  const bytes = await readSmallFile(context.disk, path, maxQuorumStateBytes);
  if (isIntactQuorumState(bytes)) return;
  for (const bit of eachFlip(bytes)) {
    if (!isIntactQuorumState(bytes)) continue;
    const byte = Uint8Array.of(bytes[bit >>> 3]);
    return withFile(context.disk, path, (file) => overwrite(context, file, bit >>> 3, byte));
  }
}

/**
 * A node needs neither its older snapshots nor write access to `bootstrap.checkpoint`, so failures here are not fatal.
 */
async function correctSnapshot(context: Context, path: string): Promise<void> {
  const { disk, logger } = context;
  try {
    await withFile(disk, path, (file) => correctBatches(context, file, 0, null));
  } catch (error) {
    if (!(error instanceof DiskError) || error.operation !== 'read') throw error;
    logger.warn({ file: `${disk.root}/${path}`, reason: error.reason }, 'a metadata snapshot could not be verified');
  }
}

async function readEpochs(disk: Disk): Promise<EpochStart[]> {
  const path = `${metadataLogDirectory}/${leaderEpochFileName}`;
  return parseEpochs(await readSmallFile(disk, path, logLimits.epochFileBytes)) ?? [];
}

/** `epochs` is null for a snapshot. Returns whether the file is intact now. */
async function correctBatches(context: Context, file: DiskFile, baseOffset: number, epochs: EpochCheck | null) {
  const { disk, checksum } = context;
  const sizeBytes = await sizeOf(disk, file.path);
  let nextOffset = baseOffset;
  const visit: BatchVisitor = (bytes, at, _length, positionBytes, isWhole) => {
    if (view.batchBaseOffset(bytes, at) !== nextOffset) return false;
    epochs?.add(file.path, positionBytes, bytes, at, isWhole);
    nextOffset = view.batchNextOffset(bytes, at);
    return true;
  };
  for (let correctedAt = -1; ; ) {
    const request = scanRequest(
      { file, sizeBytes, baseOffset },
      Math.max(0, correctedAt),
      logLimits.recoveryChunkBytes,
      checksum,
    );
    const position = await promised<number>((done) => scanBatches(disk, request, visit, done));
    if (position >= sizeBytes || position === correctedAt) return position >= sizeBytes;
    const bytes = await readFromDisk(disk, file)(
      position,
      Math.min(sizeBytes - position, 2 * metadataLogLimits.batchBytes),
    );
    const flip = findFlip(bytes, nextOffset, checksum);
    if (flip === null) return false;
    if (!flip.isCertain) {
      if (epochs === null || hasEmptySector(bytes.subarray(0, view.batchSizeBytes(bytes, 0)))) return false;
      throw new MetadataCorruptError(`${file.path} is corrupt at byte ${position}, offset ${nextOffset}`);
    }
    await overwrite(context, file, position + flip.at, Uint8Array.of(flip.byte));
    correctedAt = position;
  }
}

/** Finds the one-bit correction that makes the first batch intact, with this base offset. */
function findFlip(bytes: Uint8Array, baseOffset: number, checksum: Checksum) {
  for (const bit of eachFlip(bytes, suspectBits(bytes, 0, checksum))) {
    if (!view.batchOffsetsAreSafe(bytes, 0) || view.batchBaseOffset(bytes, 0) !== baseOffset) continue;
    if (!view.isIntactBatch(bytes, 0, bytes.length, checksum)) continue;
    const at = bit >>> 3;
    return {
      at,
      byte: bytes[at],
      isCertain: at < batchLayout.attributes || view.batchSizeBytes(bytes, 0) <= maxCorrectedBytes,
    };
  }
  return null;
}

/** A write that was torn by a power failure leaves zeros. */
function hasEmptySector(bytes: Uint8Array): boolean {
  let zeros = 0;
  return bytes.some((byte) => {
    zeros = byte === 0 ? zeros + 1 : 0;
    return zeros === sectorBytes;
  });
}

async function overwrite({ disk, logger }: Context, file: DiskFile, positionBytes: number, bytes: Uint8Array) {
  await promised<number>((done) => disk.write(file, positionBytes, [bytes], done));
  await completed((done) => disk.sync(file, done));
  const fields = { file: `${disk.root}/${file.path}`, positionBytes };
  logger.warn(fields, 'a flipped bit in a metadata file was corrected; check the disk and memory of this node');
}

/** Empty if the file is missing or exceeds `maxBytes`. */
async function readSmallFile(disk: Disk, path: string, maxBytes: number): Promise<Uint8Array> {
  const sizeBytes = await sizeOf(disk, path);
  if (sizeBytes < 0 || sizeBytes > maxBytes) return new Uint8Array(0);
  return promised<Uint8Array>((done) => disk.readFile(path, maxBytes, done));
}
