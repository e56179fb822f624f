import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import {
  decodeIncrementalAlterConfigsRequest,
  encodeIncrementalAlterConfigsRequest,
} from '#engine/protocol/generated/incremental-alter-configs-request.js';
import {
  encodeIncrementalAlterConfigsResponse,
  type IncrementalAlterConfigsResponse,
} from '#engine/protocol/generated/incremental-alter-configs-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { assertProportional } from '../../../../support/nodes/growth.ts';
import { Aborted, FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

const topic = 2;
const brokerType = 4;
const logger = 8;
const { INVALID_REQUEST, INVALID_CONFIG, POLICY_VIOLATION } = errorCode;

const resource = (resourceType: number, resourceName: string, ...names: string[]) => ({
  resourceType,
  resourceName,
  configs: names.map((name) => ({ name, configOperation: 0, value: '1' })),
});

/** Creates broker 1, whose controller rejects every resource with POLICY_VIOLATION, in reverse order. */
function brokerOf(seen: string[][], properties: Readonly<Record<string, string>> = {}): FakeBroker {
  const broker = new FakeBroker({ properties });
  broker.onForward = (body) => {
    const { resources } = decodeIncrementalAlterConfigsRequest(new Reader(body), 1);
    seen.push(resources.map(({ resourceName }) => resourceName));
    const responses = resources.map(({ resourceType, resourceName }) => ({
      errorCode: POLICY_VIOLATION,
      errorMessage: 'by the controller',
      resourceType,
      resourceName,
    }));
    const writer = new Writer();
    encodeIncrementalAlterConfigsResponse(writer, { responses: responses.reverse() }, 1);
    return writer.toBytes();
  };
  return broker;
}

async function alter(broker: FakeBroker, resources: readonly object[]) {
  const request = { resources, validateOnly: false };
  const { responses } = (await broker.call(
    apiKey.IncrementalAlterConfigs,
    1,
    request,
  )) as IncrementalAlterConfigsResponse;
  return responses.map((each) => [each.resourceName, each.errorCode, each.errorMessage]);
}

test('a request that only the controller can handle is forwarded unchanged', async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen);
  const resources = [resource(topic, 't', 'a'), resource(brokerType, '1', 'a'), resource(brokerType, '', 'a')];
  const responses = await alter(broker, resources);
  assert.deepEqual(seen, [['t', '1', '']]);
  assert.deepEqual(
    responses.map(([, code]) => code),
    [POLICY_VIOLATION, POLICY_VIOLATION, POLICY_VIOLATION],
  );
});

test('results keep the request order when some resources are rejected locally and others are forwarded', async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen);
  const twice = resource(brokerType, '7', 'a');
  const responses = await alter(broker, [
    resource(topic, 't', 'a'),
    resource(brokerType, '2', 'a'),
    resource(topic, 'u', 'a'),
    resource(brokerType, 'x', 'a'),
    resource(logger, '1', 'no.such'),
    resource(brokerType, '3', 'a', 'a'),
    twice,
    twice,
  ]);
  assert.deepEqual(seen, [['t', 'u']]);
  assert.deepEqual(responses, [
    ['t', POLICY_VIOLATION, 'by the controller'],
    ['2', INVALID_REQUEST, 'Unexpected broker id, expected 1, but received 2'],
    ['u', POLICY_VIOLATION, 'by the controller'],
    ['x', INVALID_REQUEST, 'Node id must be an integer, but it is: x'],
    ['1', INVALID_CONFIG, 'Logger no.such does not exist!'],
    ['3', INVALID_REQUEST, 'Error due to duplicate config keys'],
    ['7', INVALID_REQUEST, 'Each resource must appear at most once.'],
    ['7', INVALID_REQUEST, 'Each resource must appear at most once.'],
  ]);
});

test("duplicate keys and null values are rejected locally, since Apache Kafka's controller accepts them", async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen);
  const without = (...operations: number[]) => ({
    ...resource(topic, 't'),
    configs: operations.map((configOperation, i) => ({ name: `k${i}`, configOperation, value: null })),
  });
  const [set, remove, append] = [0, 1, 2];
  const refused = [
    [resource(topic, 't', 'a', 'a'), 'Error due to duplicate config keys'],
    [without(set, remove, append), 'Null value not supported for : k0, k2'],
  ] as const;
  for (const [asked, why] of refused) assert.deepEqual(await alter(broker, [asked]), [['t', INVALID_REQUEST, why]]);
  assert.deepEqual(seen, []);
  await alter(broker, [without(remove)]);
  assert.deepEqual(seen, [['t']]);
});

