/**
 * Disks lose pages and files while nodes run, after a clean stop, and after all nodes have crashed. One node's disk is
 * spared throughout a run, so a good copy exists unless a power failure takes cached writes. See ./committed-records.ts for the
 * invariant.
 */
import { flushCheckpointFileName } from '#engine/quorum/flush-checkpoint.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { pick, pickWeighted, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { parentOf } from '../../support/worlds/simulated-files.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { withDurability } from '../durability/durable-setup.ts';
import type { SeedKind } from '../seed-kind.ts';
import { dataTopic } from '../workload/records.ts';
import type { World } from '../world/world.ts';
import { CommittedRecords } from './committed-records.ts';
import { DamagedFiles, damagedFilePaths } from './damaged-files.ts';
import { LossOperator } from './loss-operator.ts';
import { compactedTopic, drawLossSetup, recoveryTimeoutMs } from './loss-setup.ts';
import { LossWorkload } from './loss-workload.ts';
import { isOfPartition, scanSegments } from './stored-records.ts';

const endings = { 'no stop': 2, 'a clean stop': 2, 'kill -9': 3, 'a power failure': 3 };
type Ending = keyof typeof endings;

export const lossPaths = [
  ...Object.keys(endings).flatMap((ending) => [1, 2].map((count) => `${ending}, ${count} damaged`)),
  'kill -9, 0 damaged',
  'a power failure, 0 damaged',
  'a node is behind',
  'two nodes are writable after a power failure',
  ...damagedFilePaths,
];

/** For each node and partition, the offset up to which the node can tell that it had committed records. */
type Proofs = Map<SimulatedNode, readonly number[]>;

export class LossSimulation {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #models = [dataTopic, compactedTopic].map((topic) => new CommittedRecords(topic, 0));
  readonly #workload: LossWorkload;
  readonly #damaged: DamagedFiles;
  readonly #operator: LossOperator;
  readonly #spared: SimulatedNode;

