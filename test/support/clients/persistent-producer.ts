/** Produces single records with acks=all to one partition, while brokers stop and start. */
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import type { ClusterNode } from '../nodes/cluster.ts';
import { until } from '../nodes/until.ts';
import { batchOf, produceMessage } from './messages.ts';
import { callOnce, TestConnection, wasClosed } from './test-connection.ts';

export interface PartitionView {
  readonly leader: number;
  readonly isr: readonly number[];
}

/** Returns a topic's partitions according to the first broker that responds, or an empty list if none does. */
export async function viewTopic(nodes: readonly ClusterNode[], topic: string): Promise<readonly PartitionView[]> {
  for (const { place, isRunning } of nodes) {
    if (!isRunning) continue;
    const request = { topics: [{ name: topic }] };
    const { topics } = await callOnce<MetadataResponse>(place.port, apiKey.Metadata, 12, request);
    const partitions = [...(topics[0]?.partitions ?? [])].sort((a, b) => a.partitionIndex - b.partitionIndex);
    if (partitions.length > 0) return partitions.map(({ leaderId, isrNodes }) => ({ leader: leaderId, isr: isrNodes }));
  }
  return [];
}

export class PersistentProducer {
  readonly acknowledged: string[] = [];
  readonly #nodes: readonly ClusterNode[];
  readonly #topic: string;
  readonly #partition: number;
  #client: TestConnection | undefined;
  #isStopping = false;
  #running: Promise<void> = Promise.resolve();

  constructor(nodes: readonly ClusterNode[], topic: string, partition = 0) {
    this.#nodes = nodes;
    this.#topic = topic;
    this.#partition = partition;
  }

  /** Sends one value to the current leader until it is acknowledged. Retries can create duplicates. */
  async send(): Promise<void> {
    const value = this.#next();
    await until(async () => (await this.trySend(value)) === errorCode.NONE, `${value} is acknowledged`);
    this.acknowledged.push(value);
  }

  /** Sends values one at a time until `stop`. */
  start(): void {
    this.#running = this.#run();
  }

  /** Stops without retrying any unacknowledged value. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
    this.close();
  }

  /** The error code of one attempt; null if there is no response, or no broker to ask. */
  async trySend(value: string): Promise<number | null> {
    try {
      this.#client ??= await this.#connect();
      if (this.#client === undefined) return null;
      const records = batchOf([Buffer.from(value)]);
      const batches = [{ topic: this.#topic, partition: this.#partition, records }];
      const request = { ...produceMessage(batches), timeoutMs: 2000 };
      const response = (await this.#client.call(apiKey.Produce, 9, request)) as ProduceResponse;
      const code = response.responses[0]!.partitionResponses[0]!.errorCode;
      if (code !== errorCode.NONE) this.close();
      return code;
    } catch (error) {
      if (!wasClosed(error) && (error as NodeJS.ErrnoException).code === undefined) throw error;
      this.close();
      return null;
    }
  }

  close(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  #next(): string {
    return `${this.#topic}-${this.#partition}:${this.acknowledged.length}.`;
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      const value = this.#next();
      if ((await this.trySend(value)) === errorCode.NONE) this.acknowledged.push(value);
      else await sleep(20);
    }
  }

  async #connect(): Promise<TestConnection | undefined> {
    const leader = (await viewTopic(this.#nodes, this.#topic))[this.#partition]?.leader;
    const node = this.#nodes.find(({ place }) => place.id === leader);
    return node?.isRunning === true ? TestConnection.connect(node.place.port) : undefined;
  }
}
