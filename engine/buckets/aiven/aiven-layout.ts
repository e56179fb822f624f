// The layout of Aiven's tiered storage plugin 1.1.1: the log in chunks, all indexes in one object, then a manifest.
import { type ByteStream, type ObjectStore, type StopSignal, StoreError } from '../../base/object-store.ts';
import { RateLimiter } from '../../base/rate-limiter.ts';
import type { IndexKind, SegmentContent, SegmentDescription } from '../../base/segment-store.ts';
import { BucketSegments } from '../bucket-segments.ts';
import { type CustomFields, encodeCustomMetadata } from '../custom-metadata.ts';
import { joined, sizeOf, split, withExactSize } from '../pieces.ts';
import { endings, mainKeyOf } from '../segment-keys.ts';
import { pause } from '../stopping.ts';
import { compress, type DataKey, encrypt, encryptionOverheadBytes, newDataKey } from './chunk-codec.ts';
import { maxChunkCount } from './chunk-sizes.ts';
import type { KeyRing } from './key-ring.ts';
import { encodeManifest, type IndexLocation, type Manifest } from './manifest.ts';

export const customFieldNames = ['REMOTE_SIZE', 'OBJECT_PREFIX', 'OBJECT_KEY'] as const;

export interface AivenOptions {
  readonly prefix?: string;
  /** The unit of compression and encryption, and so the smallest read from a segment that uses either. */
  readonly chunkBytes?: number | undefined;
  /** `heuristic`: unless the segment's first batch is compressed already. */
  readonly compression?: boolean | 'heuristic';
  /** With keys, new segments are encrypted. */
  readonly keys?: KeyRing | null;
  readonly customFields?: readonly (typeof customFieldNames)[number][];
  /** For all uploads together. */
  readonly uploadBytesPerSecond?: number | undefined;
}

const defaultChunkBytes = 4 << 20;
const magicAt = 16;

export class AivenLayout extends BucketSegments {
  private readonly options: AivenOptions;
  private readonly uploads: RateLimiter;

  constructor(objects: ObjectStore, options: AivenOptions = {}) {
    super('aiven', objects, options.prefix ?? '', options.keys ?? null);
    this.options = options;
    const rate = options.uploadBytesPerSecond ?? Number.POSITIVE_INFINITY;
    this.uploads = new RateLimiter({ monotonicMs: () => performance.now() }, () => rate);
  }

  async copy(segment: SegmentDescription, content: SegmentContent, signal?: StopSignal): Promise<Uint8Array | null> {
    const { keys = null, customFields = [] } = this.options;
    const mainKey = mainKeyOf('aiven', segment);
    const stem = this.prefix + mainKey;
    const dataKey = keys === null ? null : newDataKey();
    const log = new LogWriter(segment, this.options, dataKey);
    const pieces = log.pieces(withExactSize(content.log, segment.sizeBytes, `The log for ${mainKey}`));
    let sizeBytes = await this.objects.put(stem + endings.aiven.log, this.throttled(pieces, signal), signal);
    const { bytes, indexes } = joinIndexes(content, dataKey);
    sizeBytes += await this.objects.put(stem + endings.aiven.indexes, bytes, signal);
    const encryption =
      keys === null || dataKey === null
        ? null
        : { dataKey: keys.wrap(dataKey.key), aad: Buffer.from(dataKey.aad).toString('base64') };
    const manifest = encodeManifest({ ...log.describe(), indexes, encryption }, segment);
    sizeBytes += await this.objects.put(stem + endings.aiven.manifest, manifest, signal);
    this.aiven.forget(stem);
    const fields: CustomFields = {};
    if (customFields.includes('REMOTE_SIZE')) fields.remoteSizeBytes = sizeBytes;
    if (customFields.includes('OBJECT_PREFIX')) fields.prefix = this.prefix;
    if (customFields.includes('OBJECT_KEY')) fields.mainKey = mainKey;
    return encodeCustomMetadata(fields);
  }

  private async *throttled(pieces: ByteStream, signal: StopSignal | undefined): ByteStream {
    for await (const piece of pieces) {
      const waitMs = this.uploads.waitMs();
      this.uploads.record(piece.length);
      if (waitMs >= 1) await pause(waitMs, signal, 'The upload of a segment');
      yield piece;
    }
  }
}

/** Encodes one log as an object, and records the encoding for the manifest. */
class LogWriter {
  private readonly logBytes: number;
  private readonly chunkBytes: number;
  private readonly dataKey: DataKey | null;
  private compression: boolean | 'heuristic';
  private readonly sizes: number[] = [];

  constructor(segment: SegmentDescription, options: AivenOptions, dataKey: DataKey | null) {
    this.logBytes = segment.sizeBytes;
    this.chunkBytes = options.chunkBytes ?? defaultChunkBytes;
    this.dataKey = dataKey;
    // A list of compressed chunks cannot be empty.
    this.compression = segment.sizeBytes > 0 && (options.compression ?? false);
    if (this.compression !== false && this.logBytes / this.chunkBytes > maxChunkCount / 2) {
      throw new StoreError('refused', `chunk.size=${this.chunkBytes} is too small for ${this.logBytes} bytes`);
    }
  }

  async *pieces(log: ByteStream): ByteStream {
    if (this.compression === false && this.dataKey === null) {
      yield* log;
      return;
    }
    for await (let pieces of split(log, () => this.chunkBytes)) {
      if (this.compression === 'heuristic') this.compression = startsUncompressed(joined(pieces));
      if (this.compression) pieces = [compress(joined(pieces))];
      if (this.dataKey !== null) pieces = encrypt(pieces, this.dataKey);
      if (this.compression) this.sizes.push(sizeOf(pieces));
      yield* pieces;
    }
  }

  describe(): Omit<Manifest, 'indexes' | 'encryption'> {
    const { chunkBytes, logBytes } = this;
    if (this.compression === true) return { chunkBytes, logBytes, stored: this.sizes, isCompressed: true };
    const extraBytes = this.dataKey === null ? 0 : encryptionOverheadBytes;
    const lastBytes = logBytes === 0 ? 0 : ((logBytes - 1) % chunkBytes) + 1 + extraBytes;
    return { chunkBytes, logBytes, stored: { eachBytes: chunkBytes + extraBytes, lastBytes }, isCompressed: false };
  }
}

/** The codec is in the last byte of the attributes, whose position differs in the legacy formats. */
function startsUncompressed(log: Uint8Array): boolean {
  const codecAt = log[magicAt] < 2 ? 17 : 22;
  return log.length > codecAt && (log[codecAt] & 7) === 0;
}

function joinIndexes(
  content: SegmentContent,
  dataKey: DataKey | null,
): { bytes: Uint8Array; indexes: Manifest['indexes'] } {
  const pieces: Uint8Array[] = [];
  const add = (kind: IndexKind): IndexLocation | null => {
    const bytes = content[kind];
    if (bytes === null) return null;
    const position = sizeOf(pieces);
    // An empty index stays empty under encryption.
    pieces.push(...(dataKey === null || bytes.length === 0 ? [bytes] : encrypt([bytes], dataKey)));
    return { position, size: sizeOf(pieces) - position };
  };
  const indexes = {
    offset: add('offset'),
    time: add('time'),
    producerSnapshot: add('producerSnapshot'),
    leaderEpoch: add('leaderEpoch'),
    transaction: add('transaction'),
  };
  return { bytes: Buffer.concat(pieces), indexes };
}
