import type { LeaderEpoch, NodeId, Offset, TopicId, Uuid } from '../../base/brands.ts';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import type { ImageState } from './image-state.ts';
import type { PartitionBlock } from './partition-block.ts';
import { noLeader, type PartitionShape, type PartitionState } from './partition-state.ts';
import {
  type BrokerState,
  type ControllerState,
  type NodeProperty,
  type ProducerIdsState,
  type ResourceConfigs,
  resourceKey,
  type TopicState,
} from './states.ts';

/** The last written state, on which the controller bases its decisions. */
export class WrittenView {
  readonly #state: ImageState;

  constructor(state: ImageState) {
    this.#state = state;
  }

  topicByName(name: string): TopicState | undefined {
    const id = this.#state.topicIds.get(name);
    return id === undefined ? undefined : this.#state.topics.get(id);
  }

  topicById(id: TopicId): TopicState | undefined {
    return this.#state.topics.get(id);
  }

  topics(): IterableIterator<[TopicId, TopicState]> {
    return this.#state.topics.entries();
  }

  /** Existing names that differ from the key's only in '.' and '_'. */
  collidingNames(key: string): readonly string[] {
    return this.#state.collisions.get(key) ?? [];
  }

  partitionCount(topicId: TopicId): number {
    return this.#state.partitions.count(topicId);
  }

  partition(topicId: TopicId, index: number): PartitionState | undefined {
    return this.#state.partitions.get(topicId, index);
  }

  /** Returns -1 for no leader. This is cheaper than reading the whole partition. */
  partitionLeader(topicId: TopicId, index: number): NodeId {
    return this.#state.partitions.leader(topicId, index);
  }

  /** The few shapes that the topic's partitions have. Null: each partition must be inspected. */
  partitionShapes(topicId: TopicId): readonly PartitionShape[] | null {
    return this.#state.partitions.shapes(topicId);
  }

  /** False: the broker leads no partition of the topic. */
  mayLeadAny(topicId: TopicId, id: NodeId): boolean {
    return this.#state.partitions.mayLeadAny(topicId, id);
  }

  /** False: every partition of the topic has a leader. */
  mayLackLeaders(topicId: TopicId): boolean {
    return this.#state.partitions.mayLeadAny(topicId, noLeader);
  }

  /** False if every preferred replica of the topic already leads, or is out of sync. */
  mayBeImbalanced(topicId: TopicId): boolean {
    return this.#state.partitions.mayBeImbalanced(topicId);
  }

  configs(type: number, name: string): ReadonlyMap<string, string> {
    return this.#state.configs.get(resourceKey(type, name))?.values ?? noValues;
  }

  allConfigs(): IterableIterator<[string, ResourceConfigs]> {
    return this.#state.configs.entries();
  }

  broker(id: NodeId): BrokerState | undefined {
    return this.#state.brokers.get(id);
  }

  brokers(): IterableIterator<[NodeId, BrokerState]> {
    return this.#state.brokers.entries();
  }

  controller(id: NodeId): ControllerState | undefined {
    return this.#state.controllers.get(id);
  }

  controllers(): IterableIterator<[NodeId, ControllerState]> {
    return this.#state.controllers.entries();
  }

  /** 0 where the feature is off. */
  featureLevel(name: string): number {
    return this.#state.features.get(name) ?? 0;
  }

  features(): IterableIterator<[string, number]> {
    return this.#state.features.entries();
  }

  producerIds(): ProducerIdsState | undefined {
    return this.#state.producerIds.get('next');
  }

  /** The record under a key (`retainedKey`). */
  retained(key: string): MetadataRecord | undefined {
    return this.#state.retained.get(key);
  }

  allRetained(): IterableIterator<[string, MetadataRecord]> {
    return this.#state.retained.entries();
  }

  /** The ACL with this content (`contentOf`). */
  aclId(content: string): Uuid | undefined {
    return this.#state.aclIds.get(content);
  }
}

/** The image as clients see it: the last committed state. */
export class CommittedView {
  readonly #state: ImageState;
  /** Offset of the last record that is contained, -1 for none. */
  offset: Offset = -1;
  epoch: LeaderEpoch = -1;
  timestampMs = -1;

  constructor(state: ImageState) {
    this.#state = state;
  }

  get topics(): ReadonlyMap<TopicId, TopicState> {
    return this.#state.topics.committed;
  }

  topicByName(name: string): TopicState | undefined {
    const id = this.#state.topicIds.committed.get(name);
    return id === undefined ? undefined : this.#state.topics.committed.get(id);
  }

  partitions(topicId: TopicId): PartitionBlock | undefined {
    return this.#state.partitions.committed(topicId);
  }

  configs(type: number, name: string): ReadonlyMap<string, string> {
    return this.#state.configs.committed.get(resourceKey(type, name))?.values ?? noValues;
  }

  get allConfigs(): ReadonlyMap<string, ResourceConfigs> {
    return this.#state.configs.committed;
  }

  get brokers(): ReadonlyMap<NodeId, BrokerState> {
    return this.#state.brokers.committed;
  }

  get controllers(): ReadonlyMap<NodeId, ControllerState> {
    return this.#state.controllers.committed;
  }

  /** The properties that the controllers have registered. */
  controllerProperties(): (NodeProperty & { readonly id: NodeId })[] {
    return [...this.controllers.values()].flatMap(({ id, properties = [] }) =>
      properties.map((each) => ({ id, ...each })),
    );
  }

  get features(): ReadonlyMap<string, number> {
    return this.#state.features.committed;
  }

  get producerIds(): ProducerIdsState | undefined {
    return this.#state.producerIds.committed.get('next');
  }

  /** By `retainedKey`. */
  get retained(): ReadonlyMap<string, MetadataRecord> {
    return this.#state.retained.committed;
  }
}

const noValues: ReadonlyMap<string, string> = new Map();
