import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ControllerClient } from '#engine/controller-access/channel/controller-client.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { BrokerHeartbeatResponse } from '#engine/protocol/generated/broker-heartbeat-response.js';
import type { BrokerRegistrationResponse } from '#engine/protocol/generated/broker-registration-response.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { DescribeQuorumResponse } from '#engine/protocol/generated/describe-quorum-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import type { ForwardMessage } from '#engine/threads/forwarding.ts';
import { ChannelCluster } from '../../../../support/worlds/channel-cluster.ts';
import { directory1, settings, supportedFeatures } from '../../../../support/worlds/controller-fixture.ts';

/** A client's request as its shard forwards it. */
async function message(key: number, version: number, request: object): Promise<ForwardMessage> {
  const writer = new Writer();
  (await apiRow(key)!.loadRequest()).encode(writer, request, version);
  const who = { clientId: 'admin', identity: { ...ownIdentity, host: '10.1.2.3' } };
  return { apiKey: key, version, ...who, isOfBroker: false, body: writer.toBytes() };
}

class Forwarded<Res> {
  readonly version: number;
  responses: (Uint8Array | null)[] = [];
  readonly #key: number;

  constructor(toController: ControllerClient, sent: ForwardMessage) {
    this.version = sent.version;
    this.#key = sent.apiKey;
    toController.forward(sent, (body) => this.responses.push(body));
  }

  get hasResponse(): boolean {
    return this.responses.length > 0;
  }

  async response(): Promise<Res> {
    assert.equal(this.responses.length, 1);
    const codec = await apiRow(this.#key)!.loadResponse();
    return codec.decode(new Reader(this.responses[0]!), this.version) as Res;
  }
}

const registration = (brokerId: number, incarnationId: string): object => ({
  brokerId,
  clusterId: settings.clusterId,
  incarnationId,
  listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 }],
  features: supportedFeatures,
  rack: null,
  logDirs: [directory1],
  previousBrokerEpoch: -1n,
});

const incarnations = ['OLW_-dMFRtW3H0fKVauU7w', 'AAAAAAAAAAAAAAAAAAAAAg'] as const;

async function ask<Res>(
  cluster: ChannelCluster,
  toController: ControllerClient,
  key: number,
  request: object,
): Promise<Res> {
  let result: { response: object | null } | undefined;
  toController.ask(key, request, (response) => {
    result = { response };
  });
  await cluster.until(() => result !== undefined);
  assert.notEqual(result!.response, null);
  return result!.response as Res;
}

/** Registers a broker and has it unfenced. */
async function serve(cluster: ChannelCluster, toController: ControllerClient, brokerId: number): Promise<bigint> {
  const request = registration(brokerId, incarnations[0]);
  const { brokerEpoch } = await ask<BrokerRegistrationResponse>(
    cluster,
    toController,
    apiKey.BrokerRegistration,
    request,
  );
  const heartbeat = { brokerId, brokerEpoch, currentMetadataOffset: brokerEpoch, wantFence: false };
  const response = await ask<BrokerHeartbeatResponse>(cluster, toController, apiKey.BrokerHeartbeat, heartbeat);
  assert.equal(response.isFenced, false);
  return brokerEpoch;
}

