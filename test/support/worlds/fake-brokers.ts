import assert from 'node:assert/strict';
import { loadCall } from '#engine/controller/api-calls.ts';
import { rulesOfDefinitions } from '#engine/controller/config-definitions.ts';
import { Controller } from '#engine/controller/controller.ts';
import type { ControllerSettings } from '#engine/controller/decision.ts';
import type { BrokerProbes } from '#engine/controller/lost-brokers.ts';
import { digests } from '#engine/io/digests.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageCodec } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { assignedTopic, bootstrapLevels, serverProperties, settings, supportedFeatures } from './controller-fixture.ts';
import { MemoryLogger } from './memory-logger.ts';
import { MemoryMetadataLog } from './memory-metadata-log.ts';
import { SteppedClock } from './stepped-clock.ts';

const codecs = new Map<number, { readonly request: MessageCodec; readonly response: MessageCodec }>();
for (const key of [19, 37, 43, 44, 45, 46, 56, 57, 62, 63, 64, 67, 70, 73]) {
  const row = apiRow(key);
  assert.ok(row);
  codecs.set(key, { request: await row.loadRequest(), response: await row.loadResponse() });
  await loadCall(key);
}

const from = { identity: ownIdentity, clientId: 'test' };

/** Returns a readable UUID that spells out its kind and numbers. */
export function uuid(kind: string, ...numbers: readonly number[]): string {
  return `${kind}-${numbers.join('-')}-`.padEnd(21, 'x').concat('A');
}

export interface FakeBroker {
  readonly id: number;
  readonly incarnation: number;
  readonly epoch: bigint;
}

/** A controller with an in-memory log, and fake brokers that only send requests. Node 1 is not a broker. */
export class FakeBrokers {
  readonly log = new MemoryMetadataLog();
  readonly clock = new SteppedClock();
  readonly image = new MetadataImage();
  readonly controller: Controller;
  readonly brokers = new Map<number, FakeBroker>();
  /** Brokers whose ports refuse connections. */
  readonly refusing = new Set<number>();
  /** What the brokers register from now on. */
  features = supportedFeatures;
  readonly #connections = new Map<number, object>();

  constructor(overrides: Partial<ControllerSettings> = {}, probes: BrokerProbes = {}, bootstrap = bootstrapLevels) {
    const { log, image, clock } = this;
    this.controller = new Controller({
      digests,
      log,
      image,
      settings: { ...settings, ...overrides },
      configs: rulesOfDefinitions(parseBrokerConfig(serverProperties)),
      bootstrap,
      clock,
      random: new SeededRandom(3),
      logger: new MemoryLogger(),
      clientLog: new MemoryLogger(),
      sessionTimeoutMs: 9000,
      maxIdleIntervalMs: 0,
      isListening: ({ id }, onResponse) => onResponse(!this.refusing.has(id)),
      ...probes,
      committed: (changes) => this.controller.published(changes.imageOffset),
    });
    log.follower = this.controller;
    log.lead();
  }

  /** Returns the response, or null if the controller has not responded. */
  send<R>(key: number, version: number, message: object): R {
    const codec = codecs.get(key);
    assert.ok(codec);
    const writer = new Writer();
    codec.request.encode(writer, message, version);
    let response: unknown = null;
    const connection = 'brokerId' in message ? this.#connectionOf(Number(message.brokerId)) : {};
    this.controller.handle(key, version, writer.toBytes(), { ...from, connection }, (body) => {
      assert.ok(body !== null && response === null);
      response = codec.response.decode(new Reader(body), version);
    });
    return response as R;
  }

  /** Drops the broker's connection to the controller. With `died`, its ports also refuse connections. */
  drop(id: number, died: boolean): void {
    if (died) this.refusing.add(id);
    const connection = this.#connectionOf(id);
    this.#connections.delete(id);
    this.controller.connectionLost(connection);
  }

