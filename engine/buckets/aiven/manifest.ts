// The JSON object `.rsm-manifest`, version 1.
import { StoreError } from '../../base/object-store.ts';
import type { IndexKind, SegmentDescription } from '../../base/segment-store.ts';
import { decodeChunkSizes, encodeChunkSizes } from './chunk-sizes.ts';

export interface Manifest {
  readonly chunkBytes: number;
  readonly logBytes: number;
  /** The stored chunk sizes: either a list, or one fixed size plus the size of the last chunk. */
  readonly stored: readonly number[] | { readonly eachBytes: number; readonly lastBytes: number };
  readonly indexes: Readonly<Record<IndexKind, IndexLocation | null>>;
  readonly isCompressed: boolean;
  readonly encryption: { readonly dataKey: string; readonly aad: string } | null;
}

export interface IndexLocation {
  readonly position: number;
  readonly size: number;
}

export function encodeManifest(manifest: Manifest, segment: SegmentDescription): Uint8Array {
  const { stored, indexes } = manifest;
  const original = { originalChunkSize: manifest.chunkBytes, originalFileSize: manifest.logBytes };
  const topicPartition = { topic: segment.topic, partition: segment.partition };
  const json = {
    version: '1',
    chunkIndex:
      'eachBytes' in stored
        ? {
            type: 'fixed',
            ...original,
            transformedChunkSize: stored.eachBytes,
            finalTransformedChunkSize: stored.lastBytes,
          }
        : { type: 'variable', ...original, transformedChunks: encodeChunkSizes(stored) },
    segmentIndexes: {
      offset: indexes.offset,
      timestamp: indexes.time,
      producerSnapshot: indexes.producerSnapshot,
      leaderEpoch: indexes.leaderEpoch,
      transaction: indexes.transaction,
    },
    compression: manifest.isCompressed,
    encryption: manifest.encryption ?? undefined,
    remoteLogSegmentMetadata: {
      remoteLogSegmentId: { topicIdPartition: { topicId: segment.topicId, topicPartition }, id: segment.segmentId },
      startOffset: segment.startOffset,
      endOffset: segment.endOffset,
      maxTimestampMs: segment.maxTimestampMs,
      brokerId: segment.brokerId,
      eventTimestampMs: segment.eventTimestampMs,
      segmentLeaderEpochs: Object.fromEntries(segment.leaderEpochs.map((each) => [each.epoch, each.startOffset])),
    },
  };
  return Buffer.from(JSON.stringify(json));
}

const rootNames = ['version', 'chunkIndex', 'segmentIndexes', 'compression', 'encryption', 'remoteLogSegmentMetadata'];

type Fields = Readonly<Record<string, unknown>>;

function objectIn(parent: Fields, name: string): Fields {
  const value = parent[name];
  if (typeof value !== 'object' || value === null) throw new Error(`${name} is not an object`);
  return value as Fields;
}

function sizeIn(parent: Fields, name: string, min = 0): number {
  const value = parent[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min) return value;
  throw new Error(`${name} is not a size`);
}

function textIn(parent: Fields, name: string): string {
  const value = parent[name];
  if (typeof value !== 'string') throw new Error(`${name} is not a string`);
  return value;
}

function readStored(index: Fields, chunkBytes: number, logBytes: number): Manifest['stored'] {
  // Compression may make a chunk a little longer. The limit bounds what a reader collects for one chunk.
  const check = (sizeBytes: number) => {
    if (sizeBytes > chunkBytes * 1.01 + 1024 || sizeBytes < Math.min(logBytes, 1)) {
      throw new Error(`a chunk of ${chunkBytes} bytes cannot be stored in ${sizeBytes}`);
    }
    return sizeBytes;
  };
  if (index.type === 'fixed') {
    const eachBytes = check(sizeIn(index, 'transformedChunkSize'));
    return { eachBytes, lastBytes: check(sizeIn(index, 'finalTransformedChunkSize')) };
  }
  if (index.type !== 'variable') throw new Error('the chunk index is neither fixed nor variable');
  const sizes = decodeChunkSizes(textIn(index, 'transformedChunks')).map(check);
  if (sizes.length !== Math.ceil(logBytes / chunkBytes))
    throw new Error(`${sizes.length} chunks do not match the size of the log`);
  return sizes;
}

function readManifest(root: Fields): Manifest {
  if (String(root.version) !== '1') throw new Error('its version is not 1');
  // A field that is not understood may change what the bytes mean.
  const unknown = Object.keys(root).find((name) => !rootNames.includes(name));
  if (unknown !== undefined) throw new Error(`it has the unknown field ${JSON.stringify(unknown.slice(0, 50))}`);
  if (typeof root.compression !== 'boolean') throw new Error('compression is neither true nor false');
  const index = objectIn(root, 'chunkIndex');
  const chunkBytes = sizeIn(index, 'originalChunkSize', 1);
  if (chunkBytes >= 2 ** 30) throw new Error('originalChunkSize is 1 GiB or more');
  const logBytes = sizeIn(index, 'originalFileSize');
  const places = objectIn(root, 'segmentIndexes');
  const place = (name: string) => {
    const fields = objectIn(places, name);
    return { position: sizeIn(fields, 'position'), size: sizeIn(fields, 'size') };
  };
  const secret = (root.encryption ?? null) === null ? null : objectIn(root, 'encryption');
  return {
    chunkBytes,
    logBytes,
    stored: readStored(index, chunkBytes, logBytes),
    indexes: {
      offset: place('offset'),
      time: place('timestamp'),
      producerSnapshot: place('producerSnapshot'),
      leaderEpoch: place('leaderEpoch'),
      transaction: places.transaction === null ? null : place('transaction'),
    },
    isCompressed: root.compression,
    encryption: secret === null ? null : { dataKey: textIn(secret, 'dataKey'), aad: textIn(secret, 'aad') },
  };
}

export function decodeManifest(bytes: Uint8Array, what: string): Manifest {
  try {
    return readManifest(objectIn({ 'the content': JSON.parse(new TextDecoder().decode(bytes)) }, 'the content'));
  } catch (error) {
    throw new StoreError('damaged', `${what} is not a manifest: ${(error as Error).message}`);
  }
}

/** Decodes the manifest's copy of the segment's `__remote_log_metadata` entry. Throws StoreError. */
export function decodeManifestDescription(bytes: Uint8Array, what: string) {
  const { logBytes, indexes } = decodeManifest(bytes, what);
  try {
    const described = objectIn(JSON.parse(new TextDecoder().decode(bytes)), 'remoteLogSegmentMetadata');
    const starts = objectIn(described, 'segmentLeaderEpochs');
    const epochs = Object.keys(starts).map((epoch) => {
      if (!/^\d{1,10}$/.test(epoch)) throw new Error('a leader epoch is not a number');
      return { epoch: Number(epoch), startOffset: sizeIn(starts, epoch) };
    });
    return {
      endOffset: sizeIn(described, 'endOffset'),
      maxTimestampMs: sizeIn(described, 'maxTimestampMs', -1),
      sizeBytes: logBytes,
      epochs: epochs.sort((a, b) => a.epoch - b.epoch),
      isTransactionIndexEmpty: indexes.transaction === null,
    };
  } catch (error) {
    throw new StoreError('damaged', `${what} does not describe its segment: ${(error as Error).message}`);
  }
}
