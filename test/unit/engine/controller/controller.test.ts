import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { loadCall } from '#engine/controller/api-calls.ts';
import { rulesOfDefinitions } from '#engine/controller/config-definitions.ts';
import { Controller } from '#engine/controller/controller.ts';
import type { RequestContext } from '#engine/controller/controller-requests.ts';
import type { ControllerSettings } from '#engine/controller/decision.ts';
import { digests } from '#engine/io/digests.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import {
  bootstrapLevels,
  directory1,
  serverProperties,
  settings,
  supportedFeatures,
} from '../../../support/worlds/controller-fixture.ts';
import { dumpCommitted, dumpWritten } from '../../../support/worlds/dump-image.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { MemoryMetadataLog } from '../../../support/worlds/memory-metadata-log.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const from = { identity: ownIdentity, clientId: 'test' };
const incarnations = ['OLW_-dMFRtW3H0fKVauU7w', 'kkaMJXXRSg282wqUKvZ73A', 'yqttTbZuQVWNbjnxGQEWUA'];

class Fixture {
  readonly log = new MemoryMetadataLog();
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly image = new MetadataImage();
  readonly controller: Controller;
  /** Whether commits are published immediately. */
  autoPublish = true;
  from: RequestContext = from;

  constructor(maxIdleIntervalMs = 0, changed: Partial<ControllerSettings> = {}) {
    const { log, image, clock, logger } = this;
    this.controller = new Controller({
      digests,
      log,
      image,
      settings: { ...settings, ...changed },
      configs: rulesOfDefinitions(parseBrokerConfig(serverProperties)),
      bootstrap: bootstrapLevels,
      clock,
      random: new SeededRandom(3),
      logger,
      clientLog: logger,
      sessionTimeoutMs: 9000,
      maxIdleIntervalMs,
      committed: (changes) => {
        if (this.autoPublish) this.controller.published(changes.imageOffset);
      },
    });
    log.follower = this.controller;
  }

  /** Returns `{ response }`, whose `response` is undefined until there is one. */
  async send(apiKey: number, version: number, request: object, isOwnBroker = false): Promise<{ response?: never }> {
    const row = apiRow(apiKey);
    assert.ok(row);
    const [requests, responses] = await Promise.all([row.loadRequest(), row.loadResponse()]);
    const writer = new Writer();
    requests.encode(writer, request, version);
    await loadCall(apiKey);
    const result: { response?: never } = {};
    this.controller.handle(apiKey, version, writer.toBytes(), { ...this.from, isOwnBroker }, (body) => {
      assert.ok(body !== null && result.response === undefined);
      result.response = responses.decode(new Reader(body), version) as never;
    });
    return result;
  }

  register(incarnation: number, previousBrokerEpoch = -1n, isOwnBroker = true): Promise<{ response?: never }> {
    const request = {
      brokerId: 1,
      clusterId: settings.clusterId,
      incarnationId: incarnations[incarnation],
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 }],
      features: supportedFeatures,
      rack: null,
      isMigratingZkBroker: false,
      logDirs: [directory1],
      previousBrokerEpoch,
    };
    return this.send(62, 4, request, isOwnBroker);
  }

  heartbeat(wantShutDown = false): Promise<{ response?: never }> {
    return this.send(63, 2, {
      brokerId: 1,
      brokerEpoch: BigInt(this.image.written.broker(1)?.epoch ?? -1),
      currentMetadataOffset: BigInt(this.log.endOffset()),
      wantFence: false,
      wantShutDown,
      offlineLogDirs: [],
      cordonedLogDirs: [],
    });
  }

  createTopic(name: string, timeoutMs = 1000, numPartitions = 2, replicationFactor = 1): Promise<{ response?: never }> {
    const topic = { name, numPartitions, replicationFactor, assignments: [], configs: [] };
    return this.send(19, 7, { topics: [topic], timeoutMs, validateOnly: false });
  }

  async started(): Promise<this> {
    this.log.lead();
    await this.register(0);
    await this.heartbeat();
    return this;
  }

  /** The types of the records from `start` on, with the changed fields of partition and registration changes. */
  since(start: number): unknown[] {
    return this.log.records.slice(start).map(({ apiKey, version, message }) => {
      const kept = Object.entries(message).filter(([name, value]) => changes.has(name) && !untouched(name, value));
      return [apiKey, version, Object.fromEntries(kept)];
    });
  }
}

