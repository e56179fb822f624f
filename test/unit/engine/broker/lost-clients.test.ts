import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lostClientLimits } from '#engine/base/limits.ts';
import { LostClients } from '#engine/broker/lost-clients.ts';
import { Request } from '#engine/broker/request.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { FakeBroker, FakeExchange } from '../../../support/worlds/fake-broker-services.ts';

const { requests, withinMs } = lostClientLimits;
const ofTopic = (name: string) => ({ topics: [{ name }], allowAutoTopicCreation: true });

/** A broker with a connection that was just accepted. */
function setUp(): FakeBroker {
  const broker = new FakeBroker();
  Object.assign(broker.services, { lostClients: new LostClients(LostClients.allocate()) });
  broker.addTopic('here', { partitions: 3 });
  broker.addTopic('elsewhere', { state: { leader: 2 } });
  connect(broker);
  return broker;
}

function connect(broker: FakeBroker): void {
  Object.assign(broker.peer, { hasArrived: false, asking: undefined });
}

async function ask(broker: FakeBroker, message: object, times: number = requests, everyMs = 1000): Promise<number> {
  for (let count = 0; count < times; count++) {
    broker.clock.advance(everyMs);
    await broker.call(apiKey.Metadata, 9, message);
  }
  return broker.logger.lines.length;
}

test('a client that only ever requests metadata causes one warning about advertised.listeners', async () => {
  const broker = setUp();
  assert.equal(await ask(broker, ofTopic('here'), requests - 1), 0);
  assert.equal(await ask(broker, ofTopic('here'), 1), 1);
  const [line] = broker.logger.lines;
  assert.match(line!.message, /advertised\.listeners/);
  assert.equal(line!.level, 'warn');
  const { host, port } = broker.cluster.brokers[0]!.endpoints[0]!;
  assert.deepEqual(line!.fields, {
    client: '127.0.0.1',
    clientId: 'fake',
    listener: 'PLAINTEXT',
    advertised: `${host}:${port}`,
    reason: `${host}:${port}`,
  });
  connect(broker);
  assert.equal(await ask(broker, ofTopic('here')), 1, 'also over its next connection');
});

test('a client that keeps sending FindCoordinator and never connects is also logged', async () => {
  const broker = setUp();
  broker.addTopic('__consumer_offsets', { isInternal: true });
  for (let count = 0; count < requests; count++) {
    assert.equal(broker.logger.lines.length, 0);
    await broker.call(apiKey.FindCoordinator, 2, { key: 'group', keyType: 0 });
  }
  assert.equal(broker.logger.lines.length, 1);
});

test('clients that request metadata for other reasons are not logged', async () => {
  const broker = setUp();
  assert.equal(await ask(broker, { topics: null, allowAutoTopicCreation: false }, 100), 0, 'for all topics');
  assert.equal(await ask(broker, ofTopic('elsewhere')), 0, 'for topics that another broker leads');
  connect(broker);
  assert.equal(await ask(broker, ofTopic('absent')), 0, 'for a topic that is not there');
  connect(broker);
  const everyMs = Math.ceil((2 * withinMs) / requests);
  assert.equal(await ask(broker, ofTopic('here'), 100, everyMs), 0, 'seldom, as monitoring does');
});

test('a client that has connected once is recognized on any connection', async () => {
  const broker = setUp();
  const request = (key: number) =>
    new Request(new FakeExchange(new Uint8Array(0)), broker.peer, apiRow(key)!, 9, 1, 'fake', 0);
  for (const key of [apiKey.ApiVersions, apiKey.FindCoordinator, apiKey.InitProducerId]) {
    broker.services.lostClients!.started(request(key));
    assert.equal(broker.peer.hasArrived, false);
  }
  broker.services.lostClients!.started(request(apiKey.Produce));
  assert.equal(broker.peer.hasArrived, true);
  connect(broker);
  assert.equal(await ask(broker, ofTopic('here')), 0);
});
