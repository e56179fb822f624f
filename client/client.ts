import { errorCode } from '#engine/protocol/errors.ts';
import { Admin } from './admin.ts';
import { type ApiKey, apiName, type RequestOf, type ResponseOf } from './api.ts';
import type { BrokerCallOptions, KnownBroker } from './broker.ts';
import { KnownCluster, type TopicPartition } from './cluster.ts';
import { Producer, type ProducerSettings } from './producer.ts';
import { type ReaderSettings, RecordReader } from './reader.ts';

import type { ConnectSettings } from './settings.ts';
import { ShareConsumer, type ShareConsumerSettings } from './share/consumer.ts';
import { ShareWorker, type ShareWorkerSettings } from './share/worker.ts';

/** The destination of a request. Defaults to any available node. */
export interface Target {
  /** Node id. */
  readonly node?: number;
  readonly leaderOf?: TopicPartition;
  readonly coordinatorOf?: { readonly group: string } | { readonly transaction: string };
  readonly controller?: true;
}

export interface CallOptions extends Target, BrokerCallOptions {
  /** Whether to retry when it is unknown if the first attempt took effect. By default, only reads are retried. */
  readonly isRepeatable?: boolean;
}

/** Matches the names of read-only APIs. */
const reads = /^(ApiVersions|Metadata|Fetch|Find|List|Describe|OffsetFetch|OffsetForLeaderEpoch|\w+GroupDescribe)/;

/** Errors that mean that the request reached the wrong node, or one that is not ready yet. */
const misdirected: Readonly<Record<keyof Target, ReadonlySet<number>>> = {
  node: new Set(),
  leaderOf: new Set([
    errorCode.LEADER_NOT_AVAILABLE,
    errorCode.NOT_LEADER_OR_FOLLOWER,
    errorCode.FENCED_LEADER_EPOCH,
    errorCode.UNKNOWN_LEADER_EPOCH,
    errorCode.KAFKA_STORAGE_ERROR,
    errorCode.OFFSET_NOT_AVAILABLE,
  ]),
  coordinatorOf: new Set([
    errorCode.COORDINATOR_LOAD_IN_PROGRESS,
    errorCode.COORDINATOR_NOT_AVAILABLE,
    errorCode.NOT_COORDINATOR,
  ]),
  controller: new Set([errorCode.NOT_CONTROLLER, errorCode.NOT_LEADER_OR_FOLLOWER]),
};

/** Connects to one of the bootstrap nodes. Throws NoResponse if none responds. */
export function connect(settings: ConnectSettings): Promise<Client> {
  return Client.connect(settings);
}

/** A client for one cluster. Close its producers and readers first. */
export class Client implements AsyncDisposable {
  readonly admin: Admin;
  private readonly cluster: KnownCluster;

  private constructor(cluster: KnownCluster) {
    this.cluster = cluster;
    this.admin = new Admin(this, cluster);
  }

  /** A client that connects with its first request. */
  static unconnected(settings: ConnectSettings): Client {
    return new Client(new KnownCluster(settings));
  }

  /** See `connect`. */
  static async connect(settings: ConnectSettings): Promise<Client> {
    const cluster = new KnownCluster(settings);
    try {
      await cluster.readNodes();
      return new Client(cluster);
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /**
   * Sends a request in the highest version that both sides support. The caller must check the response's error codes:
   * only wrong-node and not-ready errors are retried. Throws NoResponse if no node responds, or KafkaError if the
   * target node cannot be determined.
   */
  async call<Key extends ApiKey>(
    apiKey: Key,
    request: RequestOf<Key>,
    options: CallOptions = {},
  ): Promise<ResponseOf<Key>> {
    const { newestVersion, isRepeatable = reads.test(apiName(apiKey)) } = options;
    const attempts = this.cluster.attempts(options.timeoutMs);
    for (;;) {
      try {
        const broker = await this.find(options);
        const timeoutMs = attempts.requestTimeoutMs;
        const response = await broker.call(apiKey, request, { newestVersion, timeoutMs });
        if (!isMisdirected(options, response)) return response;
        this.invalidate(options);
        if (!(await attempts.another())) return response;
      } catch (error) {
        this.invalidate(options);
        await attempts.backOffOrThrow(error, isRepeatable);
      }
    }
  }

  producer(settings: ProducerSettings = {}): Producer {
    return new Producer(this.cluster, settings);
  }

  reader(settings: ReaderSettings): RecordReader {
    return new RecordReader(this.cluster, settings);
  }

  shareWorker(settings: ShareWorkerSettings): ShareWorker {
    return new ShareWorker(this.cluster, settings);
  }

  shareConsumer(settings: ShareConsumerSettings): ShareConsumer {
    return new ShareConsumer(this.cluster, settings);
  }

  /** Call this if the bootstrap addresses have led to the wrong cluster. Later requests resolve them again. */
  rebootstrap(): Promise<void> {
    return this.cluster.rebootstrap();
  }

  /** Closes all connections, and rejects in-flight requests. */
  close(): Promise<void> {
    return this.cluster.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async find({ node, leaderOf, coordinatorOf, controller }: Target): Promise<KnownBroker> {
    const cluster = this.cluster;
    let id = node;
    if (leaderOf !== undefined) id = await cluster.leaderOf(leaderOf);
    else if (coordinatorOf !== undefined) id = await cluster.coordinatorOf(...coordinatorKeyOf(coordinatorOf));
    else if (controller === true) id = await cluster.controller();
    return id === undefined ? cluster.anyNode() : cluster.connections.to(await cluster.addressOf(id));
  }

  private invalidate({ leaderOf, coordinatorOf, controller }: Target): void {
    if (leaderOf !== undefined) this.cluster.forgetTopic(leaderOf.topic);
    if (coordinatorOf !== undefined) this.cluster.invalidateCoordinator(...coordinatorKeyOf(coordinatorOf));
    if (controller === true) this.cluster.invalidateController();
  }
}

function coordinatorKeyOf(of: NonNullable<Target['coordinatorOf']>): ['group' | 'transaction', string] {
  return 'group' in of ? ['group', of.group] : ['transaction', of.transaction];
}

function isMisdirected(target: Target, response: object): boolean {
  const kinds = Object.keys(misdirected) as (keyof Target)[];
  return kinds.some((kind) => target[kind] !== undefined && hasErrorCode(response, misdirected[kind]));
}

/** Whether a response contains one of the error codes at any depth. */
function hasErrorCode(response: unknown, codes: ReadonlySet<number>): boolean {
  if (codes.size === 0 || typeof response !== 'object' || response === null || response instanceof Uint8Array)
    return false;
  if (Array.isArray(response)) return response.some((each) => hasErrorCode(each, codes));
  return Object.entries(response).some(([name, value]) =>
    name === 'errorCode' ? codes.has(value as number) : hasErrorCode(value, codes),
  );
}
