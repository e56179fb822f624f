/** Reads the batches and the producers of one partition from a backup. */
import { readAll } from '../../engine/base/object-store.ts';
import type { SegmentStore, StoredSegment } from '../../engine/base/segment-store.ts';
import { readEndTransactionMarker } from '../../engine/log/control-record.ts';
import { decodeProducerSnapshot } from '../../engine/log/producer-snapshot.ts';
import { batchHeaderBytes } from '../../engine/protocol/batch-layout.ts';
import * as view from '../../engine/protocol/records/batch-view.ts';
import { isIntactStoredBatch, StoredHeader, storedLastOffset } from '../../engine/protocol/records/old-batches.ts';
import { walkStored } from '../../engine/protocol/records/split-batches.ts';
import { checksum } from '../../native-bindings/checksum.ts';
import { DamagedBackup } from '../backup/documents.ts';
import type { SegmentEntry, TopicEntry } from '../backup/manifest.ts';
import { storedSegment } from '../backup/place.ts';
import { type BatchFacts, Cutter, type ProducerFacts } from './cut.ts';
import type { History } from './history.ts';

/** One request to a leader has about so much, or one larger batch. */
const chunkBytes = 4 * 1024 * 1024;
/** No request to a broker with the default socket.request.max.bytes could carry a larger batch. */
const mostBatchBytes = 100 * 1024 * 1024;

export class BackedPartition {
  readonly partition: number;
  readonly history: History;
  private readonly store: SegmentStore;
  private readonly topic: TopicEntry;

  constructor(store: SegmentStore, topic: TopicEntry, partition: number, history: History) {
    this.store = store;
    this.topic = topic;
    this.partition = partition;
    this.history = history;
  }

  stored(segment: SegmentEntry): StoredSegment {
    return storedSegment(this.topic, this.partition, segment);
  }

  /** Runs of whole batches, whose last offsets lie from `fromOffset` to before `toOffset`. Throws DamagedBackup. */
  async *batches(fromOffset: number, toOffset: number): AsyncGenerator<Uint8Array> {
    let nextOffset = fromOffset;
    for (const segment of this.history.segments) {
      if (segment.endOffset < nextOffset) continue;
      if (Math.max(segment.startOffset, nextOffset) >= toOffset) return;
      // The last run is held back until the segment's checksum is known, so a damaged segment never arrives whole.
      let held: Uint8Array | null = null;
      for await (const chunk of this.chunks(segment)) {
        const run = within(chunk, nextOffset, toOffset);
        if (run.length === 0) continue;
        if (held !== null) yield held;
        held = run;
      }
      if (held !== null) yield held;
      nextOffset = segment.endOffset + 1;
    }
  }

  /** The `.snapshot` file at the end of a segment. */
  async snapshot(segment: SegmentEntry): Promise<Uint8Array> {
    return (await this.store.fetchIndex(this.stored(segment), 'producerSnapshot'))!;
  }

  /** Whether the first batch was written by then, as far as its timestamp tells. */
  async beginsBy(timeMs: number): Promise<boolean> {
    const first = this.history.segments.find(({ sizeBytes }) => sizeBytes > 0);
    if (first === undefined || first.maxTimestampMs <= timeMs) return first !== undefined;
    const body = this.store.fetch(this.stored(first), { startBytes: 0, endBytes: batchHeaderBytes });
    const { bytes, at } = new StoredHeader().open(await readAll(body, batchHeaderBytes, this.nameOf(first)), 0, 0);
    return view.batchMaxTimestamp(bytes, at) <= timeMs;
  }

  /** Reads only the segments in which the time falls, and on to the markers of the transactions that are open then. */
  async cutter(atMs: number): Promise<Cutter> {
    const { segments, certainOffset, startOffset, endOffset } = this.history;
    const first = segments.findIndex((each) => each.endOffset >= certainOffset && each.maxTimestampMs > atMs);
    const last = await this.producersAfter(segments.at(-1));
    if (first < 0) return new Cutter(atMs, endOffset, last, false);
    const before = segments[first - 1];
    const fromOffset = Math.max(before === undefined ? 0 : before.endOffset + 1, startOffset);
    const cutter = new Cutter(atMs, fromOffset, await this.producersAfter(before), last.size > 0);
    const header = new StoredHeader();
    for await (const run of this.batches(fromOffset, endOffset)) {
      for (const walk = walkStored(run); walk.next(); ) {
        const { bytes, at } = header.open(run, walk.at, 0);
        if (!cutter.take(factsOf(bytes, at))) return cutter;
      }
    }
    return cutter;
  }

