import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionRequest } from '#engine/broker/transaction-requests.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import { Writer } from '#engine/protocol/writer.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

async function init(broker: FakeBroker, version: number, message: object) {
  const request = { transactionalId: null, transactionTimeoutMs: 0, ...message };
  const response = (await broker.call(apiKey.InitProducerId, version, request)) as InitProducerIdResponse;
  return [response.errorCode, response.producerId, response.producerEpoch];
}

test('every version allocates consecutive IDs with epoch 0', async () => {
  const broker = new FakeBroker();
  for (let version = 0; version <= 6; version++) {
    assert.deepEqual(await init(broker, version, {}), [0, BigInt(version), 0]);
  }
});

test('an idempotent producer gets a new ID and epoch 0, even if it supplies its current ones', async () => {
  const broker = new FakeBroker();
  assert.deepEqual(await init(broker, 5, { producerId: 77n, producerEpoch: 32767 }), [0, 0n, 0]);
});

test('an id without an epoch, or an epoch without an id, is invalid', async () => {
  const broker = new FakeBroker();
  const refused = [errorCode.INVALID_REQUEST, -1n, -1];
  assert.deepEqual(await init(broker, 5, { producerId: 77n }), refused);
  assert.deepEqual(await init(broker, 5, { producerEpoch: 3 }), refused);
  assert.deepEqual(await init(broker, 5, { transactionalId: 'x', transactionTimeoutMs: 1, producerEpoch: 3 }), refused);
});

test('a transactional ID is validated and passed to its coordinator, with a new producer ID if needed', async () => {
  const calls: TransactionRequest['call'][] = [];
  const broker = new FakeBroker({
    transactions: (_owner, { call }) => {
      calls.push(call);
      const needsProducerId = calls.length === 1;
      return { errorCode: 0, reply: { errorCode: 0, producerId: 42n, epoch: 7, needsProducerId } };
    },
  });
  const ask = (transactionalId: string, transactionTimeoutMs: number) =>
    init(broker, 5, { transactionalId, transactionTimeoutMs });
  assert.equal((await ask('', -1))[0], errorCode.INVALID_REQUEST);
  assert.equal((await ask('x', 0))[0], errorCode.INVALID_TRANSACTION_TIMEOUT);
  assert.equal((await ask('x', 900_001))[0], errorCode.INVALID_TRANSACTION_TIMEOUT);
  assert.equal((await ask('x', 900_000))[0], errorCode.NOT_COORDINATOR);
  broker.addTopic('__transaction_state', { isInternal: true });
  assert.deepEqual(await ask('x', 900_000), [0, 42n, 7]);
  assert.deepEqual(
    calls.map((call) => 'freshProducerId' in call && call.freshProducerId),
    [null, 0n],
  );
});

test('a transactional ID is rejected if decoding its invalid UTF-8 makes it too long', async () => {
  const broker = new FakeBroker();
  const noUtf8 = new Uint8Array(12_000).fill(0xff);
  const body = new Writer();
  body.int16(noUtf8.length);
  body.raw(noUtf8);
  body.int32(1000);
  const exchange = await broker.sendRaw(apiKey.InitProducerId, 0, body.toBytes());
  const response = (await broker.decode(apiKey.InitProducerId, 0, exchange)) as InitProducerIdResponse;
  assert.equal(response.errorCode, errorCode.INVALID_REQUEST);
});

test('a transactional ID with another coordinator gets NOT_COORDINATOR', async () => {
  const broker = new FakeBroker();
  broker.addTopic('__transaction_state', { isInternal: true, state: { leader: 2 } });
  const response = await init(broker, 5, { transactionalId: 'x', transactionTimeoutMs: 1000 });
  assert.equal(response[0], errorCode.NOT_COORDINATOR);
  assert.equal(broker.nextProducerId, 0n);
});