test('a broker rejects invalid dynamic configs without contacting the controller', async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen);
  const change = (name: string, value: string) => ({ ...resource(brokerType, '1'), configs: [{ name, value }] });
  const refused = [
    [change('num.io.threads', '100'), /not be greater than double the current value 8$/],
    [change('log.cleaner.threads', '1000'), /dedupe\.buffer\.size/],
  ] as const;
  for (const [asked, why] of refused) {
    const [[, code, message]] = await alter(broker, [asked]);
    assert.equal(code, INVALID_REQUEST);
    assert.match(String(message), why);
  }
  assert.deepEqual(seen, []);
  await alter(broker, [change('log.cleaner.threads', '2')]);
  assert.deepEqual(seen, [['1']]);
});

test('cluster-wide configs are validated against the settings of the receiving broker', async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen, { 'num.replica.fetchers': '4' });
  const fetchers = (value: string) => [
    { ...resource(brokerType, ''), configs: [{ name: 'num.replica.fetchers', value }] },
  ];
  const [[, code, message]] = await alter(broker, fetchers('9'));
  assert.equal(code, INVALID_REQUEST);
  assert.match(String(message), /not be greater than double the current value 4$/);
  assert.deepEqual(seen, []);
  await alter(broker, fetchers('8'));
  assert.deepEqual(seen, [['']]);
});

test('the controller is not contacted if the broker has handled every resource', async () => {
  const seen: string[][] = [];
  const broker = brokerOf(seen);
  const responses = await alter(broker, [
    resource(brokerType, '2', 'a'),
    resource(logger, '1'),
    resource(logger, '2', 'a'),
  ]);
  assert.deepEqual(seen, []);
  assert.deepEqual(
    responses.map(([, code]) => code),
    [INVALID_REQUEST, 0, INVALID_REQUEST],
  );
});

test('the connection is closed if the request is malformed or the controller does not respond', async () => {
  const broker = brokerOf([]);
  const unreadable = await broker.sendRaw(apiKey.IncrementalAlterConfigs, 1, Buffer.from([9]));
  await unreadable.finished;
  assert.equal(unreadable.abortReason, 'malformed request');
  broker.onForward = () => null;
  await assert.rejects(alter(broker, [resource(topic, 't', 'a')]), Aborted);
  await assert.rejects(alter(broker, [resource(topic, 't', 'a'), resource(brokerType, '2', 'a')]), Aborted);
});

test('a very long resource name gets an error, or closes the connection if it cannot be re-encoded', async () => {
  const broker = brokerOf([]);
  const longest = 'x'.repeat(32_767);
  const [response] = await alter(broker, [resource(brokerType, longest, 'a')]);
  assert.deepEqual(response!.slice(0, 2), [longest, INVALID_REQUEST]);
  assert.match(String(response![2]), /^Node id must be an integer, but it is: x+\.\.\.$/);
  const writer = new Writer();
  const request = { resources: [resource(brokerType, longest, 'a')], validateOnly: false };
  encodeIncrementalAlterConfigsRequest(writer, request, 1);
  const body = writer.toBytes().slice();
  // Invalid UTF-8 is decoded as U+FFFD, which takes three bytes.
  body[100] = 0xff;
  const exchange = await broker.sendRaw(apiKey.IncrementalAlterConfigs, 1, body);
  await exchange.finished;
  assert.match(String(exchange.abortReason), /the response cannot be encoded/);
  assert.deepEqual(broker.logger.lines, []);
});

test('cost is linear in the number of resources, whether they are rejected locally or forwarded', async () => {
  const broker = brokerOf([]);
  const many = (type: number, count: number) => Array.from({ length: count }, (_, id) => resource(type, `${id + 2}`));
  await assertProportional(2000, async (count) => {
    const responses = await alter(broker, many(brokerType, count));
    assert.ok(responses.length === count && responses.every(([, code]) => code === INVALID_REQUEST));
  });
  await assertProportional(2000, async (count) => {
    const responses = await alter(broker, [...many(topic, count), resource(brokerType, '2')]);
    assert.ok(responses.length === count + 1 && responses.slice(0, -1).every(([, code]) => code === POLICY_VIOLATION));
  });
});

test("a group's dead-letter topic is rejected unless its name has the configured prefix", async () => {
  const seen: string[][] = [];
  const groups = ['failed', 'dlq.failed', ''].map((value) => ({
    resourceType: 32,
    resourceName: `to ${value}`,
    configs: [{ name: 'errors.deadletterqueue.topic.name', configOperation: 0, value }],
  }));
  await alter(brokerOf(seen), groups);
  await alter(brokerOf(seen, { 'errors.deadletterqueue.topic.name.prefix': 'fail' }), groups);
  assert.deepEqual(seen, [
    ['to dlq.failed', 'to '],
    ['to failed', 'to '],
  ]);
});
