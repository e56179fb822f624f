import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { encodeWriteTxnMarkersRequest } from '#engine/protocol/generated/write-txn-markers-request.js';
import { decodeWriteTxnMarkersResponse } from '#engine/protocol/generated/write-txn-markers-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { checksum } from '#native/checksum.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { compactedTopic } from '../losses/loss-setup.ts';
import { DataClient } from '../workload/data-client.ts';
import { type Change, ConsumerView } from './consumer-view.ts';

interface Producer {
  id: number;
  epoch: number;
  /** 0 outside a transaction. */
  sequence: number;
}

/** Sends a request to a broker, and calls `done` with whether it must be sent again. */
type Attempt = (leader: number, done: (mustRetry: boolean) => void) => void;

const epochStartMs = 1_700_000_000_000;
const hotKeyCount = 6;
const coldKeyCount = 80;

/**
 * Updates and deletes keys, alone and in overlapping transactions whose markers it writes itself. It repeats each request
 * until it is acknowledged, so that `expected` is what the log must show unless an election was unclean.
 */
export class KeyedWriter {
  readonly expected = new ConsumerView();
  acknowledged = 0;
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #client: DataClient;
  readonly #producers: Producer[];
  /** Without them, a replica can miss only markers. */
  readonly #hasTombstones: boolean;
  /** The producers that have ended their last transaction, and those whose markers must be written again. */
  readonly #retired: Producer[] = [];
  #inDoubt: Producer[] = [];
  #pending: Attempt | null = null;
  #isSending = false;
  #count = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.world.chance();
    this.#client = new DataClient(cluster);
    this.#hasTombstones = this.#random.oneIn(2);
    const length = this.#random.below(3) + Number(!this.#hasTombstones);
    this.#producers = Array.from({ length }, (_, at) => ({ id: at + 1, epoch: 0, sequence: 0 }));
  }

  get isIdle(): boolean {
    return this.#pending === null;
  }

  /** Repeats the pending request, or sends a new one if `mayBegin`. */
  act(leader: number, mayBegin: boolean): void {
    if (this.#isSending || leader < 0) return;
    if (mayBegin) this.#pending ??= this.#draw();
    if (this.#pending === null) return;
    this.#isSending = true;
    this.#pending(leader, (mustRetry) => {
      this.#isSending = false;
      if (mustRetry) return;
      this.#pending = null;
      this.acknowledged++;
    });
  }

  /** An unclean election may have taken markers, and an open transaction would stop all compaction. */
  repeatMarkers(): void {
    this.#inDoubt = this.#retired.map((producer) => ({ ...producer }));
  }

  #draw(): Attempt {
    const random = this.#random;
    if (this.#inDoubt.length > 0) return this.#end(this.#inDoubt.pop()!);
    if (this.#producers.length === 0 || random.oneIn(2)) return this.#produce(null);
    const producer = pick(random, this.#producers);
    return producer.sequence > 0 && random.oneIn(3) ? this.#end(producer) : this.#produce(producer);
  }

  #drawChange(): Change {
    const random = this.#random;
    const key = random.oneIn(2) ? `hot${random.below(hotKeyCount)}` : `cold${random.below(coldKeyCount)}`;
    return [key, this.#hasTombstones && random.oneIn(4) ? null : `v${++this.#count}`];
  }

  #produce(producer: Producer | null): Attempt {
    const changes = Array.from({ length: 1 + this.#random.below(2) }, () => this.#drawChange());
    const builder = new BatchBuilder(
      producer === null
        ? {}
        : {
            producerId: BigInt(producer.id),
            producerEpoch: producer.epoch,
            baseSequence: producer.sequence,
            isTransactional: true,
          },
    );
    const timestampMs = epochStartMs + Math.floor(this.#cluster.world.scheduler.nowMs);
    for (const [key, value] of changes)
      builder.append(timestampMs, Buffer.from(key), value === null ? null : Buffer.from(value));
    const topicData = [{ name: compactedTopic, partitionData: [{ index: 0, records: builder.build(checksum) }] }];
    const writer = new Writer();
    encodeProduceRequest(writer, { transactionalId: producer && 'writer', acks: -1, timeoutMs: 1_000, topicData }, 9);
    return (leader, done) =>
      this.#client.send(leader, apiKey.Produce, 9, writer.toBytes(), (body) => {
        const result = body && decodeProduceResponse(new Reader(body), 9).responses[0]!.partitionResponses[0]!;
        if (result?.errorCode === 0) {
          this.expected.append(Number(result.baseOffset), changes, producer?.id ?? -1);
          if (producer !== null) producer.sequence += changes.length;
        }
        // An unclean election has taken earlier batches or the last marker, so the producer is replaced.
        const isLost = [errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, errorCode.INVALID_TXN_STATE].some(
          (code) => code === result?.errorCode,
        );
        if (isLost && producer !== null) this.#pending = this.#end(producer);
        done(result?.errorCode !== 0);
      });
  }

  #end(producer: Producer): Attempt {
    const transactionResult = this.#random.oneIn(2);
    const topics = [{ name: compactedTopic, partitionIndexes: [0] }];
    const marker = {
      producerId: BigInt(producer.id),
      producerEpoch: producer.epoch,
      transactionResult,
      topics,
      coordinatorEpoch: 0,
    };
    const writer = new Writer();
    encodeWriteTxnMarkersRequest(writer, { markers: [marker] }, 1);
    return (leader, done) =>
      this.#client.send(leader, apiKey.WriteTxnMarkers, 1, writer.toBytes(), (body) => {
        const response = body && decodeWriteTxnMarkersResponse(new Reader(body), 1);
        if (response?.markers[0]?.topics[0]?.partitions[0]?.errorCode !== 0) return done(true);
        this.expected.end(producer.id, transactionResult);
        producer.sequence = 0;
        if (!this.#producers.includes(producer)) return done(false);
        // A missed marker leaves a transaction open for good if its producer is gone, or else joins it to the next one.
        if (this.#random.oneIn(2)) producer.epoch++;
        else {
          this.#retired.push({ ...producer });
          producer.id += this.#producers.length;
        }
        return done(false);
      });
  }
}
