/**
 * A cluster mirrors a modelled source under faults on both sides, while a simulated operator recovers from failures.
 */
import { zeroUuid } from '#engine/base/brands.ts';
import {
  clientPrefix,
  definitionPrefix,
  type MirrorDefinition,
  mirrorEpochLead,
  mirrorNameKey,
  mirrorStartKey,
  mirrorsIn,
  sourceTopicIdKey,
} from '#engine/base/mirror.ts';
import { configOperation, configResourceType } from '#engine/metadata/config/codes.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { failureRecoveries, type PartitionFailure } from '#engine/protocol/mirror-report.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { MemoryMirrorStore } from '../../support/worlds/memory-mirror-store.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { drawSetup } from '../cluster/setup.ts';
import { withDurability } from '../durability/durable-setup.ts';
import { drawPlan, type Fault, schedulePlan } from '../faults/plan.ts';
import { SlotMoves, withHandoffs } from '../handoffs/slot-moves.ts';
import type { SeedKind } from '../seed-kind.ts';
import { AdminClient, clientNodeId } from '../workload/admin-client.ts';
import { ProcessConnections } from '../workload/process-connections.ts';
import { PartitionMoves } from '../workload/reassignments.ts';
import { ProcessLife } from '../world/process-life.ts';
import type { World } from '../world/world.ts';
import { MirrorModel } from './mirror-model.ts';
import { alterLogs, MirrorPart, mirrorName } from './mirror-part.ts';
import { mirroredTopic, SourceCluster, type SourceTopic, sourceClusterId } from './source-cluster.ts';
import { deleteRetentionMs, SourceHistory } from './source-history.ts';

export const mirrorPaths = [
  'a mirror recovers: diverged',
  'a mirror recovers: overtaken',
  'a mirror recovers: recreated',
  'a mirror recovers: compacted',
  'a failover aborts a transaction',
  'a replica is truncated',
];

const healingMs = 90_000;

const firstDefinition: MirrorDefinition = {
  version: 1,
  state: 'MIRRORING',
  bootstrapServers: 'source:9092',
  sourceClusterId,
  topicsInclude: [mirroredTopic],
  topicsExclude: [],
  groupsInclude: [],
  groupsExclude: [],
  topicPropertiesExclude: [],
  copiesAcls: false,
  schemaRegistryUrl: null,
  throttledRate: null,
  replicationFactor: null,
  refreshIntervalMs: 500,
  isReverse: false,
  level: 2,
};

export class MirrorSimulation {
  readonly cluster: Cluster;
  readonly plan: readonly Fault[];
  readonly #world: World;
  readonly #without: ReadonlySet<number> | undefined;
  readonly #random: SeededRandom;
  readonly #admin: AdminClient;
  readonly #connections: ProcessConnections;
  readonly #source: SourceCluster;
  readonly #isCompacted: boolean;
  readonly #failoverMs: number;
  readonly #parts = new Map<SimulatedNode, MirrorPart>();
  /** The source topic of each attempt to create the destination topic, indexed by the attempt's `flush.ms`. */
  readonly #originals: SourceTopic[] = [];
  #model: MirrorModel | undefined;
  readonly #progress = new MemoryMirrorStore();
  #isFailedOver = false;

