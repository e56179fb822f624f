import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { AbortedTransaction, FetchResponse, PartitionData } from '#engine/protocol/generated/fetch-response.js';
import {
  batchIsControl,
  batchIsTransactional,
  batchLastOffset,
  batchNextOffset,
  batchProducerId,
  isIntactBatch,
} from '#engine/protocol/records/batch-view.ts';
import { controlRecordType, readControlRecordType } from '#engine/protocol/records/control-records.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { responseMs } from './process-connections.ts';
import { dataTopic } from './records.ts';
import type { ClientAccess } from './transaction-world.ts';

const fetchVersion = 12;
const fetchWaitMs = 500;
const pauseMs = 50;

export interface LedgerReaderOptions {
  readonly connections: ClientAccess['connections'];
  readonly leaders: ClientAccess['leaders'];
  readonly isCommitted: boolean;
  /** The first offset for each partition. */
  readonly from: readonly number[];
  read?(partition: number, offset: number, value: string): void;
}

/**
 * Reads the partitions of the data topic like a consumer: the broker lists aborted transactions, and the reader skips
 * them.
 */
export class LedgerReader {
  readonly view: Map<number, string>[];
  /** The next offsets to read. */
  readonly ends: number[];
  readonly #options: LedgerReaderOptions;
  /** The offsets from each partition's last fetch response. */
  readonly #reportedOffsets: { lastStableOffset: number; highWatermark: number }[];

  constructor(options: LedgerReaderOptions) {
    this.#options = options;
    this.view = options.from.map(() => new Map());
    this.ends = [...options.from];
    this.#reportedOffsets = options.from.map(() => ({ lastStableOffset: -1, highWatermark: -1 }));
  }

  /** Reads until the process ends. */
  run(): Promise<unknown> {
    return Promise.all(this.ends.map((_, partition) => this.#run(partition)));
  }

  /** Whether each partition was read to its end, without an open transaction. */
  get isAtEnd(): boolean {
    return this.#reportedOffsets.every(({ lastStableOffset, highWatermark }, partition) => {
      return highWatermark >= 0 && lastStableOffset === highWatermark && this.ends[partition] === highWatermark;
    });
  }

  whatIsMissing(): string {
    const states = this.#reportedOffsets.map(({ lastStableOffset, highWatermark }, partition) => {
      return `partition ${partition}: at ${this.ends[partition]}, last stable offset ${lastStableOffset} of ${highWatermark}`;
    });
    return states.join('; ');
  }

  async #run(partition: number): Promise<never> {
    const { connections, leaders, isCommitted } = this.#options;
    for (;;) {
      const fetchOffset = this.ends[partition]!;
      const partitions = [{ partition, fetchOffset: BigInt(fetchOffset), partitionMaxBytes: 1 << 20 }];
      const message = {
        replicaId: -1,
        maxWaitMs: fetchWaitMs,
        minBytes: 1,
        maxBytes: 1 << 20,
        isolationLevel: isCommitted ? 1 : 0,
        topics: [{ topic: dataTopic, partitions }],
      };
      const to = leaders.of(partition);
      const response = await connections.send<FetchResponse>(to, apiKey.Fetch, fetchVersion, message, responseMs);
      const data = response?.responses[0]?.partitions[0];
      if (data?.errorCode === 0) this.#take(partition, data);
      else leaders.forget(partition);
      if (this.ends[partition] === fetchOffset) await connections.sleep(pauseMs);
    }
  }

  #take(partition: number, data: PartitionData): void {
    const { lastStableOffset, highWatermark, records: bytes } = data;
    this.#reportedOffsets[partition] = {
      lastStableOffset: Number(lastStableOffset),
      highWatermark: Number(highWatermark),
    };
    if (bytes === null) return;
    const aborted = new AbortedProducers(data.abortedTransactions ?? []);
    const walk = new BatchWalk(bytes);
    while (walk.next()) {
      const { at } = walk;
      if (!isIntactBatch(bytes, at, bytes.length, checksum)) return;
      const isLeftOut = this.#options.isCommitted && aborted.has(bytes, at);
      if (!isLeftOut && !batchIsControl(bytes, at)) this.#takeBatch(partition, bytes, at);
      this.ends[partition] = Math.max(this.ends[partition]!, batchNextOffset(bytes, at));
    }
  }

  #takeBatch(partition: number, bytes: Uint8Array, at: number): void {
    const cursor = new RecordCursor();
    cursor.openBatch(bytes, at);
    while (cursor.next()) {
      if (cursor.offset < this.ends[partition]!) continue;
      const value = new TextDecoder().decode(bytes.subarray(cursor.valueAt, cursor.valueAt + cursor.valueLength));
      this.view[partition]!.set(cursor.offset, value);
      this.#options.read?.(partition, cursor.offset, value);
    }
  }
}

/** Tracks which producers are in an aborted transaction while iterating over a response's batches. */
class AbortedProducers {
  readonly #open = new Set<bigint>();
  readonly #waiting: AbortedTransaction[];

  constructor(transactions: readonly AbortedTransaction[]) {
    this.#waiting = transactions.toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  }

  has(bytes: Uint8Array, at: number): boolean {
    const lastOffset = batchLastOffset(bytes, at);
    while (this.#waiting.length > 0 && this.#waiting[0]!.firstOffset <= lastOffset) {
      this.#open.add(this.#waiting.shift()!.producerId);
    }
    const producerId = batchProducerId(bytes, at);
    if (batchIsControl(bytes, at)) {
      if (isAbort(bytes, at)) this.#open.delete(producerId);
      return true;
    }
    return batchIsTransactional(bytes, at) && this.#open.has(producerId);
  }
}

function isAbort(bytes: Uint8Array, at: number): boolean {
  const cursor = new RecordCursor();
  cursor.openBatch(bytes, at);
  return cursor.next() && readControlRecordType(bytes, cursor.keyAt, cursor.keyLength) === controlRecordType.abort;
}
