/**
 * An operator stops the cluster, changes the directories of one, some or all nodes (./actions.ts), and starts the nodes
 * in any order. With all of them present, the cluster must come back with the best copy of each log, destroy nothing,
 * and ask for consent only where metadata was lost. Many histories have a second round: after more writes, the operator
 * corrects the mistake by putting the original directories back. A history that has kept all metadata ends with a mishap
 * (./mishaps.ts).
 */

import { producerIdFloor } from '#engine/base/producer-id-floor.ts';
import { lossConsentPath, RestoreNeededError } from '#engine/quorum/loss-monitor.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { foreignSnapshotText } from '#engine/quorum/own-registrations.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { pick, SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import { withDurability } from '../durability/durable-setup.ts';
import { CommittedRecords } from '../losses/committed-records.ts';
import { replaceContents } from '../losses/damaged-files.ts';
import { compactedTopic, drawLossSetup, recoveryTimeoutMs } from '../losses/loss-setup.ts';
import { LossWorkload } from '../losses/loss-workload.ts';
import { isOfPartition } from '../losses/stored-records.ts';
import type { SeedKind } from '../seed-kind.ts';
import { dataTopic } from '../workload/records.ts';
import type { World } from '../world/world.ts';
import { type Action, type ActionName, actionNames, actions, type Files, type Means } from './actions.ts';
import { acceptGap, firstOffsetSetAside, hasRecordsBehindGap } from './gaps.ts';
import { copyInTwoPasses, deleteWhileRunning, type Mishap, mishaps, remount } from './mishaps.ts';
import { checkSameMetadata, checkSameRecords, lacksCommitted, lacksSnapshot } from './same-history.ts';

const layouts = {
  'one node': { voters: [1], observers: [], controllersOnly: [] },
  'three combined nodes': { voters: [1, 2, 3], observers: [], controllersOnly: [] },
  'a sole controller': { voters: [1], observers: [2, 3, 4], controllersOnly: [1] },
  'three dedicated controllers': { voters: [1, 2, 3], observers: [4, 5], controllersOnly: [1, 2, 3] },
} satisfies Record<string, Partial<Setup>>;
const endings = ['a clean stop', 'kill -9', 'a power failure'] as const;

export const operatorPaths = [
  ...Object.keys(layouts),
  ...actionNames.flatMap((name) => [`${name} on some nodes`, `${name} on all nodes`]),
  'a node refuses to give up newer metadata',
  'a mistake is corrected within one history',
  'a correction begins a second history',
  'producer IDs are skipped',
  ...mishaps,
];

type Copies = Map<SimulatedNode, Files>;

export class OperatorSimulation {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #models = [dataTopic, compactedTopic].map((topic) => new CommittedRecords(topic, 0));
  readonly #workload: LossWorkload;
  /** The actions that were applied to each node. */
  readonly #done = new Map<SimulatedNode, Action[]>();
  /** The logs that may keep their earlier start offset, although their oldest segments were removed. */
  readonly #startsInDoubt = new Map<CommittedRecords, number>();
  /** The logs of which no replica has a record. They start where their files say. */
  readonly #emptied = new Set<CommittedRecords>();
  /** The offsets from which no replica has the next records, although some have later ones. */
  readonly #gaps = new Map<CommittedRecords, number>();
  /** The quorum may go on without committed metadata, so a node that has it may refuse to. */
  #mayLoseMetadata = false;
  /** Corrected voters and those that stopped early form a majority without some committed metadata. */
  #mayConflict = false;