  constructor(world: World, options: SeedKind & { readonly without?: ReadonlySet<number> }) {
    const random = world.chance();
    const hasFaults = !random.oneIn(5);
    const drawn = withDurability(drawSetup(random, true), world, options);
    const properties = new Map([...drawn.properties, ['log.cleaner.backoff.ms', '500']]);
    const plain = {
      ...drawn,
      properties,
      writesCheckpoints: true,
      groups: 0,
      moveLeadersEveryMs: hasFaults ? drawn.moveLeadersEveryMs : 0,
    };
    const setup = options.withHandoffs === true ? withHandoffs(plain, random) : plain;
    this.#world = world;
    this.#without = options.without;
    this.#random = random;
    this.plan = hasFaults ? drawPlan(world.chance(), setup) : [];
    this.cluster = new Cluster(setup, world);
    if (setup.handoffs !== undefined) world.handoffs = new SlotMoves(this.cluster, world.chance());
    this.#admin = new AdminClient(this.cluster);
    this.#connections = new ProcessConnections(
      this.cluster,
      new ProcessLife(clientNodeId, 2),
      world.chance(),
      'operator',
    );
    this.#source = new SourceCluster(world.chance(), setup.dataPartitions, !random.oneIn(3));
    this.#isCompacted = random.oneIn(3);
    this.#failoverMs = random.oneIn(3) ? setup.faultsMs * (0.6 + random.below(40) / 100) : Number.POSITIVE_INFINITY;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    const { scheduler, trace } = this.#world;
    await cluster.format();
    cluster.start();
    schedulePlan(cluster, this.plan, this.#without);
    this.#world.handoffs?.start();
    this.#startHistory();
    this.#moveLeaders(new PartitionMoves(cluster, this.#admin, this.#world.chance()));
    this.#operate().catch((error: unknown) => this.#world.fail(error));
    await scheduler.run(cluster.setup.faultsMs, () => this.#observe());
    trace.note('calm from here on');
    this.#world.isCalm = true;
    cluster.heal();
    let evenSinceMs = Number.POSITIVE_INFINITY;
    const isSettled = (): boolean => {
      evenSinceMs = this.#hasConverged() ? Math.min(evenSinceMs, scheduler.nowMs) : Number.POSITIVE_INFINITY;
      return scheduler.nowMs - evenSinceMs > 2000 && !this.#model!.isSwapping;
    };
    await scheduler.run(scheduler.nowMs + healingMs, () => this.#observe(), isSettled);
    if (!isSettled()) {
      const reports = Array.from(this.#parts.values(), ({ report }) => report);
      const ends = this.#source.topic.logs.map(({ endOffset }) => endOffset);
      throw new Error(
        `not mirrored within ${healingMs} ms of calm: ${JSON.stringify([reports, this.#model?.states, ends])}`,
      );
    }
    if (this.#isFailedOver) this.#model!.checkFailedOver();
    else this.#model!.checkComplete();
  }

  #startHistory(): void {
    const source = this.#source;
    const hasTrueClocks = this.plan.every(({ kind }) => kind !== 'clock jump');
    new SourceHistory(this.#world, source, {
      isCompacted: this.#isCompacted,
      mayLose: (partition) =>
        hasTrueClocks && this.#model?.original === source.topic && this.#model.hasCaughtUp(partition),
      // Without topic IDs, a recreated topic can only be detected from offsets that both sides have.
      mayRecreate: () => source.hasIds,
    }).start();
  }

  #observe(): void {
    this.cluster.look();
    for (const node of this.cluster.brokers) {
      if (node.data !== null && this.#parts.get(node)?.life !== node.life)
        this.#parts.set(node, new MirrorPart(this.cluster, node, this.#source, this.#progress));
    }
    const image = this.cluster.leadersImage?.committed;
    const id = image?.topicByName(mirroredTopic)?.id;
    if (id !== undefined && id !== this.#model?.topicId) {
      const attempt = Number(image!.configs(configResourceType.topic, mirroredTopic).get('flush.ms')) - 1e9;
      this.#model = new MirrorModel(this.cluster, id, this.#originals[attempt], this.#isCompacted);
    }
    this.#model?.look();
  }

  #hasConverged(): boolean {
    const model = this.#model;
    if (model === undefined || this.#failoverMs < Number.POSITIVE_INFINITY)
      return this.#isFailedOver && model!.hasConverged(() => true);
    const { topic } = this.#source;
    const mirroring = Array.from(this.#parts.values()).reduce((sum, { report }) => sum + (report?.mirroring ?? 0), 0);
    const isAtEnd = (index: number, start: number, end: number): boolean =>
      end === topic.logs[index].endOffset && start >= topic.logs[index].startOffset;
    return model.original === topic && mirroring === topic.logs.length && model.hasConverged(isAtEnd);
  }

  #moveLeaders(moves: PartitionMoves): void {
    const { moveLeadersEveryMs, dataPartitions } = this.cluster.setup;
    if (moveLeadersEveryMs === 0 || this.#world.isCalm) return;
    moves.act(mirroredTopic, this.#random.below(dataPartitions));
    this.#world.scheduler.after(this.#random.below(6 * moveLeadersEveryMs), () => this.#moveLeaders(moves));
  }

  /** Performs the steps of the commands and the coordinator, retrying until the metadata reflects them. */
  async #operate(): Promise<void> {
    while (!this.#isFailedOver) {
      await this.#connections.sleep(100 + this.#random.below(300));
      const image = this.cluster.leadersImage?.committed;
      if (image === undefined) continue;
      const definition = mirrorsIn(image.configs(configResourceType.broker, '')).get(mirrorName);
      if (definition === undefined) await this.#store(firstDefinition);
      else if (image.topicByName(mirroredTopic) === undefined) await this.#createTopic();
      else if (definition.state === 'STOPPED') await this.#stopLogs();
      else if (this.#world.scheduler.nowMs < this.#failoverMs) await this.#recover(definition);
      else await this.#store({ ...definition, version: definition.version + 1, state: 'STOPPED' });
    }
  }

  #ask(key: number, version: number, request: object): Promise<unknown> {
    const controller = this.cluster.leader?.id ?? 1;
    return new Promise((resolve) => this.#admin.ask(controller, key, version, request, resolve));
  }

  #store(definition: MirrorDefinition): Promise<unknown> {
    const values = { [definitionPrefix + mirrorName]: JSON.stringify(definition), [clientPrefix + mirrorName]: '{}' };
    const configs = Object.entries(values).map(([name, value]) => ({
      name,
      value,
      configOperation: configOperation.set,
    }));
    return this.#ask(apiKey.IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: configResourceType.broker, resourceName: '', configs }],
    });
  }

  #createTopic(): Promise<unknown> {
    const { topic } = this.#source;
    const values = {
      [mirrorNameKey]: mirrorName,
      ...(topic.id !== zeroUuid && { [sourceTopicIdKey]: topic.id }),
      ...(this.#isCompacted && { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': 0.1 }),
      'delete.retention.ms': deleteRetentionMs,
      [mirrorStartKey]: this.#connections.clock.wallMs(),
      'retention.ms': -1,
      ...(this.cluster.setup.hasDefaultMinIsr !== true && { 'min.insync.replicas': 2 }),
      'internal.segment.bytes': this.cluster.setup.dataSegmentBytes,
      'flush.ms': 1e9 + this.#originals.push(topic) - 1,
    };
    const configs = Object.entries(values).map(([name, value]) => ({ name, value: String(value) }));
    const leaderEpoch = Math.max(...topic.logs.map((log) => log.leaderEpoch)) + mirrorEpochLead;
    const restoredTopic = { topicId: randomUuid(this.#random), leaderEpoch, nextProducerId: 1000n };
    const shape = { name: mirroredTopic, numPartitions: topic.logs.length, replicationFactor: 3 };
    return this.#ask(apiKey.CreateTopics, 7, { topics: [{ ...shape, configs, restoredTopic }], timeoutMs: 2000 });
  }

  async #recover(definition: MirrorDefinition): Promise<void> {
    const model = this.#model;
    const current = [...this.#parts].filter(([, { topicId }]) => topicId === model?.topicId);
    const [first] = current.flatMap(
      ([node, { report }]) => report?.failures.map((failure) => ({ node, failure })) ?? [],
    );
    if (model === undefined || first === undefined) return;
    await this.#recoverFrom(model, first.node, first.failure);
    await this.#store({ ...definition, version: definition.version + 1 });
  }

  async #recoverFrom(model: MirrorModel, node: SimulatedNode, failure: PartitionFailure): Promise<void> {
    const { partition, reason, endOffset: afterOffset, recoveryOffset: offset } = failure;
    const { topicId } = model;
    const action = failureRecoveries[reason];
    this.#world.coverage.count(`a mirror recovers: ${reason}`);
    this.#world.trace.note(`operator: ${JSON.stringify(failure)}`);
    if (action === 'none') throw new Error(`node ${node.id} reports ${JSON.stringify(failure)}`);
    if (reason === 'recreated' && model.original === this.#source.topic)
      throw new Error(`the source was not created anew: ${failure.message}`);
    if (action === 'recopy')
      await this.#ask(apiKey.DeleteTopics, 6, { topics: [{ name: null, topicId }], timeoutMs: 2000 });
    else {
      model.recovers(node, failure);
      const partitions = [{ topicId, partition, afterOffset, offset, batches: emptyBytes }];
      await alterLogs(this.#connections, node.id, { action: mirrorAction[action], partitions });
    }
  }

  /** Stops each partition once, as the command does. */
  async #stopLogs(): Promise<void> {
    const model = this.#model!;
    for (let partition = 0; partition < model.original.logs.length; ) {
      const leader = model.states[partition]?.leader ?? -1;
      const partitions = [{ topicId: model.topicId, partition, afterOffset: -1, offset: -1, batches: emptyBytes }];
      const [log] =
        (leader < 0 ? null : await alterLogs(this.#connections, leader, { action: mirrorAction.stop, partitions })) ??
        [];
      this.#world.coverage.count('a failover aborts a transaction', log?.aborted.length ?? 0);
      this.#world.trace.note(
        `operator: stop of ${partition} on ${leader}: error ${log?.errorCode}, at ${log?.endOffset}`,
      );
      if (log?.errorCode === 0) partition += 1;
      else await this.#connections.sleep(100);
    }
    this.#isFailedOver = true;
  }
}
