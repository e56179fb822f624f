import type { CompressionCodec } from '../../../base/codec.ts';
import { coordinatorTopics, warnTopicCreationFailed } from '../../../broker/coordinator-topics.ts';
import type { ClusterView } from '../../../metadata/delta.ts';
import type { Metrics } from '../../../metrics/metrics.ts';
import { type StateResult, type StateStep, shareStateTopic } from '../../../protocol/share-state.ts';
import { type Prune, ShareStateMachine } from '../../../share/coordinator/machine.ts';
import { decodeStateRecord, encodeStateRecord, type StateRecord } from '../../../share/coordinator/records.ts';
import type { BrokerCalls, OpenBrokerCalls } from '../../broker-calls.ts';
import type { Forwarder } from '../../controller/forwarder.ts';
import { createInternalTopic } from '../../controller/topic-creation.ts';
import type { ShardRequests } from '../../partitions/cross-shard-requests.ts';
import type { ShardEnvironment, ShardStart } from '../../shard-start.ts';
import { TopicMachines, type TopicMachinesOptions } from '../../topic-machines/topic-machines.ts';
import { LocalCoordinators } from './local-coordinators.ts';
import { askBroker } from './remote-coordinators.ts';
import { StateClient } from './state-client.ts';

export interface ShardShareStateOptions {
  readonly machines: TopicMachinesOptions;
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly metrics: Metrics;
  readonly openBrokerCalls: OpenBrokerCalls;
  requests(): ShardRequests;
  forwarder(): Forwarder;
  cluster(): ClusterView;
}

/** The minimum interval between attempts to create the state topic. */
const creationPauseMs = 1000;

/** The share coordinators of a shard's partitions of `__share_group_state`, and its client of all coordinators. */
export class ShardShareState {
  readonly machines: TopicMachines<readonly StateStep[], readonly StateResult[], StateRecord, Prune, ShareStateMachine>;
  readonly client: StateClient;
  private readonly options: ShardShareStateOptions;
  /** Dedicated connections, so that share state writes do not delay transactions. Undefined on a single node. */
  private readonly calls: BrokerCalls | undefined;
  /** Monotonic; Infinity while the topic is being created. */
  private createsFromMs = 0;

  constructor(options: ShardShareStateOptions) {
    this.options = options;
    const { machines, start, environment, openBrokerCalls, requests } = options;
    const { clock, defer } = environment;
    const { nodeId } = start;
    const calls = openBrokerCalls('txn');
    this.calls = calls;
    this.machines = this.createMachines();
    const local = new LocalCoordinators({
      nodeId,
      metadata: machines.replicas.metadata,
      ask: (owner, request, onResponse) => requests().ask(owner, request, onResponse),
    });
    this.client = new StateClient({
      nodeId,
      clock,
      defer,
      coordinatorOf: (key) => local.coordinatorOf(key),
      exists: ({ topicId, partition }) => partition >= 0 && partition < this.partitionCount(topicId),
      createTopic: () => this.createTopic(),
      askHere: (steps, done) => local.serve(steps, done),
      askBroker: (node, steps, done) => (calls ? askBroker(calls, node, steps, done) : local.serve(steps, done)),
    });
  }

  close(): void {
    this.client.close();
    this.machines.close();
    this.calls?.close();
  }

  private createMachines(): ShardShareState['machines'] {
    const { machines, metrics } = this.options;
    const { config, logger } = machines;
    const createMachine = (): ShareStateMachine =>
      new ShareStateMachine({
        logger,
        config: {
          updatesPerSnapshot: config.number('share.coordinator.snapshot.update.records.per.snapshot'),
          writeTimeoutMs: config.number('share.coordinator.write.timeout.ms'),
          pruneIntervalMs: config.number('share.coordinator.state.topic.prune.interval.ms'),
          coldIntervalMs: config.number('share.coordinator.cold.partition.snapshot.interval.ms'),
        },
        partitionCount: (topicId) => this.partitionCount(topicId),
        written: (records) => metrics.add('shareStateWrites', records),
      });
    return new TopicMachines(
      {
        topic: shareStateTopic,
        subject: 'share partitions',
        createMachine,
        encode: encodeStateRecord,
        decode: decodeStateRecord,
        codec: () => config.number('share.coordinator.state.topic.compression.codec') as CompressionCodec,
        loadBufferBytes: () => config.number('share.coordinator.load.buffer.size'),
        send: ({ before }: Prune, source) => source.prune(before),
        sizeOf: ({ states }) => states.size,
      },
      machines,
    );
  }

  private partitionCount(topicId: string): number {
    const { topics } = this.options.machines.replicas.metadata;
    const row = topics.findByIdUuid(topicId);
    return row < 0 ? 0 : topics.partitionCountOf(row);
  }

  private createTopic(): void {
    const { machines, forwarder, cluster } = this.options;
    const { clock, config, logger } = machines;
    if (clock.monotonicMs() < this.createsFromMs) return;
    this.createsFromMs = Number.POSITIVE_INFINITY;
    const topic = coordinatorTopics.share(config.effective, cluster());
    createInternalTopic(topic, forwarder())
      .then((code) => {
        if (code !== 0) warnTopicCreationFailed(logger, topic, code, cluster());
      })
      .catch((error: unknown) => logger.error({ err: error }, `the topic ${topic.name} could not be created`))
      .finally(() => {
        this.createsFromMs = clock.monotonicMs() + creationPauseMs;
      });
  }
}