  constructor(world: World, kind: SeedKind) {
    this.#world = world;
    this.#random = world.chance();
    this.#cluster = new Cluster(withDurability(drawLossSetup(world.chance()), world, kind), world);
    this.#workload = new LossWorkload(this.#cluster, this.#models);
    this.#damaged = new DamagedFiles(world);
    this.#operator = new LossOperator(this.#cluster, this.#workload, this.#damaged);
    this.#spared = pick(this.#random, this.#cluster.nodes);
    world.losses = this.#operator;
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const workload = this.#workload;
    await cluster.format();
    this.#operator.backUp();
    for (const node of cluster.nodes) {
      node.disk.onDestructive = ({ kind, path }) =>
        this.#models.find(({ name }) => isOfPartition(path, name))?.audit(node, `${kind} ${path}`);
    }
    cluster.start();
    await workload.createTopics();
    await workload.work(15 + this.#random.below(25));
    for (let left = this.#random.oneIn(3) ? 2 : 1; left > 0; left--) {
      await this.#episode(left === 1);
      await this.#recover();
    }
    await workload.until('all controllers catch up', () => cluster.isWhole);
    const images = cluster.nodes.map(({ quorum }) => quorum!.image);
    for (const image of images) workload.changes.check(image);
    this.#world.checkers.tell((checker) => checker.finished?.(images));
  }

  async #episode(isLast: boolean): Promise<void> {
    const random = this.#random;
    const workload = this.#workload;
    const { nodes } = this.#cluster;
    const ending = pickWeighted(random, endings);
    const isStopping = ending !== 'no stop';
    const others = this.#shuffled(nodes.filter((node) => node !== this.#spared));
    const victims = others.slice(0, isStopping && random.oneIn(4) ? 0 : 1 + random.below(2));
    const behind = isStopping && random.oneIn(4) ? pick(random, others) : undefined;
    let absent = isStopping && random.oneIn(3) ? pick(random, nodes) : undefined;
    const summary = `${ending}, ${victims.length} damaged`;
    this.#world.coverage.count(summary);
    this.#world.trace.note(
      `EPISODE: ${summary}; spared ${this.#spared.id}, behind ${behind?.id}, absent ${absent?.id}`,
    );
    if (random.oneIn(4)) workload.clients[0]!.deleteOldest();
    if (behind !== undefined) await this.#leaveBehind(behind);
    await workload.work(3 + random.below(10));
    if (random.oneIn(2)) await workload.pass(random.below(2_000));
    workload.isReading = random.oneIn(2);
    await this.#end(ending);
    let absentMs = absent === undefined ? 0 : random.below(2 * recoveryTimeoutMs);
    // The others may have begun to wait while they started, one after the other.
    const proofs = this.#damage(victims, absentMs > (2 * recoveryTimeoutMs) / 3, !isStopping && !isLast);
    if (!isStopping) return;
    const lagging = this.#laggingBehindUnprovenLoss(victims, absent !== undefined);
    if (lagging !== undefined) {
      this.#world.trace.note(`${lagging.id} returns last, because committed metadata has vanished without evidence`);
      [absent, absentMs] = [lagging, 3 * recoveryTimeoutMs];
      for (const node of nodes) proofs.set(node, [0, 0]);
    }
    const present = this.#shuffled(nodes.filter((node) => node !== absent));
    const isSelfSufficient = this.#forfeit(present, proofs) && (behind ?? lagging) === undefined;
    this.#forfeitStrays(present, proofs);
    for (const node of present) {
      node.start();
      if (random.oneIn(2)) await workload.pass(random.below(recoveryTimeoutMs / 6), true);
    }
    if (absent === undefined) return;
    if (isSelfSufficient) await this.#untilWritableWithout(absent, ending);
    else await workload.pass(absentMs, true);
    absent.start();
  }

  /**
   * A voter that has lost committed batches above its flush checkpoint has the same files as one that never flushed them,
   * so it must vote. Without that checkpoint it waits, but not for an absent voter. Returns the other voter that lacks
   * such batches, with which it would form a majority that no protocol can tell from a healthy one.
   */
  #laggingBehindUnprovenLoss(victims: readonly SimulatedNode[], isAnyAbsent: boolean): SimulatedNode | undefined {
    const { committed } = this.#world.checkers;
    const hadAll = ({ observed }: SimulatedNode): boolean => committed.areAllIn(observed!.shadow);
    const hasUnprovenLoss = (node: SimulatedNode): boolean => {
      const files = node.disk.contents();
      const own = Object.entries(files).filter(([path]) => parentOf(path) === metadataLogDirectory);
      const { records, firstCorruptOffset } = scanSegments(Object.fromEntries(own));
      const end = Math.min(firstCorruptOffset, Math.max(-1, ...records.values()) + 1);
      if (end >= committed.end || !hadAll(node) || !this.#damaged.hasMetadata(node)) return false;
      const checkpoint = Buffer.from(files[flushCheckpointFileName] ?? []).toString('latin1', 0, 20);
      return (
        (isAnyAbsent && this.#damaged.has(node, flushCheckpointFileName)) || Number.parseInt(checkpoint, 10) <= end
      );
    };
    return victims.some(hasUnprovenLoss) ? this.#cluster.nodes.find((node) => !hadAll(node)) : undefined;
  }

  /**
   * A damaged replica whose metadata still shows two replicas in sync moves its log to a stray log. The leader does not
   * use the end of a stray log, so readers get only what the other nodes have, and the present ones know of.
   */
  #forfeitStrays(present: readonly SimulatedNode[], proofs: Proofs): void {
    const ends = this.#models.map((model, at) => {
      const reach = (node: SimulatedNode) => Math.max(model.intactUpTo(node), proofs.get(node)![at]!);
      const intact = new Map(this.#cluster.nodes.map((node) => [node.id, model.intactUpTo(node)]));
      return {
        model,
        intact,
        endOffset: model.endOffset,
        reaches: new Map(present.map((node) => [node.id, reach(node)])),
      };
    });
    this.#world.onLogged = (nodeId, message, fields) => {
      const found = ends.find(({ model }) => 'partition' in fields && fields.partition === model.name);
      if (found === undefined || !message.startsWith('a damaged replica is being re-replicated')) return;
      found.reaches.delete(nodeId);
      found.intact.delete(nodeId);
      const inReach = this.#cluster.nodes.every(({ isUp }) => isUp) ? found.intact : found.reaches;
      const end = Math.min(Math.max(0, ...inReach.values()), Math.max(0, ...found.intact.values()));
      if (end >= found.endOffset) return;
      this.#world.trace.note(`${found.model.name} may lose its records from ${end} on`);
      found.model.forfeit(end);
    };
  }

  async #recover(): Promise<void> {
    const { nodes } = this.#cluster;
    await this.#workload.untilWritable('partitions become writable');
    this.#world.onLogged = undefined;
    await this.#operator.scrub(this.#shuffled(nodes));
    const flaws = nodes.flatMap((node) => this.#models.flatMap((model) => model.flawOf(node) ?? []));
    if (flaws.length > 0) throw new InvariantViolated('all replicas are whole after a scrub', flaws.join('; '));
    await this.#workload.readAll();
    this.#audit();
  }

  /** Stops a node early, so that it lacks records and metadata that the other two commit. */
  async #leaveBehind(node: SimulatedNode): Promise<void> {
    this.#world.coverage.count('a node is behind');
    node.stop();
    await this.#workload.until('a node stops', () => !node.isUp);
    // Damage from an earlier episode may be found only now, and take a second replica out of the ISR for a while.
    if (this.#damaged.isEmpty) await this.#workload.untilWritable('two nodes stay writable');
    else await this.#workload.pass(2_000, true);
  }

  async #end(ending: Ending): Promise<void> {
    const { nodes } = this.#cluster;
    if (ending === 'a clean stop') {
      for (const node of nodes) node.stop();
      await this.#workload.until('all nodes stop', () => nodes.every(({ isUp }) => !isUp));
    }
    this.#audit();
    if (ending === 'no stop') return;
    for (const node of nodes) for (const model of this.#models) model.noteHighWatermark(node);
    for (const client of this.#workload.clients) client.disconnect();
    for (const node of nodes) {
      if (ending !== 'a power failure') node.kill();
      else {
        if (this.#random.oneIn(3)) node.disk.writeBack();
        node.powerOff();
        for (const model of this.#models) model.lostPower(node);
      }
    }
  }

  /** `isFoundLater`: the victims keep running, and read their metadata logs only after the next episode. */
  #damage(victims: readonly SimulatedNode[], mayTimeOut: boolean, isFoundLater: boolean): Proofs {
    const random = this.#random;
    const { nodes } = this.#cluster;
    const proofs = new Map(
      nodes.map((node) => [node, this.#models.map((model) => model.provenUpTo(node, mayTimeOut))]),
    );
    const logs = [...this.#models.map(({ name }) => name), metadataLogDirectory];
    const directories = [...logs, ...logs, ''];
    // Two victims are mostly hit in the same log.
    const common = pick(random, directories);
    // By then, the spared node may have stopped before the others.
    const hasAllMetadata = !isFoundLater && this.#world.checkers.committed.areAllIn(this.#spared.observed!.shadow);
    for (const node of victims) {
      for (const directory of [common, ...(random.oneIn(2) ? [pick(random, directories)] : [])]) {
        // The latest metadata may be on the two victims only.
        const isLastCopy = !hasAllMetadata && nodes.some((other) => other !== node && this.#damaged.hasMetadata(other));
        if (directory !== metadataLogDirectory || !isLastCopy) this.#damaged.damage(node, directory);
      }
      if (this.#damaged.has(node, 'offset-checkpoint')) proofs.set(node, [0, 0]);
    }
    for (const node of nodes) {
      const durable = node.disk.durableContents();
      for (const model of this.#models) model.afterFault(node, durable);
    }
    return proofs;
  }

  /**
   * Readers must get the longest intact log of the nodes that return in time, and whatever those nodes know to be
   * missing if the absent node has it. Returns whether they have a quorum and all such records by themselves.
   */
  #forfeit(present: readonly SimulatedNode[], proofs: Proofs): boolean {
    const { nodes } = this.#cluster;
    const damaged = this.#damaged;
    let isSelfSufficient = !present.some((node) => damaged.hasMetadata(node));
    for (const [at, model] of this.#models.entries()) {
      const longest = (among: readonly SimulatedNode[]) => Math.max(...among.map((node) => model.recoveredUpTo(node)));
      const [inReach, anywhere] = [longest(present), longest(nodes)];
      const known = Math.max(...present.map((node) => proofs.get(node)![at]!));
      if (nodes.some((node) => damaged.has(node, model.name))) {
        isSelfSufficient &&= inReach === model.endOffset && present.some((node) => !damaged.has(node, model.name));
        if (anywhere < model.endOffset) this.#operator.mayAcceptLoss.add(model.topic);
      }
      const end = Math.min(anywhere, Math.max(inReach, known));
      // The records of a durable topic that no segment has are in the journals.
      if (end === model.endOffset || (damaged.isEmpty && this.#cluster.setup.isDurable === true)) continue;
      this.#world.trace.note(`${model.name} may lose its records from ${end} to ${model.endOffset}`);
      if (damaged.isEmpty) this.#world.coverage.count('a power failure takes committed records');
      model.forfeit(end);
      // Offsets without a tracked record can lie between the deletion and `end`, and prove nothing about the log's start.
      if (model.endOffset === model.deletedBelow)
        model.undoDeletion(Math.max(...present.map((node) => model.checkpointed(node, 'logStartOffset'))));
    }
    return isSelfSufficient;
  }

  async #untilWritableWithout(absent: SimulatedNode, ending: Ending): Promise<void> {
    const workload = this.#workload;
    const { scheduler, coverage } = this.#world;
    const isWritable = workload.isWritableFromNow();
    const endMs = scheduler.nowMs + 2 * recoveryTimeoutMs;
    // If damage has disqualified the other eligible leader replica, the partition waits for this one (KIP-966).
    const isExcused = (): boolean =>
      !this.#damaged.isEmpty &&
      scheduler.nowMs > endMs &&
      workload.partitionStates.some((state) => state?.leader === -1 && state.elr.includes(absent.id));
    const isRestWritable = workload.isWritableFromNow(
      (name) => scheduler.nowMs > endMs && this.#lacksIntactMajority(name, absent, ending),
    );
    await workload.until('two nodes become writable', () => isRestWritable() || isExcused(), true);
    const wait = isRestWritable() ? 'wait for a second intact replica' : 'wait for an eligible leader';
    coverage.count(`two nodes ${isWritable() ? 'are writable' : wait} after ${ending}`);
  }

  /**
   * A durable record may have been flushed only by the absent replica and by one that has since lost flushed records. An
   * elected replica whose machine has crashed must then wait, and name the absent broker. A restored meta.properties
   * looks like such a crash.
   */
  #lacksIntactMajority(name: string, absent: SimulatedNode, ending: Ending): boolean {
    const damaged = this.#damaged;
    const replicas = this.#cluster.nodes.flatMap((node) =>
      (node.data?.threads.shards ?? []).flatMap(({ replicas: { table, uncleanRecovery } }) =>
        [...table.live()]
          .filter((replica) => replica.name === name && replica.isOnline)
          .map((replica) => ({ node, replica, recovery: uncleanRecovery! })),
      ),
    );
    const isWaiting = replicas.some(
      ({ node, replica, recovery }) =>
        (ending === 'a power failure' || damaged.has(node, metaPropertiesFileName)) &&
        recovery.comparisonOf(replica)?.absent.join() === String(absent.id),
    );
    const isOneDamaged = replicas.some(
      ({ node, replica, recovery }) => damaged.hasAny(node) && recovery.hasLostFlushedRecords(replica),
    );
    return this.#cluster.setup.isDurable === true && isWaiting && isOneDamaged;
  }

  #audit(): void {
    for (const node of this.#cluster.nodes) for (const model of this.#models) model.audit(node, 'an overwrite');
  }

  #shuffled<T>(items: readonly T[]): T[] {
    const left = [...items];
    return items.map(() => left.splice(this.#random.below(left.length), 1)[0]!);
  }
}
