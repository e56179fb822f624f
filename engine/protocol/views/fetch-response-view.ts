import type { SourceCompaction } from '../compaction-state.ts';
import { ProtocolError } from '../protocol-error.ts';
import { Reader } from '../reader.ts';
import { emptyBytes } from '../types.ts';

const lowestVersion = 13;
const highestVersion = 18;
const topicMinBytes = 18;
const partitionMinBytes = 37;
const abortedTransactionMinBytes = 17;
const divergingEpochTag = 0;
/** The tag of the extension `compaction`, which is written and read here without the generated codec. */
export const compactionTag = 0x4d43;

/**
 * Reads a Fetch response with topic IDs (versions 13 to 18) in place, as a follower needs it. `open` validates the whole
 * response and throws ProtocolError if it is malformed, so iteration cannot fail. Offsets beyond 2^53 are clamped.
 *
 *     view.open(bytes, version);
 *     while (view.nextTopic()) while (view.nextPartition()) …
 */
export class FetchResponseView {
  errorCode = 0;
  sessionId = 0;
  /** The position of the current topic's ID. */
  topicIdStart = 0;

  // The current partition.
  partition = -1;
  partitionErrorCode = 0;
  highWatermark = -1;
  logStartOffset = -1;
  /** -1 unless the follower's log diverges from the leader's. */
  divergingEpoch = -1;
  divergingEndOffset = -1;
  compaction: SourceCompaction | undefined = undefined;
  /** The records lie between these positions, which are equal if there are none. */
  recordsStart = 0;
  recordsEnd = 0;

  readonly #reader = new Reader(emptyBytes);
  #topicsLeft = 0;
  #partitionsLeft = 0;
  #insideTopic = false;

  /** The memory that holds the response, and to which all positions refer. */
  get bytes(): Uint8Array {
    return this.#reader.bytesRead;
  }

  open(bytes: Uint8Array, version: number): void {
    if (version < lowestVersion || version > highestVersion) {
      throw new ProtocolError('unsupported-version', `the view of FetchResponse has no version ${version}`);
    }
    this.#begin(bytes);
    while (this.nextTopic());
    this.#reader.skipTags();
    this.#begin(bytes);
  }

  nextTopic(): boolean {
    const reader = this.#reader;
    if (this.#insideTopic) {
      while (this.nextPartition());
      reader.skipTags();
    }
    this.#insideTopic = this.#topicsLeft > 0;
    if (!this.#insideTopic) return false;
    this.#topicsLeft--;
    this.topicIdStart = reader.position;
    reader.skip(16);
    this.#partitionsLeft = this.#count(partitionMinBytes);
    return true;
  }

  nextPartition(): boolean {
    if (this.#partitionsLeft === 0) return false;
    this.#partitionsLeft--;
    const reader = this.#reader;
    this.partition = reader.int32();
    this.partitionErrorCode = reader.int16();
    this.highWatermark = reader.int64Clamped();
    // The last stable offset, the aborted transactions and the preferred read replica are for consumers.
    reader.skip(8);
    this.logStartOffset = reader.int64Clamped();
    for (let left = reader.count(true, abortedTransactionMinBytes); left > 0; left--) {
      reader.skip(16);
      reader.skipTags();
    }
    reader.skip(4);
    const recordsBytes = reader.skipNullableBytes(true);
    this.recordsEnd = reader.position;
    this.recordsStart = this.recordsEnd - Math.max(recordsBytes, 0);
    this.#partitionTags();
    return true;
  }

  #begin(bytes: Uint8Array): void {
    const reader = this.#reader.reset(bytes, 0, bytes.length);
    // Followers ignore the throttle time.
    reader.skip(4);
    this.errorCode = reader.int16();
    this.sessionId = reader.int32();
    this.#topicsLeft = this.#count(topicMinBytes);
    this.#partitionsLeft = 0;
    this.#insideTopic = false;
  }

  #partitionTags(): void {
    const reader = this.#reader;
    this.divergingEpoch = -1;
    this.divergingEndOffset = -1;
    this.compaction = undefined;
    for (let left = reader.tagCount(); left > 0; left--) {
      const tag = reader.uvarint();
      const end = reader.tagEnd();
      if (tag === divergingEpochTag) {
        this.divergingEpoch = reader.int32();
        this.divergingEndOffset = reader.int64Clamped();
      } else if (tag === compactionTag) this.compaction = readCompaction(reader);
      else {
        reader.position = end;
        continue;
      }
      reader.skipTags();
      reader.closeTag(end);
    }
  }

  #count(minBytes: number): number {
    const count = this.#reader.count(true, minBytes);
    if (count < 0) throw new ProtocolError('unexpected-null', 'a null array in a FetchResponse');
    return count;
  }
}

function readCompaction(reader: Reader): SourceCompaction {
  return {
    generation: reader.int32(),
    purgedTombstoneOffset: reader.int64Clamped(),
    purgedMarkerOffset: reader.int64Clamped(),
    cleanOffset: reader.int64Clamped(),
    compactedOffset: reader.int64Clamped(),
    compactedEpoch: reader.int32(),
    lossOffset: reader.int64Clamped(),
    retainedOffset: reader.int64Clamped(),
  };
}