  #connectionOf(id: number): object {
    let connection = this.#connections.get(id);
    if (connection === undefined) {
      connection = {};
      this.#connections.set(id, connection);
    }
    return connection;
  }

  /** Returns the error code. `isClean` means that the previous incarnation shut down cleanly. */
  register(id: number, incarnation = 0, isClean = false, directories = 1, firstDirectory = 0): number {
    const response = this.send<{ errorCode: number; brokerEpoch: bigint }>(62, 4, {
      brokerId: id,
      clusterId: settings.clusterId,
      incarnationId: uuid('process', id, incarnation),
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9000 + id, securityProtocol: 0 }],
      features: this.features,
      rack: null,
      isMigratingZkBroker: false,
      logDirs: Array.from({ length: directories }, (_, i) => uuid('directory', id, firstDirectory + i)),
      previousBrokerEpoch: isClean ? (this.brokers.get(id)?.epoch ?? -1n) : -1n,
    });
    if (response.errorCode === 0) this.brokers.set(id, { id, incarnation, epoch: response.brokerEpoch });
    return response.errorCode;
  }

  heartbeat(
    id: number,
    wants: { fence?: boolean; shutDown?: boolean; offset?: number; offline?: readonly string[] } = {},
  ): { errorCode: number; isFenced: boolean; isCaughtUp: boolean; shouldShutDown: boolean } {
    return this.send(63, 2, {
      brokerId: id,
      brokerEpoch: this.brokers.get(id)?.epoch ?? -1n,
      currentMetadataOffset: BigInt(wants.offset ?? this.log.endOffset()),
      wantFence: wants.fence ?? false,
      wantShutDown: wants.shutDown ?? false,
      offlineLogDirs: wants.offline ?? [],
      cordonedLogDirs: [],
    });
  }

  start(...ids: readonly number[]): void {
    for (const id of ids) {
      assert.equal(this.register(id), 0);
      assert.equal(this.heartbeat(id).isFenced, false);
    }
  }

  createTopic(
    name: string,
    assignments: readonly (readonly number[])[],
    configs: Readonly<Record<string, string>> = {},
  ): number {
    const topic = assignedTopic(name, assignments, configs);
    const request = { topics: [topic], timeoutMs: 1000, validateOnly: false };
    return this.send<{ topics: { errorCode: number }[] }>(19, 7, request).topics[0].errorCode;
  }

  partition(topic: string, index = 0): PartitionState {
    const id = this.image.written.topicByName(topic)?.id;
    const partition = id === undefined ? undefined : this.image.written.partition(id, index);
    assert.ok(partition, `${topic}-${index} is not there`);
    return partition;
  }

  /** Formats a partition's leader, ISR, ELR and last known leader. */
  line(topic: string, index = 0): string {
    const { leader, isr, elr, lastKnownElr, leaderRecoveryState } = this.partition(topic, index);
    const recovering = leaderRecoveryState === 0 ? '' : ' recovering';
    return `${leader} isr ${isr} elr ${elr} last ${lastKnownElr}${recovering}`;
  }

  /** Sends AlterPartition from the leader with the current epochs. Returns the partition's error code. */
  alterIsr(topic: string, index: number, isr: readonly number[]): number {
    const partition = this.partition(topic, index);
    const topicId = this.image.written.topicByName(topic)?.id;
    const wanted = {
      partitionIndex: index,
      leaderEpoch: partition.leaderEpoch,
      newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: this.brokers.get(brokerId)?.epoch ?? -1n })),
      leaderRecoveryState: 0,
      partitionEpoch: partition.partitionEpoch,
    };
    const response = this.send<{ errorCode: number; topics: { partitions: { errorCode: number }[] }[] }>(56, 3, {
      brokerId: partition.leader,
      brokerEpoch: this.brokers.get(partition.leader)?.epoch ?? -1n,
      topics: [{ topicId, partitions: [wanted] }],
    });
    return response.errorCode === 0 ? response.topics[0].partitions[0].errorCode : response.errorCode;
  }

  reassign(
    name: string,
    partitionIndex: number,
    replicas: readonly number[] | null,
    allowReplicationFactorChange = true,
  ): number {
    const topics = [{ name, partitions: [{ partitionIndex, replicas }] }];
    const response = this.send<{ responses: { partitions: { errorCode: number }[] }[] }>(45, 1, {
      timeoutMs: 1000,
      allowReplicationFactorChange,
      topics,
    });
    return response.responses[0].partitions[0].errorCode;
  }

  /** Assigns the broker's replica of the topic's first partition to one of its directories. */
  assign(id: number, directory: number, topic: string): void {
    const topics = [{ topicId: this.image.written.topicByName(topic)?.id, partitions: [{ partitionIndex: 0 }] }];
    const directories = [{ id: uuid('directory', id, directory), topics }];
    this.send(73, 0, { brokerId: id, brokerEpoch: this.brokers.get(id)?.epoch ?? -1n, directories });
  }

  setConfig(resourceType: number, resourceName: string, name: string, value: string): number {
    const configs = [{ name, configOperation: 0, value }];
    const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
    return this.send<{ responses: { errorCode: number }[] }>(44, 1, request).responses[0].errorCode;
  }
}
