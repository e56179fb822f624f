/** A client of the soak. It has a name and connections of its own, and finds leaders and coordinators. */
import type { ApiKey, RequestOf, ResponseOf } from '#client/api.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorName } from '#engine/protocol/errors.ts';
import { type Link, lastingNode, type SoakEnvironment } from './soak-environment.ts';

/** A request was rejected or got no response, as happens while a node restarts. */
export class RetriableFailure extends Error {
  override readonly name = 'RetriableFailure';
}

/** Throws RetriableFailure. */
export function expectNoError(what: string, code: number | undefined): void {
  if (code !== 0)
    throw new RetriableFailure(`${what}: ${code === undefined ? 'nothing in the response' : errorName(code)}`);
}

export interface PartitionLocation {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly leader: number;
}

const maxAttempts = 20;
const tryAgainMs = 500;

/** Every method throws RetriableFailure on failure. */
export class SoakClient implements AsyncDisposable {
  readonly stage: SoakEnvironment;
  readonly name: string;
  private readonly link: Link;

  private constructor(stage: SoakEnvironment, name: string, link: Link) {
    this.stage = stage;
    this.name = name;
    this.link = link;
  }

  static async arrive(stage: SoakEnvironment, name: string): Promise<SoakClient> {
    return new SoakClient(stage, name, await stage.link(name));
  }

  async ask<Key extends ApiKey>(
    node: number,
    key: Key,
    version: number,
    request: RequestOf<Key>,
  ): Promise<ResponseOf<Key>> {
    const response = await this.link.send(node, key, version, request);
    if (response === null) throw new RetriableFailure(`node ${node} did not respond`);
    return response;
  }

  /** Repeats a step until it has a result. */
  async until<T>(what: string, step: () => Promise<T | undefined>): Promise<T> {
    for (let tries = 0; tries < maxAttempts; tries++) {
      const result = await step();
      if (result !== undefined) return result;
      await this.stage.sleep(tryAgainMs);
    }
    throw new RetriableFailure(`no ${what} after ${maxAttempts} tries`);
  }

  /** `turn` selects one of the topic's partitions, round-robin. */
  place(topic: string, turn = 0): Promise<PartitionLocation> {
    return this.until(`leader of ${topic}`, async () => {
      const request = { topics: [{ name: topic }], allowAutoTopicCreation: false };
      const [{ topicId, partitions }] = (await this.ask(lastingNode, apiKey.Metadata, 12, request)).topics;
      const partition = turn % partitions.length;
      const leader = partitions.find(({ partitionIndex }) => partitionIndex === partition)?.leaderId ?? -1;
      return leader < 0 ? undefined : { topic, topicId, partition, leader };
    });
  }

  coordinator(of: 'group' | 'transaction', key: string): Promise<number> {
    return this.until(`coordinator of ${key}`, async () => {
      const request = { keyType: of === 'group' ? 0 : 1, coordinatorKeys: [key] };
      const [found] = (await this.ask(lastingNode, apiKey.FindCoordinator, 4, request)).coordinators;
      return found.errorCode === 0 ? found.nodeId : undefined;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.link.close();
  }
}
