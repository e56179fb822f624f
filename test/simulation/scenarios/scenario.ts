import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { codecsOf } from '../workload/codecs.ts';
import { type ClientResponse, offsetFetchOf, offsetFetchVersion } from '../workload/group-client.ts';
import { keyTypes, responseMs } from '../workload/process-connections.ts';
import { dataTopic } from '../workload/records.ts';
import { storedId } from '../workload/stored-ids.ts';
import type { ClientAccess, TransactionWorld } from '../workload/transaction-world.ts';
import { Transactions, transactionalIdOf } from '../workload/transactions.ts';
import { type ClockSkew, NodeClock } from '../world/node-clock.ts';
import type { ProcessLife } from '../world/process-life.ts';
import type { World } from '../world/world.ts';
import { bodyOf, ScenarioNetwork } from './scenario-network.ts';
import { columnsOf, ScenarioNode, topics } from './scenario-node.ts';
import { SharedPartition } from './scenario-partition.ts';

const nodeIds = [1, 2, 3];
const healingMs = 30_000;
const settlingMs = 800;
/**
 * A batch may still arrive after its client has timed out. EndTxn requests never do, because in the older protocol they
 * would end the next transaction, as in Apache Kafka (KIP-890).
 */
const produceWaitMs = 250;
const clientTime: ClockSkew = { rate: 1, wallOffsetMs: 0 };

/**
 * A short transaction scenario on three nodes. It runs the engine's handlers, coordinators, markers and producer state
 * over in-memory logs, with a stub controller that only elects leaders. Without a quorum, disk or wire layer, thousands
 * of seeds run in a minute. Other seeds cover complete brokers.
 */
export class Scenario implements TransactionWorld {
  readonly world: World;
  readonly setup: TransactionWorld['setup'];
  readonly #random: SeededRandom;
  readonly #network: ScenarioNetwork;
  readonly #partitions: readonly SharedPartition[];
  readonly #nodes = new Map<number, ScenarioNode>();
  readonly #times = new Map<number, ClockSkew>();
  readonly #transactions: Transactions;
  #lives = 0;
  #nextProducerId = 1_000n;

