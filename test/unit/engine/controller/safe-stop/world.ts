/** A real controller, and processes that only send it requests. They know what the controller has to infer. */
import assert from 'node:assert/strict';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { StopVerdict } from '#engine/protocol/generated/broker-heartbeat-response.js';
import { supportedFeatures } from '../../../../support/worlds/controller-fixture.ts';
import { FakeBrokers, uuid } from '../../../../support/worlds/fake-brokers.ts';

export interface Roles {
  readonly id: number;
  readonly isBroker: boolean;
  readonly isVoter: boolean;
}

export interface NodeProcess extends Roles {
  incarnation: number;
  isRunning: boolean;
  /** When it last fetched from the current leader, on the wall clock; -1 for never. */
  lastFetchMs: number;
}

export const combined = (...ids: number[]): Roles[] => ids.map((id) => ({ id, isBroker: true, isVoter: true }));
export const brokers = (...ids: number[]): Roles[] => ids.map((id) => ({ id, isBroker: true, isVoter: false }));
export const voters = (...ids: number[]): Roles[] => ids.map((id) => ({ id, isBroker: false, isVoter: true }));

export class StopWorld {
  readonly cluster: FakeBrokers;
  readonly nodes: readonly NodeProcess[];
  leader: NodeProcess;

  constructor(roles: readonly Roles[], cluster = new FakeBrokers()) {
    this.cluster = cluster;
    this.nodes = roles.map((each) => ({ ...each, incarnation: 0, isRunning: false, lastFetchMs: -1 }));
    this.leader = this.nodes.find(({ isVoter }) => isVoter)!;
    Object.assign(this.cluster.log, { describeQuorum: () => this.describeQuorum() });
    for (const node of this.nodes) assert.ok(this.start(node) && this.unfence(node));
    this.advance(2000);
  }

  get nowMs(): number {
    return this.cluster.clock.monotonicMs();
  }

  node(id: number): NodeProcess {
    return this.nodes.find((each) => each.id === id)!;
  }

  private describeQuorum() {
    const { clock, log } = this.cluster;
    const replica = (node: NodeProcess) => ({
      id: node.id,
      directoryId: zeroUuid,
      logEndOffset: log.endOffset(),
      lastFetchTimestampMs: node === this.leader ? clock.wallMs() : node.lastFetchMs,
    });
    return {
      leaderId: this.leader.id,
      highWatermark: log.endOffset(),
      voters: this.nodes.filter(({ isVoter }) => isVoter).map(replica),
      observers: this.nodes.filter(({ isVoter, lastFetchMs }) => !isVoter && lastFetchMs >= 0).map(replica),
    };
  }

  /** Lets time pass, at the end of which each running node fetches, and each running broker sends a heartbeat. */
  advance(ms: number): void {
    const { cluster } = this;
    for (let leftMs = ms; leftMs > 0; leftMs -= 500) {
      cluster.clock.advance(Math.min(500, leftMs));
      for (const node of this.nodes.filter(({ isRunning }) => isRunning)) {
        node.lastFetchMs = cluster.clock.wallMs();
        if (node.isBroker && !cluster.image.written.broker(node.id)!.fenced) cluster.heartbeat(node.id);
      }
    }
  }

  /** Registers a new process, whose broker is fenced. Returns false if its predecessor still has a session. */
  start(node: NodeProcess): boolean {
    if (node.isBroker && this.cluster.register(node.id, node.incarnation + 1, true) !== 0) return false;
    node.incarnation++;
    node.isRunning = true;
    // A node finds the controller by fetching.
    node.lastFetchMs = this.cluster.clock.wallMs();
    this.cluster.refusing.delete(node.id);
    if (node.isVoter) this.registerController(node);
    return true;
  }

  registerController({ id, incarnation }: NodeProcess): void {
    const request = { controllerId: id, incarnationId: uuid('process', id, incarnation), features: supportedFeatures };
    assert.equal(this.cluster.send<{ errorCode: number }>(apiKey.ControllerRegistration, 0, request).errorCode, 0);
  }

  unfence({ id, isBroker }: NodeProcess): boolean {
    return !isBroker || !this.cluster.heartbeat(id).isFenced;
  }

  /** The process ends, and the controller notices that its broker's port is closed. */
  end(node: NodeProcess): void {
    node.isRunning = false;
    if (node.isBroker) this.cluster.drop(node.id, true);
  }

  failOver(leader: NodeProcess): void {
    this.leader = leader;
    for (const node of this.nodes) node.lastFetchMs = -1;
    this.cluster.log.resign();
    this.cluster.log.lead();
  }

  ask({ id, incarnation }: Pick<NodeProcess, 'id' | 'incarnation'>, pauseMs = 0): StopVerdict {
    const stopRequest = { incarnationId: uuid('process', id, incarnation), pauseMs };
    const request = { brokerId: id, brokerEpoch: -1n, stopRequest };
    return this.cluster.send<{ stopVerdict: StopVerdict }>(apiKey.BrokerHeartbeat, 2, request).stopVerdict;
  }

  /** Asks as `millrace node restart` does. */
  askFor(nodeToStop: number): StopVerdict {
    const request = { topicPartitions: [], nodeToStop };
    return this.cluster.send<{ stopVerdict: StopVerdict }>(apiKey.ElectLeaders, 2, request).stopVerdict;
  }

  /** Asks twice, because the first request only begins the check that the other voters are running. */
  settle(id: number, pauseMs = 0): StopVerdict {
    const first = this.ask(this.node(id), pauseMs);
    if (first.mayStop) return first;
    this.advance(500);
    return this.ask(this.node(id), pauseMs);
  }
}
