import assert from 'node:assert/strict';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { encodeFetchRequest, type FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import {
  decodeFetchResponse,
  type FetchResponse,
  type PartitionData,
} from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import type { Init } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { RpcClient } from '#engine/rpc/rpc-client.ts';
import { clusterTopic, type ReplicaCluster } from './replica-cluster.ts';

const version = 12;

/** A consumer that fetches continuously from one node of a `ReplicaCluster`, with or without a fetch session. */
export class SessionConsumer {
  /** The assigned partitions and their positions. Tests may change them at any time. */
  readonly offsets = new Map<number, number>();
  /** The broker's latest response for each partition. */
  readonly latest = new Map<number, PartitionData>();
  /** The partitions that returned records, in order. */
  readonly served: number[] = [];
  request: Init<FetchRequest> = { maxWaitMs: 100, minBytes: 1, maxBytes: 50 << 20 };
  usesSession = true;
  responseCount = 0;
  private readonly client: RpcClient;
  private sent = new Map<number, number>();
  private sessionId = 0;
  private epoch = 0;
  private isClosed = false;

  constructor(cluster: ReplicaCluster, node: number, partitions: readonly number[]) {
    this.client = cluster.newClient(node);
    for (const partition of partitions) this.offsets.set(partition, 0);
    const fetchSoon = (): void => {
      if (!this.isClosed) cluster.clock.schedule(2, () => this.fetch(fetchSoon));
    };
    fetchSoon();
  }

  close(): void {
    this.isClosed = true;
    this.client.close();
  }

  private fetch(done: () => void): void {
    const sessionEpoch = this.usesSession ? this.epoch : -1;
    if (sessionEpoch <= 0) this.sent.clear();
    const partitions = [...this.offsets]
      .filter(([partition, offset]) => this.sent.get(partition) !== offset)
      .map(([partition, offset]) => ({ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 << 20 }));
    const forgotten = [...this.sent.keys()].filter((partition) => !this.offsets.has(partition));
    this.sent = new Map(this.offsets);
    const writer = new Writer();
    const topics = [{ topic: clusterTopic, partitions }];
    const forgottenTopicsData = [{ topic: clusterTopic, partitions: forgotten }];
    encodeFetchRequest(
      writer,
      { ...this.request, sessionId: this.sessionId, sessionEpoch, topics, forgottenTopicsData },
      version,
    );
    this.client.send(apiKey.Fetch, version, writer.toBytes(), 120_000, (body) => {
      if (body === null) this.epoch = 0;
      else this.take(decodeFetchResponse(new Reader(body), version), sessionEpoch <= 0);
      done();
    });
  }

  private take({ sessionId, responses }: FetchResponse, isFull: boolean): void {
    this.responseCount += 1;
    this.sessionId = sessionId;
    this.epoch = sessionId === 0 ? 0 : this.epoch + 1;
    const all = responses.flatMap(({ partitions }) => partitions);
    if (isFull)
      assert.deepEqual(
        all.map(({ partitionIndex }) => partitionIndex),
        [...this.sent.keys()],
      );
    for (const data of all) {
      const { partitionIndex, records } = data;
      assert.ok(this.sent.has(partitionIndex), 'a response has a partition that the session has forgotten');
      this.latest.set(partitionIndex, data);
      const offset = this.offsets.get(partitionIndex);
      if (offset === undefined || offset !== this.sent.get(partitionIndex)) continue;
      if (!records?.length) continue;
      this.served.push(partitionIndex);
      for (const walk = walkStored(records); walk.next(); )
        this.offsets.set(partitionIndex, batchLastOffset(records, walk.at) + 1);
    }
  }
}