  constructor(world: World) {
    this.world = world;
    const random = world.chance();
    this.#random = random;
    const dataPartitions = 1 + random.below(3);
    this.setup = { transactions: 1 + random.below(3), dataPartitions, groupPartitions: 2, timeScale: 0.25 };
    this.#network = new ScenarioNetwork(world.scheduler, world.chance(), (id) => this.#nodes.get(id)!);
    const { metadata } = columnsOf(nodeIds[0]!);
    this.#partitions = topics.flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, index) => {
        const row = metadata.topics.partitionRow(metadata.topics.findByNameString(name), index);
        const first = name === transactionTopic ? this.#idsOf(index) : [];
        return new SharedPartition(name, index, row, nodeIds[random.below(nodeIds.length)]!, first);
      }),
    );
    for (const id of nodeIds) this.#times.set(id, { rate: 1, wallOffsetMs: 0 });
    this.#transactions = new Transactions(this);
  }

  async run(): Promise<void> {
    const { world } = this;
    const { scheduler } = world;
    const transactions = this.#transactions;
    const look = (): void => world.throwFailure();
    for (const id of nodeIds) this.#start(id);
    transactions.start();
    this.#nextFault();
    await scheduler.run(400 + this.#random.below(1_200), look);
    if (this.#random.oneIn(4)) await this.#moveTwiceWhileShort(look);
    world.trace.note('calm from here on');
    world.isCalm = true;
    this.#heal();
    transactions.calm();
    await scheduler.run(scheduler.nowMs + healingMs, look, () => transactions.isStable);
    if (!transactions.isStable) throw new Error(`not everybody commits within ${healingMs} ms of calm`);
    transactions.stop();
    await scheduler.run(scheduler.nowMs + settlingMs, look);
    transactions.readAll();
    await scheduler.run(scheduler.nowMs + healingMs, look, () => transactions.isRead);
    transactions.check();
    for (const { life } of this.#nodes.values()) life.die();
  }

  /** Half of the transactional ids have nearly used up the epochs of their producer id. */
  #idsOf(partition: number): Uint8Array[] {
    const { transactions, groupPartitions } = this.setup;
    const batches: Uint8Array[] = [];
    for (let index = 0; index < transactions; index++) {
      const id = transactionalIdOf(index);
      if (partitionOfGroup(id, groupPartitions) !== partition || this.#random.oneIn(2)) continue;
      batches.push(storedId(id, (this.#nextProducerId += 100n), this.#random, batches.length));
    }
    return batches;
  }

  // Nodes and their leaders

  #start(id: number): void {
    const { world } = this;
    this.#nodes.get(id)?.kill();
    const options = {
      id,
      world,
      random: world.chance(),
      partitions: this.#partitions,
      callBroker: (life: ProcessLife) => this.#network.callsOf(life),
      takeProducerIds: () => (this.#nextProducerId += 100n),
    };
    const node = new ScenarioNode(options, ++this.#lives, this.#times.get(id)!);
    this.#nodes.set(id, node);
    for (const partition of this.#partitions) {
      // A new process leads its partitions in new epochs.
      if (partition.leader === id) partition.leaderEpoch += 1;
      node.hear(partition, partition.leader, partition.leaderEpoch);
    }
  }

  /** The controller chooses a leader. Nodes learn of it at different times. */
  #lead(partition: SharedPartition, leader: number): void {
    const { scheduler, trace } = this.world;
    partition.leader = leader;
    partition.leaderEpoch += 1;
    const { leaderEpoch } = partition;
    trace.note(`${leader} leads ${partition.topic}-${partition.index} in ${leaderEpoch}`);
    for (const id of nodeIds) {
      const delayMs = this.#random.oneIn(5) ? this.#random.below(300) : this.#random.below(10);
      const node = this.#nodes.get(id)!;
      scheduler.after(delayMs, () => node.life.enter(() => node.hear(partition, leader, leaderEpoch)));
    }
  }

  #find(topic: string, index: number): SharedPartition {
    return this.#partitions.find((each) => each.topic === topic && each.index === index)!;
  }

  /** The partitions are created with such IDs already stored. */
  async prepare(): Promise<boolean> {
    return true;
  }

  coordinatorTerm(transactionalId: string): number {
    return this.#partitionOf(transactionalId).leaderEpoch;
  }

  isDeposed(transactionalId: string, nodeId: number): boolean {
    const { row, leaderEpoch } = this.#partitionOf(transactionalId);
    const believed = this.#nodes.get(nodeId)!.epochOf(row);
    return believed >= 0 && believed < leaderEpoch;
  }

  #partitionOf(transactionalId: string) {
    return this.#find(transactionTopic, partitionOfGroup(transactionalId, this.setup.groupPartitions));
  }

  moveLeader(topic: string, index: number): void {
    const partition = this.#find(topic, index);
    const others = nodeIds.filter((id) => id !== partition.leader && this.#nodes.get(id)!.life.isAlive);
    if (others.length > 0) this.#lead(partition, others[this.#random.below(others.length)]!);
  }

  // Faults

  #nextFault(): void {
    const { scheduler } = this.world;
    scheduler.after(this.#random.below(250), () => {
      if (this.world.isCalm) return;
      const [name, begin] = faults[this.#random.below(faults.length)]!;
      const end = begin({
        random: this.#random,
        network: this.#network,
        partition: this.#partitions[this.#random.below(this.#partitions.length)]!,
        node: this.#nodes.get(nodeIds[this.#random.below(nodeIds.length)]!)!,
        time: this.#times.get(nodeIds[this.#random.below(nodeIds.length)]!)!,
        scenario: this,
      });
      this.world.coverage.count(name);
      this.world.trace.note(name);
      scheduler.after(this.#random.below(500), end);
      this.#nextFault();
    });
  }

  /**
   * A new coordinator serves uncommitted records only after a wait, which outlasts the other faults. Its successor may
   * lack those records.
   */
  async #moveTwiceWhileShort(look: () => void): Promise<void> {
    const { scheduler, coverage, trace } = this.world;
    const topic = this.#random.oneIn(4) ? offsetsTopic : transactionTopic;
    const partition = this.#find(topic, this.#random.below(this.setup.groupPartitions));
    coverage.count(movedTwice);
    trace.note(movedTwice);
    partition.isShort = true;
    this.moveLeader(topic, partition.index);
    await scheduler.run(scheduler.nowMs + 500 + this.#random.below(500), look);
    this.moveLeader(topic, partition.index);
    await scheduler.run(scheduler.nowMs + this.#random.below(50), look);
  }

  /** Kills the process, and moves its leaderships to other nodes. */
  kill(node: ScenarioNode): void {
    if (!node.life.isAlive) return;
    node.kill();
    for (const partition of this.#partitions) {
      if (partition.leader === node.id) this.moveLeader(partition.topic, partition.index);
    }
  }

  restart(id: number): void {
    if (!this.#nodes.get(id)!.life.isAlive) this.#start(id);
  }

  #heal(): void {
    this.#network.cut.clear();
    this.#network.lossOneIn = 0;
    for (const partition of this.#partitions) partition.isShort = false;
    for (const id of nodeIds) {
      this.#times.get(id)!.rate = 1;
      const { life } = this.#nodes.get(id)!;
      if (life.isPaused) life.resume();
      this.restart(id);
    }
  }

  // The interface for clients

  ways(life: ProcessLife, random: SeededRandom, _clientId: string, groupId: string): ClientAccess {
    const clock = new NodeClock(this.world.scheduler, life, clientTime);
    const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => void clock.schedule(delayMs, resolve));
    const send = <Response>(
      to: number,
      key: number,
      version: number,
      message: object,
      timeoutMs = key === apiKey.Produce ? produceWaitMs : responseMs,
    ): Promise<Response | null> => this.#send(life, to, [key, version], message, timeoutMs);
    /** Uses a random node's metadata, which may be stale. */
    const leaderOf = (topic: string, index: number): number => {
      const { topics: directory, partitions } = columnsOf(nodeIds[random.below(nodeIds.length)]!).metadata;
      const leader = partitions.leader(directory.partitionRow(directory.findByNameString(topic), index));
      return leader < 0 ? nodeIds[random.below(nodeIds.length)]! : leader;
    };
    const findCoordinator = async (keyType: number, key: string): Promise<number> => {
      await sleep(5 + random.below(20));
      const topic = keyType === keyTypes.group ? offsetsTopic : transactionTopic;
      return leaderOf(topic, partitionOfGroup(key, this.setup.groupPartitions));
    };
    const leaders = {
      of: (index: number) => leaderOf(dataTopic, index),
      forget: () => {},
      termOf: (index: number, nodeId: number) => {
        const { row, leader, leaderEpoch } = this.#find(dataTopic, index);
        return leader === nodeId && this.#nodes.get(nodeId)!.epochOf(row) === leaderEpoch ? leaderEpoch : -1;
      },
    };
    return {
      connections: { sleep, send, findCoordinator },
      leaders,
      group: this.#groupWay(groupId, send, findCoordinator),
    };
  }

  #groupWay(
    groupId: string,
    send: ClientAccess['connections']['send'],
    findCoordinator: ClientAccess['connections']['findCoordinator'],
  ): ClientAccess['group'] {
    const index = partitionOfGroup(groupId, this.setup.groupPartitions);
    const partition = this.#find(offsetsTopic, index);
    const way = {
      coordinator: -1,
      find: async (): Promise<void> => {
        way.coordinator = await findCoordinator(keyTypes.group, groupId);
      },
      ask: async <Response>(key: number, version: number, message: object, timeoutMs?: number) => {
        const { leaderEpoch } = partition;
        const known = this.#nodes.get(way.coordinator)!.epochOf(partition.row);
        const response = await send<Response>(way.coordinator, key, version, message, timeoutMs);
        const isFresh = known === leaderEpoch && partition.leaderEpoch === leaderEpoch;
        return { response, isFresh } satisfies ClientResponse<Response>;
      },
      fetchOffsets: (partitions: readonly number[]) =>
        way.ask<OffsetFetchResponse>(apiKey.OffsetFetch, offsetFetchVersion, offsetFetchOf(groupId, partitions)),
    };
    return way;
  }

  #send<Response>(
    from: ProcessLife,
    to: number,
    api: readonly [key: number, version: number],
    message: object,
    timeoutMs: number,
  ): Promise<Response | null> {
    const [key, version] = api;
    const { request, response } = codecsOf(key);
    const writer = new Writer();
    request.encode(writer, message, version);
    return new Promise((resolve) => {
      this.#network.send(from, to, api, writer.toBytes(), timeoutMs, (result) => {
        resolve(result === null ? null : (response.decode(bodyOf(key, version, result), version) as Response));
      });
    });
  }

  processDied(_life: ProcessLife): void {
    // A process that is gone gets no responses.
  }
}

interface FaultContext {
  readonly random: SeededRandom;
  readonly network: ScenarioNetwork;
  readonly partition: SharedPartition;
  readonly node: ScenarioNode;
  readonly time: ClockSkew;
  readonly scenario: Scenario;
}

/** Each fault starts immediately, and returns a function that ends it. */
const faults: readonly (readonly [name: string, begin: (scene: FaultContext) => () => void])[] = [
  [
    'a node ends',
    ({ scenario, node }) => {
      scenario.kill(node);
      return () => scenario.restart(node.id);
    },
  ],
  [
    'a node stands still',
    ({ node }) => {
      node.life.pause();
      return () => node.life.resume();
    },
  ],
  [
    'a node is cut off',
    ({ network, node }) => {
      network.cut.add(node.id);
      return () => network.cut.delete(node.id);
    },
  ],
  [
    'messages are lost',
    ({ network, random }) => {
      network.lossOneIn = 3 + random.below(20);
      return () => {
        network.lossOneIn = 0;
      };
    },
  ],
  [
    'replicas are missing',
    ({ partition }) => {
      partition.isShort = true;
      return () => {
        partition.isShort = false;
      };
    },
  ],
  [
    'a clock jumps',
    ({ time, random }) => {
      time.wallOffsetMs = random.below(6_000_000) - 3_000_000;
      return () => {};
    },
  ],
  [
    'another node leads',
    ({ scenario, partition }) => {
      scenario.moveLeader(partition.topic, partition.index);
      return () => {};
    },
  ],
  [
    'another node leads, for a moment',
    ({ scenario, partition }) => {
      scenario.moveLeader(partition.topic, partition.index);
      return () => scenario.moveLeader(partition.topic, partition.index);
    },
  ],
];

const movedTwice = 'a coordinator moves twice while replicas are missing';

export const scenarioFaults = [...faults.map(([name]) => name), movedTwice];