  constructor(world: World, kind: SeedKind) {
    this.#world = world;
    this.#random = world.chance();
    const name = pick(this.#random, [...Object.keys(layouts), 'three combined nodes']) as keyof typeof layouts;
    const layout = layouts[name];
    world.coverage.count(name);
    world.trace.note(`LAYOUT: ${name}`);
    // A dynamic quorum without its first snapshot has no voters, on Apache Kafka too.
    const setup = {
      ...withDurability(drawLossSetup(world.chance()), world, kind),
      ...layout,
      firstVoters: layout.voters,
      dynamicVoters: false,
    };
    this.#cluster = new Cluster({ ...setup, dataSegmentBytes: 500 + this.#random.below(500) }, world);
    this.#workload = new LossWorkload(this.#cluster, this.#models);
    this.#workload.whileWaiting = () => {
      for (const [model, offset] of this.#gaps)
        for (const node of this.#cluster.brokers) void acceptGap(model, offset, node);
    };
    world.losses = this;
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const workload = this.#workload;
    await cluster.format();
    for (const node of cluster.nodes) {
      node.disk.onDestructive = ({ kind, path }) =>
        this.#models.find(({ name }) => isOfPartition(path, name))?.audit(node, `${kind} ${path}`);
    }
    cluster.start();
    await workload.createTopics();
    const names = Array.from({ length: 1 + this.#random.below(2) }, () => pick(this.#random, actionNames));
    await workload.work(10 + this.#random.below(15));
    const old = names.includes('an old copy is restored') ? await this.#copyStopped() : undefined;
    const recent = names.includes('a recent copy is restored') ? await this.#copyStopped() : undefined;
    const running = names.includes('a copy of the running node is restored') ? await this.#copyRunning() : undefined;
    await workload.until('all nodes have the metadata', () => cluster.isWhole);
    await workload.pass(1_500);
    await this.#end(pick(this.#random, endings));
    const originals: Copies = new Map(cluster.nodes.map((node) => [node, { ...node.disk.contents() }]));
    for (const name of names) this.#act(name, { old, recent, running }, names.length === 1);
    await this.#formatAgain();
    this.#expectBestCopies();
    await this.#start(cluster.nodes);
    await this.#recover();
    if (names.some((name) => actions[name].metadata !== 'kept') || this.#random.oneIn(4))
      await this.#correct(originals);
    if (!this.#mayLoseMetadata && !this.#mayConflict && this.#gaps.size === 0) await this.#suffer();
  }

  async #suffer(): Promise<void> {
    const [cluster, workload, random] = [this.#cluster, this.#workload, this.#random];
    const isReplicated = cluster.brokers.length > 1;
    const mishap: Mishap = isReplicated ? pick(random, mishaps) : 'a directory is copied in two passes';
    const node = pick(random, cluster.brokers);
    this.#world.coverage.count(mishap);
    this.#world.trace.note(`MISHAP: ${mishap}`);
    const rescan = (each: SimulatedNode) => {
      for (const model of this.#models) model.afterFault(each, each.disk.durableContents());
    };
    await workload.work(2 + random.below(8));
    if (mishap === 'a volume is mounted again') {
      if (random.oneIn(2)) await this.#end('kill -9');
      remount(node);
      this.#world.trace.note(`${node.id}: its volume is mounted again`);
      for (const model of this.#models) model.lostPower(node);
    } else if (mishap === 'a directory is copied in two passes') {
      const firstPass = await this.#copyRunning();
      await workload.work(5 + random.below(20));
      await workload.pass(random.below(3_000));
      await this.#end(pick(random, endings));
      for (const each of cluster.nodes.filter((other) => other === node || random.oneIn(2))) {
        this.#world.trace.note(`${each.id}: its directory is copied`);
        copyInTwoPasses(each, firstPass.get(each)!);
        rescan(each);
      }
    } else {
      await workload.until('all replicas are in sync', () => workload.isInSync);
      const paths = deleteWhileRunning(node, pick(random, this.#models).name, random);
      this.#world.trace.note(`${node.id}: these files are deleted: ${paths}`);
      rescan(node);
      await workload.work(2 + random.below(8));
      await workload.untilWritable('partitions stay writable');
      await this.#end(pick(random, endings));
      // The node has gone on writing to files that no longer had a name.
      rescan(node);
    }
    await this.#start(cluster.nodes);
    await workload.untilWritable('partitions become writable after a mishap');
    await workload.readAll();
    await this.#checkInSync();
  }

  /** The second round. The corrected nodes may serve for a while before the others return. */
  async #correct(originals: Copies): Promise<void> {
    const [cluster, workload, random] = [this.#cluster, this.#workload, this.#random];
    await workload.work(2 + random.below(8));
    for (let count = random.below(3); count > 0; count--) await this.#copyStopped();
    await workload.pass(1_500);
    await this.#end(pick(random, endings));
    const corrected = [...this.#done.keys()].filter((_, at) => at === 0 || !random.oneIn(5));
    this.#putBack(corrected, originals);
    const mayFork = this.#mayLoseMetadata;
    this.#world.coverage.count(
      mayFork ? 'a correction begins a second history' : 'a mistake is corrected within one history',
    );
    if (mayFork) {
      workload.isReading = false;
      for (const model of this.#models) model.mayFork = true;
      const early = cluster.nodes.filter((node) => corrected.includes(node) || random.oneIn(3));
      await this.#start(early);
      await workload.pass(random.below(2 * recoveryTimeoutMs), true);
      await this.#start(cluster.nodes.filter((node) => !early.includes(node)));
    } else {
      this.#expectBestCopies();
      await this.#start(cluster.nodes);
    }
    await workload.until('all nodes join again', () => cluster.nodes.every(({ hasJoined }) => hasJoined));
    if (mayFork && workload.partitionStates.includes(undefined)) await workload.createTopics();
    await workload.untilWritable('partitions become writable again');
    if (!mayFork) await workload.readAll();
    await this.#checkInSync();
  }

  #putBack(nodes: readonly SimulatedNode[], originals: Copies): void {
    const { voters } = this.#cluster;
    this.#world.trace.note(`CORRECTION: the original directories are put back on ${nodes.map(({ id }) => id)}`);
    this.#world.checkers.isOn = false;
    const isMajority = (isSuch: (node: SimulatedNode) => boolean) => voters.filter(isSuch).length > voters.length / 2;
    this.#mayLoseMetadata ||=
      this.#mayOutvote(
        voters.filter((node) => nodes.includes(node)),
        [],
      ) || isMajority((node) => this.#did(node, (each) => each.metadata === 'rolled back'));
    this.#mayConflict = isMajority((node) => nodes.includes(node) || lacksCommitted(node, voters));
    for (const node of nodes) {
      node.disk.replaceAll(originals.get(node)!);
      node.markedEpoch = -1;
    }
    for (const model of this.#models)
      for (const node of this.#cluster.nodes) model.afterFault(node, node.disk.durableContents());
  }

  async #checkInSync(): Promise<void> {
    const cluster = this.#cluster;
    await this.#workload.until('all nodes catch up', () => cluster.isWhole && this.#workload.isInSync);
    checkSameMetadata(cluster.nodes);
    for (const model of this.#models) {
      for (const node of cluster.nodes) model.audit(node, 'an overwrite');
      checkSameRecords(cluster.brokers, model.topic, model.index);
    }
  }

  /** A node has logged an error. */
  alarm(nodeId: number, what: string): void {
    if (this.#done.size === 0) this.#world.fail(new InvariantViolated('healthy data raises no alarm', what));
    else if (/has a longer metadata log|has bad records/.test(what)) this.#accept(this.#cluster.node(nodeId), what);
    else if (what.includes('conflicts with the metadata')) this.refused(this.#cluster.node(nodeId), what);
  }

  refused(node: SimulatedNode, error: unknown): boolean {
    const needsConsent = error instanceof RestoreNeededError || String(error).includes('accept-metadata-loss');
    if (!needsConsent && !(this.#mayLoseMetadata && String(error).includes(foreignSnapshotText))) return false;
    this.#world.coverage.count('a node refuses to give up newer metadata');
    node.kill();
    if (needsConsent) this.#accept(node, String(error));
    node.start();
    return true;
  }

  #accept(node: SimulatedNode, reason: string): void {
    const isTrueConflict = this.#mayConflict && reason.includes('lacks records that were committed here');
    if (!this.#mayLoseMetadata && !isTrueConflict)
      this.#world.fail(new InvariantViolated('no consent is needed', reason));
    this.#world.trace.note(`${node.id}: the operator accepts a loss of metadata`);
    replaceContents(node, lossConsentPath, new Uint8Array(0));
  }

  async #copyStopped(): Promise<Copies> {
    const cluster = this.#cluster;
    await this.#end('a clean stop');
    const copies = new Map(cluster.nodes.map((node) => [node, { ...node.disk.contents() }]));
    cluster.start();
    await this.#workload.until('the cluster starts again', () => this.#workload.isInSync);
    await this.#workload.work(3 + this.#random.below(10));
    return copies;
  }

  /** Like `cp -r` under load: one node after the other, and a few files at a time. */
  async #copyRunning(): Promise<Copies> {
    const copies: Copies = new Map();
    await this.#workload.until('all nodes have the metadata', () => this.#cluster.isWhole);
    await this.#workload.pass(1_500);
    for (const node of this.#shuffled(this.#cluster.nodes)) {
      const files: Files = {};
      const directories = this.#shuffled(['', ...node.disk.names]);
      for (const directory of directories) {
        const isIn = (path: string) => (directory === '' ? !path.includes('/') : path.startsWith(`${directory}/`));
        for (const [path, bytes] of Object.entries(node.disk.contents())) if (isIn(path)) files[path] = bytes;
        if (this.#random.oneIn(6)) await this.#workload.pass(this.#random.below(600), true);
      }
      copies.set(node, files);
    }
    return copies;
  }

  async #end(ending: (typeof endings)[number]): Promise<void> {
    const { nodes, brokers } = this.#cluster;
    this.#world.trace.note(`ENDING: ${ending}`);
    if (ending === 'a clean stop') {
      for (const group of [brokers, nodes]) {
        for (const node of group) node.stop();
        await this.#workload.until('the nodes stop', () => group.every(({ isUp }) => !isUp));
      }
    }
    for (const node of nodes) for (const model of this.#models) model.noteHighWatermark(node);
    for (const client of this.#workload.clients) client.disconnect();
    for (const node of nodes) {
      node.kill();
      if (ending !== 'a power failure') continue;
      node.disk.writeBack();
      node.powerOff();
    }
  }

  #act(name: ActionName, byAge: Record<string, Copies | undefined>, isAlone: boolean): void {
    const random = this.#random;
    const { nodes, voters } = this.#cluster;
    const action: Action = actions[name];
    const targets = this.#shuffled(nodes).slice(0, random.oneIn(3) ? nodes.length : 1 + random.below(nodes.length));
    const isOnAll = targets.length === nodes.length;
    this.#world.coverage.count(`${name} on ${isOnAll ? 'all' : 'some'} nodes`);
    const [seed, partition] = [random.below(1 << 30), pick(random, this.#models).name];
    this.#world.trace.note(`ACTION: ${name} on ${targets.map(({ id }) => id)} (${partition})`);
    for (const node of targets) {
      const files = { ...node.disk.contents() };
      const copies = Object.entries(byAge).map(([age, all]) => [age, all?.get(node)]);
      action.change(files, { random: new SeededRandom(seed), partition, copies: Object.fromEntries(copies) } as Means);
      node.disk.replaceAll(files);
      if (action.endsBoot) node.markedEpoch = -1;
      this.#done.set(node, [...(this.#done.get(node) ?? []), action]);
      this.#world.checkers.tell((checker) => checker.damaged?.(node.id, `${metadataLogDirectory}/quorum-state`));
    }
    const changed = (kind: Action['metadata']) =>
      voters.filter(
        (node) => this.#did(node, (each) => each.metadata === kind) || (kind === 'rolled back' && this.#isBlank(node)),
      );
    const touched = new Set([...changed('cut'), ...changed('rolled back')]);
    // Voters that show no loss may form a majority of their own.
    const isOutvoted = this.#mayOutvote(changed('rolled back'), changed('cut'));
    // Running nodes are copied one after the other, so a later copy can have a snapshot beyond the earlier ones.
    const isUneven = voters.filter((node) => lacksSnapshot(node, nodes)).length > voters.length / 2;
    const isConsistentCopy = isAlone && isOnAll && name.endsWith('is restored') && !isUneven;
    this.#mayLoseMetadata = !isConsistentCopy && (isOutvoted || touched.size === voters.length);
    // The invariants of Raft assume that a voter keeps its files, or knows that it has not.
    if (changed('rolled back').length > 0 || touched.size > voters.length / 2) this.#world.checkers.isOn = false;
  }

  /** A voter that has stopped early can join the restored ones in electing a leader that lacks committed records. */
  #mayOutvote(restored: readonly SimulatedNode[], damaged: readonly SimulatedNode[]): boolean {
    const { voters, nodes } = this.#cluster;
    const unaware = voters.filter(
      (node) => restored.includes(node) || (!damaged.includes(node) && lacksSnapshot(node, nodes)),
    );
    return restored.length > 0 && unaware.length > voters.length / 2;
  }

  #did(node: SimulatedNode, isSuch: (action: Action) => boolean): boolean {
    return this.#done.get(node)?.some(isSuch) === true;
  }

  /** Removing the hidden copy of `quorum-state` and all visible files equals a new disk. */
  #isBlank(node: SimulatedNode): boolean {
    const names = ['quorum-state and its copy are removed', 'all visible files are removed, and the node is formatted'];
    return names.every((name) => this.#did(node, (each) => each === actions[name as ActionName]));
  }

  #formatAgain(): Promise<void> {
    const cluster = this.#cluster;
    return cluster.format(cluster.nodes.filter(({ disk }) => !disk.names.includes(metaPropertiesFileName)));
  }

  #expectBestCopies(): void {
    const { brokers, nodes } = this.#cluster;
    for (const model of this.#models) {
      for (const node of nodes) model.afterFault(node, node.disk.durableContents());
      const { deletedBelow, endOffset } = model;
      model.keepStored(brokers);
      if (model.endOffset < endOffset && hasRecordsBehindGap(model, brokers)) this.#gaps.set(model, model.endOffset);
      if (model.endOffset === model.deletedBelow) this.#emptied.add(model);
      model.forfeit(firstOffsetSetAside(model, brokers));
      // The oldest records, if no broker has them, may leave a gap above the recovery point too.
      const isUnflushed = (node: SimulatedNode) => model.checkpointed(node, 'recoveryPoint') < model.deletedBelow;
      if (model.deletedBelow > deletedBelow && brokers.some(isUnflushed)) {
        this.#startsInDoubt.set(model, deletedBelow);
        model.forfeit(0);
      }
      // A replica leads as it would on Apache Kafka if neither its checkpoints nor the metadata show what it has lost.
      const hidesLosses = (each: Action) =>
        each.hidesLosses === true || (each.metadata === 'rolled back' && this.#mayLoseMetadata);
      for (const node of brokers) if (this.#did(node, hidesLosses)) model.forfeit(model.intactUpTo(node));
    }
  }

  async #start(chosen: readonly SimulatedNode[]): Promise<void> {
    const random = this.#random;
    const nodes = this.#shuffled(chosen);
    const lateIndex = random.oneIn(2) ? nodes.length - 1 : -1;
    for (const [index, node] of nodes.entries()) {
      if (index === lateIndex) await this.#workload.pass(random.below(recoveryTimeoutMs / 2));
      else if (random.oneIn(3)) await this.#workload.pass(random.below(500));
      this.#world.trace.note(`START: ${node.id}`);
      node.start();
    }
  }

  async #recover(): Promise<void> {
    const cluster = this.#cluster;
    const workload = this.#workload;
    await workload.until('all nodes join', () => cluster.nodes.every(({ hasJoined }) => hasJoined));
    if (workload.partitionStates.includes(undefined)) {
      if (!this.#mayLoseMetadata) throw new InvariantViolated('acknowledged changes stay', 'the topics are gone');
      for (const model of this.#models) model.restart();
      await workload.createTopics();
    }
    await workload.untilWritable('partitions become writable');
    if (this.#startsInDoubt.size > 0 || this.#emptied.size > 0) await workload.pass(5_000);
    for (const [model, offset] of this.#startsInDoubt) {
      const ends = cluster.brokers.map(({ data }) => data!.columns.runtime.logEndOffset(data!.rowOf(model.topic, 0)));
      if (Math.min(...ends) >= model.deletedBelow) continue;
      model.deletedBelow = offset;
      this.#emptied.add(model);
    }
    for (const model of this.#emptied) {
      // A batch that has only a filler does not show where the log goes on.
      await workload.until('a tracked record is acknowledged', () => model.endOffset > model.deletedBelow, true);
      model.startAtFirstReadable();
    }
    await workload.readAll();
    await this.#checkInSync();
    const image = cluster.leadersImage!;
    const isRestored = cluster.voters.every((node) => this.#did(node, (each) => each.metadata === 'rolled back'));
    if (!this.#mayLoseMetadata && !isRestored) workload.changes.check(image);
    if (!cluster.nodes.some(({ quorum }) => quorum!.driver.losses.hasLostMetadata)) return;
    this.#world.coverage.count('producer IDs are skipped');
    const nextId = image.committed.producerIds?.nextProducerId ?? 0n;
    if (nextId < producerIdFloor(1e12)) throw new InvariantViolated('producer IDs are not issued again', `${nextId}`);
  }

  #shuffled<T>(items: readonly T[]): T[] {
    const left = [...items];
    return items.map(() => left.splice(this.#random.below(left.length), 1)[0]!);
  }
}
