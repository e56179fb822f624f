import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { NodeClock } from '../world/node-clock.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { codecsOf } from './codecs.ts';

const brokerPort = 9092;
const findCoordinatorVersion = 6;
export const responseMs = 2_000;
export const keyTypes = { group: 0, transaction: 1 } as const;

/** The connections of one client process. On each, a waiting request delays the ones behind it. */
export class ProcessConnections {
  readonly clock: NodeClock;
  readonly #cluster: Cluster;
  readonly #life: ProcessLife;
  readonly #random: SeededRandom;
  readonly #clientId: string;
  readonly #connections = new Map<number, RpcClient>();

  constructor(cluster: Cluster, life: ProcessLife, random: SeededRandom, clientId: string) {
    this.#cluster = cluster;
    this.#life = life;
    this.#random = random;
    this.#clientId = clientId;
    this.clock = new NodeClock(cluster.world.scheduler, life, { rate: 1, wallOffsetMs: 0 });
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.clock.schedule(delayMs, resolve));
  }

  /** Queries brokers, whose metadata may be stale, until one returns a coordinator. */
  async findCoordinator(keyType: number, key: string): Promise<number> {
    const { brokers } = this.#cluster;
    for (;;) {
      await this.sleep(20 + this.#random.below(200));
      const { id } = brokers[this.#random.below(brokers.length)]!;
      const message = { keyType, coordinatorKeys: [key] };
      const found = await this.send<FindCoordinatorResponse>(
        id,
        apiKey.FindCoordinator,
        findCoordinatorVersion,
        message,
      );
      const coordinator = found?.coordinators[0];
      if (coordinator !== undefined && coordinator.errorCode === 0) return coordinator.nodeId;
    }
  }

  /**
   * Returns null if there was no response, although the request may have taken effect. A dead process gets no response.
   */
  send<Response>(
    to: number,
    key: number,
    version: number,
    message: object,
    timeoutMs = responseMs,
  ): Promise<Response | null> {
    const { request, response } = codecsOf(key);
    const writer = new Writer();
    request.encode(writer, message, version);
    return new Promise((resolve) => {
      this.#connectionTo(to).send(key, version, writer.toBytes(), timeoutMs, (body) => {
        const decoded = body === null ? null : (response.decode(new Reader(body), version) as Response);
        this.#cluster.world.handoffs?.invisibility?.responded(to, decoded);
        resolve(decoded);
      });
    });
  }

  #connectionTo(to: number): RpcClient {
    let connection = this.#connections.get(to);
    if (connection === undefined) {
      connection = new RpcClient({
        connect: (events, connected) => this.#cluster.network.connect(this.#life, to, brokerPort, events, connected),
        clock: this.clock,
        clientId: this.#clientId,
        maxResponseBytes: 16 << 20,
      });
      this.#connections.set(to, connection);
    }
    return connection;
  }
}