const changes = new Set([
  'isr',
  'leader',
  'eligibleLeaderReplicas',
  'lastKnownElr',
  'leaderRecoveryState',
  'fenced',
  'inControlledShutdown',
]);

function untouched(name: string, value: unknown): boolean {
  if (value === null || value === -2) return true;
  if (name === 'leaderRecoveryState') return value === -1;
  return (name === 'fenced' || name === 'inControlledShutdown') && value === 0;
}

const codes = ({ response }: { response?: { topics?: readonly { errorCode: number }[] } }) =>
  response?.topics?.map(({ errorCode }) => errorCode);

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('controller', () => {
  it('writes the same bootstrap records as Apache Kafka, and only to an empty log', () => {
    const fixture = new Fixture();
    fixture.log.lead();
    assert.deepEqual(
      fixture.log.records.map(({ apiKey, message }) => [apiKey, ...Object.values(message)]),
      [
        [recordKey.beginTransaction, 'Bootstrap records'],
        [recordKey.featureLevel, 'metadata.version', 30],
        [recordKey.featureLevel, 'eligible.leader.replicas.version', 1],
        [recordKey.featureLevel, 'group.version', 1],
        [recordKey.featureLevel, 'share.version', 1],
        [recordKey.featureLevel, 'streams.version', 1],
        [recordKey.featureLevel, 'transaction.version', 2],
        [recordKey.config, 4, '', 'min.insync.replicas', '1'],
        [recordKey.endTransaction],
      ],
    );
    assert.deepEqual(fixture.log.batches, [9]);
    fixture.log.resign();
    fixture.log.lead();
    assert.equal(fixture.log.records.length, 9);
  });

  it("aborts a predecessor's unfinished bootstrap, and writes its own", () => {
    const { log, controller, image } = new Fixture();
    const begun = [
      { apiKey: recordKey.beginTransaction, version: 0, message: { name: 'Bootstrap records' } },
      { apiKey: recordKey.featureLevel, version: 0, message: { name: 'metadata.version', featureLevel: 21 } },
      { apiKey: recordKey.featureLevel, version: 0, message: { name: 'stray.version', featureLevel: 1 } },
    ];
    for (const record of begun) controller.replay(record, log.records.push(record) - 1, 0);
    log.commit();
    assert.equal(image.committed.features.size, 0);
    log.lead();
    assert.deepEqual([log.records[begun.length]!.apiKey, log.batches], [recordKey.abortTransaction, [1, 9]]);
    const { features } = image.committed;
    assert.deepEqual([features.get('metadata.version'), features.has('stray.version')], [30, false]);
  });

  it('registers and unfences a broker with the same records as Apache Kafka', async () => {
    const fixture = await new Fixture().started();
    const registered = fixture.log.records.slice(9).map(({ apiKey, version }) => [apiKey, version]);
    assert.deepEqual(registered, [
      [recordKey.registerBroker, 4],
      [recordKey.brokerRegistrationChange, 0],
      [recordKey.brokerRegistrationChange, 3],
    ]);
    const broker = fixture.image.committed.brokers.get(1);
    assert.deepEqual([broker?.epoch, broker?.fenced, broker?.cordonedLogDirs], [9, false, []]);
  });

  it('responds only after the records are committed and published', async () => {
    const fixture = await new Fixture().started();
    await fixture.createTopic('first');
    fixture.log.autoCommit = false;
    fixture.autoPublish = false;
    const result = await fixture.createTopic('t');
    const again = await fixture.createTopic('t');
    assert.equal(result.response, undefined);
    fixture.log.commit();
    assert.equal(result.response, undefined);
    // The error, too, depends on uncommitted records.
    assert.equal(again.response, undefined);
    fixture.controller.published(fixture.image.committed.offset);
    assert.deepEqual([codes(result), codes(again)], [[0], [36]]);
    assert.equal(fixture.controller.pendingRequests, 0);
  });

  it('drops what was not committed when it resigns, and returns NOT_CONTROLLER', async () => {
    const fixture = await new Fixture().started();
    await fixture.createTopic('kept');
    const before = dumpCommitted(fixture.image);
    fixture.log.autoCommit = false;
    const result = await fixture.createTopic('lost');
    assert.notEqual(fixture.image.written.topicByName('lost'), undefined);
    fixture.log.resign();
    assert.deepEqual(codes(result), [41]);
    assert.deepEqual(dumpWritten(fixture.image), before);
    assert.deepEqual(codes(await fixture.createTopic('later')), [41]);
    fixture.log.autoCommit = true;
    fixture.log.lead();
    assert.deepEqual(codes(await fixture.createTopic('lost')), [0]);
  });

  it('returns NOT_CONTROLLER for waiting requests when it closes, also on its listener', async () => {
    const fixture = await new Fixture().started();
    fixture.log.autoCommit = false;
    const own = await fixture.createTopic('a');
    fixture.from = { ...from, connection: {} };
    const remote = await fixture.createTopic('b');
    assert.deepEqual([own.response, remote.response], [undefined, undefined]);
    fixture.controller.close();
    assert.deepEqual([codes(own), codes(remote)], [[errorCode.NOT_CONTROLLER], [errorCode.NOT_CONTROLLER]]);
  });

  it('keeps one timer however often it is elected', async (t) => {
    const { clock, log } = await new Fixture().started();
    const { mock: timers } = t.mock.method(clock, 'schedule');
    const timersAfter = (electionCount: number): number => {
      for (let i = 0; i < electionCount; i++) {
        log.resign();
        log.lead();
      }
      timers.resetCalls();
      clock.advance(5000);
      return timers.callCount();
    };
    assert.equal(timersAfter(1), timersAfter(5));
  });

  it('times out a pending request, immediately if its timeout is zero', async () => {
    const fixture = await new Fixture().started();
    assert.deepEqual(codes(await fixture.createTopic('none', 0)), [7]);
    fixture.log.autoCommit = false;
    const result = await fixture.createTopic('t', 50);
    fixture.clock.advance(49);
    assert.equal(result.response, undefined);
    fixture.clock.advance(1);
    assert.deepEqual(codes(result), [7]);
    fixture.log.commit();
    assert.notEqual(fixture.image.committed.topicByName('t'), undefined);
  });

  it('ignores the timeouts that Apache Kafka ignores', async () => {
    const fixture = await new Fixture().started();
    for (const timeoutMs of [0, 1]) {
      fixture.log.autoCommit = false;
      await fixture.createTopic(`before-${timeoutMs}`);
      const waiting = [
        await fixture.send(apiKey.ListPartitionReassignments, 0, { topics: null, timeoutMs }),
        await fixture.send(apiKey.UpdateFeatures, 2, { timeoutMs, featureUpdates: [], validateOnly: false }),
      ];
      fixture.clock.advance(2);
      assert.deepEqual(waiting, [{}, {}]);
      fixture.log.autoCommit = true;
      fixture.log.commit();
      const given = waiting.map(({ response }) => (response as { errorCode: number } | undefined)?.errorCode);
      assert.deepEqual(given, [0, 0], `after ${timeoutMs} ms`);
    }
  });

  it('returns an error that matches the reason for a failed append', async () => {
    const fixture = await new Fixture().started();
    await fixture.createTopic('first');
    const responses: unknown[] = [];
    for (const reason of ['not-leader', 'too-large', 'backlogged'] as const) {
      fixture.log.refuse = reason;
      responses.push(codes(await fixture.createTopic('t')));
    }
    assert.deepEqual(responses, [[41], [44], [7]]);
  });

  it('writes all leader changes for an unfenced broker, regardless of the uncommitted backlog', async () => {
    const fixture = await new Fixture().started();
    for (const name of ['a', 'b', 'c']) await fixture.createTopic(name, 1000, 3000);
    await fixture.heartbeat(true);
    // Re-register as after a crash, so that every partition needs a new leader.
    await fixture.register(1);
    fixture.log.autoCommit = false;
    fixture.log.uncommittedRecords = 5000;
    await fixture.heartbeat();
    const { written } = fixture.image;
    const leaderless = ['a', 'b', 'c'].map((name) => {
      const { id } = written.topicByName(name)!;
      return Array.from({ length: 3000 }, (_, index) => written.partitionLeader(id, index)).filter((id) => id < 0)
        .length;
    });
    assert.deepEqual(leaderless, [0, 0, 0]);
    assert.deepEqual(codes(await fixture.createTopic('d')), [errorCode.REQUEST_TIMED_OUT]);
  });

  it('holds a topic without a replication factor while a voter is awaited, until its timeout or a resignation', async () => {
    const fixture = await new Fixture(0, { defaultReplicationFactor: null, isBroker: true }).started();
    let voters = [{ id: 1 }, { id: 2 }];
    Object.assign(fixture.log, { describeQuorum: () => ({ voters }) });
    const [short, long] = [await fixture.createTopic('a', 500, 1, -1), await fixture.createTopic('b', 5000, 1, -1)];
    fixture.clock.advance(600);
    assert.deepEqual([codes(short), codes(long)], [[errorCode.INVALID_REPLICATION_FACTOR], undefined]);
    voters = [{ id: 1 }];
    fixture.clock.advance(100);
    assert.deepEqual(codes(long), [0]);
    voters = [{ id: 1 }, { id: 2 }];
    const last = await fixture.createTopic('c', 5000, 1, -1);
    fixture.controller.resigned(1);
    assert.deepEqual(codes(last), [errorCode.NOT_CONTROLLER]);
  });

  it('shuts down and readmits a broker without changing its single-replica partitions', async () => {
    const fixture = await new Fixture().started();
    await fixture.createTopic('t');
    const start = fixture.log.endOffset();
    await fixture.heartbeat(true);
    assert.deepEqual(fixture.since(start), [[recordKey.brokerRegistrationChange, 1, { inControlledShutdown: 1 }]]);
    const { response } = await fixture.heartbeat(true);
    assert.equal((response as unknown as { shouldShutDown: boolean }).shouldShutDown, true);
    assert.deepEqual(fixture.since(start + 1), [[recordKey.brokerRegistrationChange, 0, { fenced: 1 }]]);
    await fixture.register(1, 9n);
    const back = fixture.log.endOffset();
    await fixture.heartbeat();
    assert.deepEqual(fixture.since(back)[0], [recordKey.brokerRegistrationChange, 0, { fenced: -1 }]);
    assert.ok(!fixture.log.records.some(({ apiKey }) => apiKey === recordKey.partitionChange));
  });

  it("rejects a remote registration with a live broker's ID as DUPLICATE_BROKER_REGISTRATION", async () => {
    const fixture = await new Fixture().started();
    const end = fixture.log.endOffset();
    const { response } = await fixture.register(1, -1n, false);
    assert.equal((response as unknown as { errorCode: number }).errorCode, errorCode.DUPLICATE_BROKER_REGISTRATION);
    assert.equal(fixture.log.endOffset(), end);
    assert.equal(fixture.image.committed.brokers.get(1)?.fenced, false);
  });

  it('marks partitions as recovering when a killed broker leads them again', async () => {
    const fixture = await new Fixture().started();
    await fixture.createTopic('t');
    const start = fixture.log.endOffset();
    await fixture.register(1);
    const gone = { isr: [], leader: -1, lastKnownElr: [1] };
    assert.deepEqual(fixture.since(start), [
      [recordKey.partitionChange, 2, gone],
      [recordKey.partitionChange, 2, gone],
      [recordKey.registerBroker, 4, { fenced: true, inControlledShutdown: false }],
    ]);
    // As in Apache Kafka, the broker epoch is the base offset of the registration's batch.
    assert.equal(fixture.image.committed.brokers.get(1)?.epoch, start);
    const back = fixture.log.endOffset();
    await fixture.heartbeat();
    const recovering = { isr: [1], leader: 1, leaderRecoveryState: 1, lastKnownElr: [] };
    assert.deepEqual(fixture.since(back).slice(1, 3), [
      [recordKey.partitionChange, 2, recovering],
      [recordKey.partitionChange, 2, recovering],
    ]);
  });

  it('fences a broker that stops sending heartbeats', async () => {
    const fixture = await new Fixture().started();
    for (let i = 0; i < 5; i++) {
      fixture.clock.advance(5000);
      await fixture.heartbeat();
    }
    assert.equal(fixture.image.committed.brokers.get(1)?.fenced, false);
    fixture.clock.advance(12_000);
    assert.equal(fixture.image.committed.brokers.get(1)?.fenced, true);
  });

  it('writes NoOp records while nothing else is written', async () => {
    const fixture = await new Fixture(500).started();
    const start = fixture.log.endOffset();
    fixture.clock.advance(2000);
    const kinds = fixture.log.records.slice(start).map(({ apiKey }) => apiKey);
    assert.deepEqual(kinds, [recordKey.noOp, recordKey.noOp, recordKey.noOp, recordKey.noOp]);
  });

  it('shortens messages that quote a long name, and closes the connection if the name cannot be encoded', async () => {
    const fixture = await new Fixture().started();
    const longest = 'x'.repeat(32_767);
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '1' }];
    const alter = (resourceName: string) =>
      fixture.send(44, 1, { resources: [{ resourceType: 2, resourceName, configs }], validateOnly: false });
    const { response } = (await alter(longest)) as {
      response?: { responses: { errorCode: number; errorMessage: string }[] };
    };
    assert.notEqual(response!.responses[0]!.errorCode, 0);
    assert.ok(response!.responses[0]!.errorMessage.length <= 1003);
    const row = apiRow(44)!;
    const writer = new Writer();
    const resource = { resourceType: 2, resourceName: longest, configs };
    (await row.loadRequest()).encode(writer, { resources: [resource], validateOnly: false }, 1);
    const body = writer.toBytes().slice();
    // Invalid UTF-8 is decoded as U+FFFD, which takes three bytes.
    body[100] = 0xff;
    const responses: (Uint8Array | null)[] = [];
    fixture.controller.handle(44, 1, body, from, (bytes) => responses.push(bytes));
    assert.deepEqual(responses, [null]);
    assert.equal(fixture.controller.pendingRequests, 0);
  });

  it('rejects a value that does not fit in a record, and handles the next request', async () => {
    const fixture = await new Fixture().started();
    const placeholder = 'A'.repeat(12_000);
    const configs = [{ name: 'consumer.session.timeout.ms', configOperation: 0, value: '46000' }];
    const writer = new Writer();
    const resource = { resourceType: 32, resourceName: placeholder, configs };
    (await apiRow(44)!.loadRequest()).encode(writer, { resources: [resource], validateOnly: false }, 1);
    // Each invalid UTF-8 byte is decoded as U+FFFD, which takes three bytes.
    const body = Buffer.from(writer.toBytes());
    body.fill(0xff, body.indexOf(placeholder), body.indexOf(placeholder) + placeholder.length);
    await loadCall(44);
    const responses: (Uint8Array | null)[] = [];
    fixture.controller.handle(44, 1, body, from, (bytes) => responses.push(bytes));
    // The name cannot be encoded in the response either.
    assert.deepEqual(responses, [null]);
    assert.deepEqual(codes(await fixture.createTopic('next')), [0]);
  });

  it('closes the connection when a request handler throws, and handles the next request', async () => {
    const fixture = await new Fixture().started();
    const { image } = fixture;
    const written = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(image), 'written')!;
    const row = apiRow(19)!;
    const writer = new Writer();
    const topic = { name: 'one', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    (await row.loadRequest()).encode(writer, { topics: [topic], timeoutMs: 1000, validateOnly: false }, 7);
    await loadCall(19);
    Object.defineProperty(image, 'written', { configurable: true, get: () => ({}) });
    const responses: (Uint8Array | null)[] = [];
    fixture.controller.handle(19, 7, writer.toBytes().slice(), from, (bytes) => responses.push(bytes));
    Object.defineProperty(image, 'written', { ...written, configurable: true });
    assert.deepEqual(responses, [null]);
    assert.equal(fixture.logger.lines.filter(({ level }) => level === 'error').length, 1);
    assert.deepEqual(codes(await fixture.createTopic('two')), [0]);
  });

  it('closes the connection when an internal error prevents a write, and handles the next request', async () => {
    const fixture = await new Fixture().started();
    const append = mock.method(fixture.log, 'append', () => assert.fail('for the test'));
    const writer = new Writer();
    const topic = { name: 'one', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    (await apiRow(19)!.loadRequest()).encode(writer, { topics: [topic], timeoutMs: 1000, validateOnly: false }, 7);
    await loadCall(19);
    const responses: (Uint8Array | null)[] = [];
    fixture.controller.handle(19, 7, writer.toBytes().slice(), from, (bytes) => responses.push(bytes));
    append.mock.restore();
    assert.deepEqual(responses, [null]);
    assert.equal(fixture.logger.lines.filter(({ level }) => level === 'error').length, 1);
    assert.deepEqual(codes(await fixture.createTopic('one')), [0]);
  });

  it('closes the connection on a malformed request or a non-controller API', async () => {
    const fixture = await new Fixture().started();
    const responses: (Uint8Array | null)[] = [];
    const end = new Promise<void>((done) => {
      const note = (body: Uint8Array | null) => responses.push(body) === 2 && done();
      fixture.controller.handle(19, 7, new Uint8Array([255, 1]), from, note);
      fixture.controller.handle(0, 9, new Uint8Array(0), from, note);
    });
    await end;
    assert.deepEqual(responses, [null, null]);
  });
});
