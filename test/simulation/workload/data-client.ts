import { errorCode } from '#engine/protocol/errors.ts';
import { encodeDeleteRecordsRequest } from '#engine/protocol/generated/delete-records-request.js';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import {
  encodeListOffsetsRequest,
  type ListOffsetsPartition,
} from '#engine/protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { NodeClock } from '../world/node-clock.ts';
import { ProcessLife } from '../world/process-life.ts';
import { clientNodeId } from './admin-client.ts';
import { dataTopic } from './records.ts';

export interface Produced {
  readonly errorCode: number;
  readonly baseOffset: number;
}

export interface Fetched {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly records: Uint8Array;
}

const brokerPort = 9092;
const produceVersion = 12;
const fetchVersion = 12;
const listOffsetsVersion = 5;
const produceTimeoutMs = 2_000;

/** Produces and fetches over simulated connections. A null result means that there was no response. */
export class DataClient {
  readonly #cluster: Cluster;
  readonly #life = new ProcessLife(clientNodeId, 2);
  readonly #clock: NodeClock;
  readonly #clients = new Map<number, RpcClient>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#clock = new NodeClock(cluster.world.scheduler, this.#life, { rate: 1, wallOffsetMs: 0 });
  }

  produce(
    to: number,
    topic: string,
    index: number,
    records: Uint8Array,
    onResponse: (produced: Produced | null) => void,
  ): void {
    const writer = new Writer();
    const topicData = [{ name: topic, partitionData: [{ index, records }] }];
    encodeProduceRequest(writer, { acks: -1, timeoutMs: produceTimeoutMs, topicData }, produceVersion);
    const sentMs = this.#clock.monotonicMs();
    this.#client(to).send(0, produceVersion, writer.toBytes(), 2 * produceTimeoutMs, (body) => {
      if (body === null) {
        this.#noteIfLate(to, topic, index, sentMs);
        onResponse(null);
        return;
      }
      const { responses } = decodeProduceResponse(new Reader(body), produceVersion);
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
      this.#noteCode(to, topic, index, errorCode);
      onResponse({ errorCode, baseOffset: Number(baseOffset) });
    });
  }

  fetch(
    to: number,
    topic: string,
    partition: number,
    offset: number,
    onResponse: (fetched: Fetched | null) => void,
    partitionMaxBytes = 1 << 20,
  ): void {
    const writer = new Writer();
    const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes }];
    const request = { replicaId: -1, maxWaitMs: 100, minBytes: 1, maxBytes: 1 << 20, topics: [{ topic, partitions }] };
    encodeFetchRequest(writer, request, fetchVersion);
    const sentMs = this.#clock.monotonicMs();
    this.#client(to).send(1, fetchVersion, writer.toBytes(), produceTimeoutMs, (body) => {
      const data =
        body === null ? undefined : decodeFetchResponse(new Reader(body), fetchVersion).responses[0]?.partitions[0];
      if (data === undefined) {
        this.#noteIfLate(to, topic, partition, sentMs);
        onResponse(null);
        return;
      }
      this.#noteCode(to, topic, partition, data.errorCode);
      const { errorCode, highWatermark, records } = data;
      onResponse({ errorCode, highWatermark: Number(highWatermark), records: records ?? new Uint8Array(0) });
    });
  }

  deleteRecords(to: number, name: string, partitionIndex: number, offset: number): void {
    const writer = new Writer();
    const topics = [{ name, partitions: [{ partitionIndex, offset: BigInt(offset) }] }];
    encodeDeleteRecordsRequest(writer, { topics, timeoutMs: 100 }, 2);
    this.#client(to).send(21, 2, writer.toBytes(), produceTimeoutMs, () => {});
  }

  /** The offset is null after an error too. */
  listOffset(
    to: number,
    name: string,
    partition: Omit<ListOffsetsPartition, 'unknownTaggedFields'>,
    readCommitted: boolean,
    onResponse: (offset: number | null) => void,
  ): void {
    const writer = new Writer();
    const request = {
      replicaId: -1,
      isolationLevel: Number(readCommitted),
      topics: [{ name, partitions: [partition] }],
    };
    encodeListOffsetsRequest(writer, request, listOffsetsVersion);
    this.#client(to).send(2, listOffsetsVersion, writer.toBytes(), produceTimeoutMs, (body) => {
      const result = body && decodeListOffsetsResponse(new Reader(body), listOffsetsVersion).topics[0]!.partitions[0]!;
      if (result !== null) this.#noteCode(to, name, partition.partitionIndex, result.errorCode);
      onResponse(result?.errorCode === 0 ? Number(result.offset) : null);
    });
  }

  /** Sends any other request. The body of the response is only valid in the callback. */
  send(
    to: number,
    key: number,
    version: number,
    body: Uint8Array,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    this.#client(to).send(key, version, body, produceTimeoutMs, onResponse);
  }

  /** The next request to this node opens a new connection. */
  disconnect(from: number): void {
    this.#clients.get(from)?.close();
    this.#clients.delete(from);
  }

  /** If a request ends sooner without a response, this client has abandoned it. */
  #noteIfLate(from: number, topic: string, index: number, sentMs: number): void {
    const isLate = this.#clock.monotonicMs() - sentMs > produceTimeoutMs / 2;
    if (isLate) this.#noteCode(from, topic, index, errorCode.REQUEST_TIMED_OUT);
  }

  #noteCode(from: number, topic: string, index: number, code: number): void {
    if (topic === dataTopic) this.#cluster.world.handoffs?.invisibility?.onResponse(from, index, code);
  }

  #client(to: number): RpcClient {
    let client = this.#clients.get(to);
    if (client === undefined) {
      client = new RpcClient({
        connect: (events, connected) => this.#cluster.network.connect(this.#life, to, brokerPort, events, connected),
        clock: this.#clock,
        clientId: 'simulated',
        maxResponseBytes: 16 << 20,
      });
      this.#clients.set(to, client);
    }
    return client;
  }
}