  /** The transactional ones. */
  private async producersAfter(segment: SegmentEntry | undefined): Promise<Map<bigint, ProducerFacts>> {
    const producers = new Map<bigint, ProducerFacts>();
    if (segment === undefined) return producers;
    const entries = decodeProducerSnapshot(await this.snapshot(segment), checksum);
    if (entries === null) throw new DamagedBackup(`${this.nameOf(segment)} has a damaged producer snapshot`);
    for (const [id, { epoch: producerEpoch, lastTimestampMs: timeMs, ...entry }] of entries) {
      const last = { producerEpoch, timeMs };
      if (entry.currentTxnFirstOffset >= 0) producers.set(BigInt(id), { open: last, ended: { ...last, timeMs: -1 } });
      else if (entry.coordinatorEpoch >= 0) producers.set(BigInt(id), { open: null, ended: last });
    }
    return producers;
  }

  private async *chunks(segment: SegmentEntry): AsyncGenerator<Uint8Array> {
    const damaged = (what: string) => new DamagedBackup(`${this.nameOf(segment)} ${what}`);
    let pieces: Uint8Array[] = [];
    let [heldBytes, readBytes, sum, wantedBytes] = [0, 0, 0, chunkBytes];
    function* take(): Generator<Uint8Array> {
      const bytes = Buffer.concat(pieces);
      const walk = walkStored(bytes);
      let from = 0;
      while (walk.next()) {
        if (!isIntactStoredBatch(bytes, walk.at, checksum)) throw damaged('has a batch with a wrong CRC');
        if (walk.at === from || walk.at + walk.sizeBytes - from <= 2 * chunkBytes) continue;
        yield bytes.subarray(from, walk.at);
        from = walk.at;
      }
      if (walk.stopped === 'corrupt') throw damaged('has bytes that are no batch');
      pieces = [bytes.subarray(walk.at)];
      heldBytes = bytes.length - walk.at;
      wantedBytes = Math.max(chunkBytes, heldBytes < batchHeaderBytes ? 0 : view.batchSizeBytes(bytes, walk.at));
      if (wantedBytes > mostBatchBytes) throw damaged(`has a batch of ${wantedBytes} bytes`);
      yield bytes.subarray(from, walk.at);
    }
    for await (const piece of this.store.fetch(this.stored(segment), { startBytes: 0 })) {
      pieces.push(piece);
      heldBytes += piece.length;
      readBytes += piece.length;
      sum = checksum.crc32c(piece, sum, 0, piece.length);
      if (heldBytes >= wantedBytes) yield* take();
    }
    yield* take();
    if (heldBytes > 0 || readBytes !== segment.sizeBytes) throw damaged(`is not ${segment.sizeBytes} bytes of batches`);
    if (segment.checksums !== null && sum >>> 0 !== segment.checksums.log >>> 0) throw damaged('has a wrong checksum');
  }

  private nameOf({ startOffset }: SegmentEntry): string {
    return `The backup's segment of ${this.topic.name}-${this.partition} from offset ${startOffset}`;
  }
}

function within(batches: Uint8Array, fromOffset: number, toOffset: number): Uint8Array {
  let [from, to] = [0, 0];
  for (const walk = walkStored(batches); walk.next(); ) {
    const lastOffset = storedLastOffset(batches, walk.at);
    if (lastOffset >= toOffset) break;
    to = walk.at + walk.sizeBytes;
    if (lastOffset < fromOffset) from = to;
  }
  return batches.subarray(from, to);
}

function factsOf(bytes: Uint8Array, at: number): BatchFacts {
  const isControl = view.batchIsControl(bytes, at);
  const marker = isControl ? readEndTransactionMarker(bytes, at) : null;
  const ofRecords = !isControl && view.batchIsTransactional(bytes, at) ? 'data' : 'plain';
  return {
    nextOffset: view.batchNextOffset(bytes, at),
    timeMs: view.batchMaxTimestamp(bytes, at),
    kind: marker === null ? ofRecords : marker.isAbort ? 'abort' : 'commit',
    producerId: view.batchProducerId(bytes, at),
    producerEpoch: view.batchProducerEpoch(bytes, at),
  };
}
