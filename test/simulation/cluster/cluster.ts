import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import type { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { formatStorage } from '#engine/quorum/kraft-storage.ts';
import { checksum } from '#native/checksum.ts';
import { metadataCodec } from '../../support/worlds/metadata-log-fixture.ts';
import { SteppedClock } from '../../support/worlds/stepped-clock.ts';
import { checkCommittedIsDurable } from '../durability/durable-setup.ts';
import { dataTopic, topicOf } from '../workload/records.ts';
import { Network } from '../world/network.ts';
import type { World } from '../world/world.ts';
import { SimulatedNode } from './node.ts';
import { clusterId, type Setup, voterOf } from './setup.ts';

/** All nodes, and the network between them. */
export class Cluster {
  readonly setup: Setup;
  readonly world: World;
  readonly network: Network;
  readonly nodes: readonly SimulatedNode[];
  /** Triggers an immediate metadata change from a client. */
  nudge: () => void = () => {};

  constructor(setup: Setup, world: World) {
    this.setup = setup;
    this.world = world;
    this.network = new Network(
      world.scheduler,
      world.chance(),
      setup.network,
      (id) => this.find(id)?.listening ?? null,
    );
    const ids = [...setup.voters, ...setup.observers];
    this.nodes = ids.map((id) => new SimulatedNode(id, setup, world, this.network, (each) => this.node(each)));
    world.onUndecided = (id, name) => world.scheduler.after(1_000, () => this.#chooseLog(id, name));
  }

  /** Disks are emptied only while all replicas are in sync, so neither of two diverging logs is committed. */
  #chooseLog(nodeId: number, name: string): void {
    this.world.coverage.count('an operator chooses between two logs');
    for (const { replicas } of this.node(nodeId).data?.threads.shards ?? []) {
      for (const each of replicas.table.live())
        if (each.name === name) replicas.uncleanRecovery?.comparisonOf(each)?.endWait();
    }
  }

  find(id: number): SimulatedNode | undefined {
    return this.nodes.find((node) => node.id === id);
  }

  node(id: number): SimulatedNode {
    const found = this.find(id);
    if (found === undefined) throw new Error(`no node ${id}`);
    return found;
  }

  get voters(): readonly SimulatedNode[] {
    return this.nodes.filter(({ id }) => this.setup.voters.includes(id));
  }

  get brokers(): readonly SimulatedNode[] {
    return this.nodes.filter(({ isBroker }) => isBroker);
  }

  get leader(): SimulatedNode | undefined {
    return this.nodes.find((node) => node.isLeader);
  }

  async format(nodes = this.nodes): Promise<void> {
    const { firstVoters, dynamicVoters } = this.setup;
    for (const { id, disk: machineDisk } of nodes) {
      const disk = machineDisk.openAtOnce();
      const quorum =
        dynamicVoters && firstVoters.includes(id)
          ? ({ kind: 'initial-controllers', voters: firstVoters.map(voterOf) } as const)
          : ({ kind: 'configured' } as const);
      const random = { below: () => 0, fill: (into: Uint8Array) => into.fill(id) };
      const environment = { clock: new SteppedClock(), random, checksum, codec: metadataCodec };
      await formatStorage({ disks: [disk], metadata: disk }, { nodeId: id, clusterId, quorum }, environment);
    }
  }

  start(): void {
    for (const node of this.nodes) node.start();
  }

  look(): void {
    this.world.throwFailure();
    for (const node of this.nodes) node.look();
    this.world.handoffs?.look();
    if (this.setup.hasFlushQuorum === true && this.world.checkers.isOn) checkCommittedIsDurable(this);
  }

  /** Clears all faults. */
  heal(): void {
    this.network.lossOneIn = 0;
    this.network.healAll();
    for (const node of this.nodes) {
      node.time.rate = 1;
      node.disk.heal();
      if (node.life?.isPaused === true) node.life.resume();
      // A broker exits when its only log directory is offline.
      if (node.data?.hasFailedLogs === true) node.kill();
      node.start();
    }
  }

  get hasData(): boolean {
    return this.setup.dataPartitions > 0;
  }

  /** The image of the node that leads the quorum. */
  get leadersImage(): MetadataImage | undefined {
    return this.leader?.quorum?.image;
  }

  get hasTopic(): boolean {
    const image = this.leadersImage;
    return image !== undefined && topicOf(image) !== undefined;
  }

  /** Whether the data topic and any internal topics in use exist, with all replicas in sync. */
  get isReplicated(): boolean {
    const image = this.leadersImage;
    const isThere = (name: string): boolean => image !== undefined && topicOf(image, name) !== undefined;
    return [dataTopic, ...[offsetsTopic, transactionTopic].filter(isThere)].every((name) => this.#isReplicated(name));
  }

  #isReplicated(name: string): boolean {
    const image = this.leadersImage;
    const topic = image === undefined ? undefined : topicOf(image, name);
    const block = topic === undefined ? undefined : image?.committed.partitions(topic);
    if (block === undefined) return false;
    for (let index = 0; index < block.count; index++) {
      const state = block.get(index);
      if (state === undefined || state.leader < 0 || state.isr.length < state.replicas.length) return false;
    }
    return true;
  }

  /** Whether all replicas are in sync, and every broker registration belongs to the running process. */
  get isSettled(): boolean {
    const brokers = this.leadersImage?.committed.brokers;
    if (brokers === undefined || !this.isReplicated) return false;
    return this.brokers.every(({ id, broker }) => {
      const known = brokers.get(id);
      return known !== undefined && !known.fenced && known.epoch === broker?.registration.epoch;
    });
  }

  /** Whether there is a leader, all nodes have its log, brokers are unfenced and dedicated controllers registered. */
  get isWhole(): boolean {
    if (this.hasData && !this.isReplicated) return false;
    const leader = this.leader?.quorum;
    if (leader === undefined || leader === null) return false;
    const end = leader.driver.endOffset();
    const epoch = leader.driver.epoch();
    return this.nodes.every(({ quorum, hasJoined }) => {
      if (quorum === null || !hasJoined) return false;
      return quorum.driver.epoch() === epoch && quorum.driver.highWatermark() === end;
    });
  }
}