const topic = (name: string): object => ({
  topics: [{ name, numPartitions: 1, replicationFactor: 1 }],
  timeoutMs: 30_000,
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('the channels of a broker to the active controller', () => {
  it('the response to a forwarded request waits until this broker has published the change', async () => {
    const cluster = new ChannelCluster([1, 2]);
    const toController = cluster.broker(9);
    cluster.elect(2);
    await serve(cluster, toController, 9);
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => cluster.member(2).image.committed.topicByName('t') !== undefined);
    await cluster.settle();
    assert.equal(sent.hasResponse, false);
    const highWatermark = cluster.member(2).log.highWatermark();
    toController.published(highWatermark - 2);
    await cluster.settle();
    assert.equal(sent.hasResponse, false);
    toController.published(highWatermark - 1);
    const [created] = (await sent.response()).topics;
    assert.deepEqual([created?.name, created?.errorCode], ['t', 0]);
  });

  it("a forwarded request gets a response even if this broker's metadata does not catch up", async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    await serve(cluster, toController, 9);
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => sent.hasResponse, 50);
    assert.equal((await sent.response()).topics[0]?.errorCode, 0);
  });

  it("stuck shards on the controller's node delay only the clients of that node", async () => {
    const cluster = new ChannelCluster([1]);
    const [own, other] = [cluster.broker(1), cluster.broker(9)];
    cluster.elect(1);
    const { controller, image } = cluster.member(1);
    cluster.member(1).publishes = false;
    await serve(cluster, other, 9);
    const ofOwn = new Forwarded<CreateTopicsResponse>(own, await message(apiKey.CreateTopics, 7, topic('t')));
    const ofOther = new Forwarded<CreateTopicsResponse>(other, await message(apiKey.CreateTopics, 7, topic('u')));
    other.published(Number.MAX_SAFE_INTEGER);
    await cluster.until(() => ofOther.hasResponse);
    assert.equal((await ofOther.response()).topics[0]?.errorCode, 0);
    assert.equal(ofOwn.hasResponse, false);
    controller.published(image.committed.offset);
    await cluster.until(() => ofOwn.hasResponse);
    assert.equal((await ofOwn.response()).topics[0]?.errorCode, 0);
  });

  it('if the controller resigns during a request, its successor handles the uncommitted part', async () => {
    const cluster = new ChannelCluster([1, 2, 3]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    await serve(cluster, toController, 9);
    const [old, next] = [cluster.member(1), cluster.member(2)];
    old.log.autoCommit = false;
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => old.image.written.topicByName('t') !== undefined);
    cluster.elect(2, false);
    assert.equal(next.image.committed.topicByName('t'), undefined);
    await cluster.until(() => cluster.clock.monotonicMs() > 500);
    assert.equal(sent.hasResponse, false, 'the broker does not know the leader yet');
    cluster.tell(2);
    await cluster.until(() => sent.hasResponse, 50);
    assert.equal((await sent.response()).topics[0]?.errorCode, 0);
    assert.notEqual(next.image.committed.topicByName('t'), undefined);
  });

  it('a retry after a lost CreateTopics response gets TOPIC_ALREADY_EXISTS, as in Apache Kafka', async () => {
    const cluster = new ChannelCluster([1, 2]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    await serve(cluster, toController, 9);
    const old = cluster.member(1);
    old.log.autoCommit = false;
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => old.image.written.topicByName('t') !== undefined);
    old.unplug();
    old.log.commit();
    cluster.elect(2);
    await cluster.until(() => sent.hasResponse, 50);
    assert.equal((await sent.response()).topics[0]?.errorCode, errorCode.TOPIC_ALREADY_EXISTS);
  });

  it('the local controller is called directly while it is active', async () => {
    const cluster = new ChannelCluster([1, 2]);
    const toController = cluster.broker(1);
    cluster.elect(1);
    await serve(cluster, toController, 1);
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => sent.hasResponse);
    assert.equal((await sent.response()).topics[0]?.errorCode, 0);
    assert.equal(
      cluster.members.every(({ connections }) => connections.size === 0),
      true,
    );
    cluster.elect(2);
    const other = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('u')));
    await cluster.until(() => other.hasResponse, 50);
    assert.equal((await other.response()).topics[0]?.errorCode, 0);
    assert.ok(cluster.member(2).connections.size > 0);
  });

  it('without a leader a request ends with REQUEST_TIMED_OUT', async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => cluster.clock.monotonicMs() > 59_000, 500);
    assert.equal(sent.hasResponse, false);
    await cluster.until(() => sent.hasResponse, 500);
    assert.equal((await sent.response()).topics[0]?.errorCode, errorCode.REQUEST_TIMED_OUT);
  });

  it('DescribeQuorum is forwarded to the leader, and does not wait for the metadata image', async () => {
    const cluster = new ChannelCluster([1, 2]);
    const toController = cluster.broker(9);
    cluster.elect(2);
    const request = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
    const sent = new Forwarded<DescribeQuorumResponse>(toController, await message(apiKey.DescribeQuorum, 2, request));
    await cluster.until(() => sent.hasResponse, 0);
    assert.equal((await sent.response()).topics[0]?.partitions[0]?.leaderId, 2);
  });

  it("a malformed request closes its client's connection without affecting other requests", async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    await serve(cluster, toController, 9);
    const good = await message(apiKey.CreateTopics, 7, topic('t'));
    const bad = { ...good, id: 0, body: good.body.subarray(0, 5) };
    const sent = [
      new Forwarded<CreateTopicsResponse>(toController, bad),
      new Forwarded<CreateTopicsResponse>(toController, good),
    ];
    await cluster.until(() => sent.every(({ hasResponse }) => hasResponse), 50);
    assert.deepEqual(sent[0]!.responses, [null]);
    assert.equal((await sent[1]!.response()).topics[0]?.errorCode, 0);
    assert.equal(cluster.member(1).connections.size, 2, 'one for heartbeats, one for what is passed on');
  });

  it('a heartbeat does not wait behind the slow requests of clients', async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    const brokerEpoch = await serve(cluster, toController, 9);
    const { log, image } = cluster.member(1);
    log.autoCommit = false;
    const slow = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.until(() => image.written.topicByName('t') !== undefined);
    const heartbeat = { brokerId: 9, brokerEpoch, currentMetadataOffset: brokerEpoch, wantFence: false };
    let responded = false;
    toController.ask(apiKey.BrokerHeartbeat, heartbeat, () => {
      responded = true;
    });
    await cluster.settle();
    // The controller holds both responses until its records are committed. The heartbeat response arrives first.
    log.commit();
    await cluster.until(() => responded, 0);
    assert.equal(slow.hasResponse, false);
  });

  it('registers over the network, and a second incarnation of a live broker is rejected', async () => {
    const cluster = new ChannelCluster([1, 2]);
    const [toController, other] = [cluster.broker(9), cluster.broker(9)];
    cluster.elect(2);
    const epoch = await serve(cluster, toController, 9);
    const duplicate = registration(9, incarnations[1]);
    const refused = await ask<BrokerRegistrationResponse>(cluster, other, apiKey.BrokerRegistration, duplicate);
    assert.equal(refused.errorCode, errorCode.DUPLICATE_BROKER_REGISTRATION);
    const same = registration(9, incarnations[0]);
    const again = await ask<BrokerRegistrationResponse>(cluster, toController, apiKey.BrokerRegistration, same);
    assert.deepEqual([again.errorCode, again.brokerEpoch], [0, epoch]);
  });

  it('a request from the broker itself is sent unchanged, and fails if its version is unsupported', async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    cluster.elect(1);
    const brokerEpoch = await serve(cluster, toController, 9);
    const request = await message(apiKey.AllocateProducerIds, 0, { brokerId: 9, brokerEpoch });
    const sent = new Forwarded<{ errorCode: number; producerIdLen: number }>(toController, {
      ...request,
      isOfBroker: true,
    });
    await cluster.until(() => sent.hasResponse);
    const { errorCode: code, producerIdLen } = await sent.response();
    assert.deepEqual([code, producerIdLen], [0, 1000]);
    const newer = new Forwarded(toController, { ...request, version: 1, isOfBroker: true });
    await cluster.until(() => newer.hasResponse);
    assert.deepEqual(newer.responses, [null]);
  });

  it('closing rejects pending requests', async () => {
    const cluster = new ChannelCluster([1]);
    const toController = cluster.broker(9);
    const sent = new Forwarded<CreateTopicsResponse>(toController, await message(apiKey.CreateTopics, 7, topic('t')));
    await cluster.settle();
    toController.close();
    await cluster.until(() => sent.hasResponse);
    assert.equal((await sent.response()).topics[0]?.errorCode, errorCode.REQUEST_TIMED_OUT);
  });
});
