import { Fifo } from '../base/fifo.ts';
import type { Slices } from '../base/slices.ts';
import type { ProducerIds } from '../broker/producer-ids.ts';
import type { Connections } from '../connections/connections.ts';
import type { ShardDelta } from '../metadata/delta.ts';
import type { ShardReplicas } from '../replica/manager/shard-replicas.ts';
import type { Partition } from '../replica/partition/partition.ts';
import type { CredentialTable } from '../security/sasl/credential-table.ts';
import type { ShardTopics } from './groups/shard-topics.ts';
import type { ShardReplication } from './partitions/shard-replication.ts';
import type { ResourceConfigTable } from './resource-configs.ts';
import type { ShardAccess } from './shard-access.ts';
import type { ShardConfig } from './shard-config.ts';
import type { ShardHandlers } from './shard-part.ts';

/** The parts of a shard that follow the committed image. */
export interface DeltaTargets {
  readonly config: ShardConfig;
  readonly replicas: ShardReplicas;
  readonly replication: ShardReplication;
  readonly groupTopics: ShardTopics;
  readonly resourceConfigs: ResourceConfigTable;
  readonly credentials: CredentialTable;
  readonly access: ShardAccess;
  readonly connections: Pick<Connections, 'quotasChanged'>;
  readonly producerIds: ProducerIds | undefined;
  readonly handlers: ShardHandlers;
  /** Called when the delta starts to be applied, to take over its cluster view. */
  begin(delta: ShardDelta): void;
}

interface WaitingDelta {
  readonly delta: ShardDelta;
  readonly applied: () => void;
}

/**
 * Applies metadata deltas in order. A delta may cover very many partitions, so it is applied in slices. A partition
 * used before the delta reaches it behaves as if the delta had arrived later.
 */
export class ShardDeltas {
  private readonly parts: DeltaTargets;
  private readonly slices: Slices;
  private readonly waiting = new Fifo<WaitingDelta>();
  private isApplying = false;

  constructor(parts: DeltaTargets, slices: Slices) {
    this.parts = parts;
    this.slices = slices;
  }

  /** `applied` is called when everything in the delta is in force, which may be at once. */
  apply(delta: ShardDelta, applied: () => void): void {
    this.waiting.push({ delta, applied });
    if (this.isApplying) return;
    this.isApplying = true;
    this.slices.run(this.applyAll(), () => {
      this.isApplying = false;
    });
  }

  private *applyAll(): Generator<void> {
    for (let next = this.waiting.shift(); next !== undefined; next = this.waiting.shift()) {
      yield* applyDelta(this.parts, next.delta);
      next.applied();
      yield;
    }
  }
}

/** ACLs and configs come first, so that they are in effect when partitions become leaders or followers. */
function* applyDelta(parts: DeltaTargets, delta: ShardDelta): Generator<void> {
  const { config, resourceConfigs, replicas } = parts;
  parts.begin(delta);
  parts.access.apply(delta);
  resourceConfigs.apply(delta.resourceConfigs, delta.full);
  parts.credentials.apply(delta.credentials, delta.full);
  for (const topicRow of delta.topicConfigs) config.forgetTopic(topicRow);
  // The controller skips the producer IDs in copied records, but a block allocated earlier may still include some.
  if (delta.topicConfigs.some((row) => config.isRestoredOrMirrored(row))) parts.producerIds?.discard();
  if (delta.brokerConfigs !== null) {
    config.setDynamic(delta.brokerConfigs);
    configChanged(parts);
    for (const partition of replicas.table.live()) {
      reconfigure(parts, partition);
      yield;
    }
  }
  const changed = new Set(delta.topicConfigs);
  if (changed.size > 0) {
    configChanged(parts);
    for (const partition of replicas.table.live()) {
      if (changed.has(partition.identity.topicRow)) reconfigure(parts, partition);
      yield;
    }
  }
  // A check that ran between the slices may have cached a result from a log's old config.
  if (delta.brokerConfigs !== null || changed.size > 0) configChanged(parts);
  yield* applyRows(parts, delta);
  if (delta.quotas !== null) parts.connections.quotasChanged();
  for (const applied of parts.handlers.applied) applied(delta);
}

function reconfigure({ replication }: DeltaTargets, partition: Partition): void {
  partition.reconfigure();
  replication.fetchers?.configChanged(partition);
}

function configChanged({ handlers }: DeltaTargets): void {
  for (const changed of handlers.configChanged) changed();
}

function* applyRows({ replicas, groupTopics, handlers }: DeltaTargets, delta: ShardDelta) {
  groupTopics.changed(delta.imageOffset, delta.hasNewTopics);
  for (const removed of delta.remove) {
    for (const drop of handlers.drop) drop(removed.row);
    replicas.remove(removed);
    yield;
  }
  for (const row of delta.lead) {
    replicas.update(row);
    // A state machine of an earlier leader epoch must not write in this one, so it is unloaded before the next event.
    for (const lead of handlers.lead) lead(row);
    yield;
  }
  for (const row of delta.altered) {
    replicas.update(row);
    yield;
  }
  for (const row of delta.follow) {
    for (const drop of handlers.drop) drop(row);
    replicas.update(row);
    yield;
  }
  for (const leadersChanged of handlers.leadersChanged) leadersChanged();
  if (delta.removedTopics.length === 0) return;
  for (const topicsDeleted of handlers.topicsDeleted) topicsDeleted(delta.removedTopics);
}
