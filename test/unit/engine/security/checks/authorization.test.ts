/**
 * Compares every version of every check with the permissions that its row declares and docs/reference/apis.md lists.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import type { Api } from '#engine/broker/api.ts';
import { brokerApis } from '#engine/broker/handlers/table.ts';
import { privateApis } from '#engine/broker/private-apis/table.ts';
import { decidedApis } from '#engine/controller/api-calls.ts';
import { controllerApis } from '#engine/controller-access/listener/controller-table.ts';
import { hasErrorCode } from '#engine/metrics/error-codes.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Access } from '#engine/security/access.ts';
import { type Authorization, unchecked } from '#engine/security/checks/authorization.ts';
import type { AnyCheck } from '#engine/security/checks/check.ts';
import { anonymous } from '#engine/security/principal.ts';
import { readSchema } from '#tools/generate/output.ts';
import { makeSample, type SampleStyle } from '../../../../golden/message-samples.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

const messages = new Map(readSchema().messages.map((message) => [message.name, message]));
const styles: readonly SampleStyle[] = ['full', 'random-1', 'random-2', 'null'];

/** Decides authorization checks at random, and records them. */
class RecordingAccess implements Access {
  readonly isFree = false;
  readonly asked = new Set<string>();
  private readonly random: SeededRandom;
  /** How many of ten checks are allowed. */
  private readonly allowedOutOfTen: number;

  constructor(seed: number, mercy: number) {
    this.random = new SeededRandom(seed);
    this.allowedOutOfTen = mercy;
  }

  allows(operation: string, resource: string): boolean {
    this.asked.add(`${operation} on ${resource}`);
    return this.random.below(10) < this.allowedOutOfTen;
  }

  allowsSome(operation: string, resource: string): boolean {
    this.asked.add(`${operation} on some ${resource}`);
    return this.random.below(10) < this.allowedOutOfTen;
  }
}

async function sampleOf(
  key: number,
  kind: 'Request' | 'Response',
  version: number,
  style: SampleStyle,
  more: object = {},
): Promise<never> {
  const row = apiRow(key)!;
  const codec = await (kind === 'Request' ? row.loadRequest() : row.loadResponse());
  const writer = new Writer();
  codec.encode(writer, { ...makeSample(messages.get(`${row.name}${kind}`)!, version, style), ...more }, version);
  return codec.decode(new Reader(writer.toBytes()), version) as never;
}

/** A response without errors. */
function successful<T>(message: T): T {
  if (Array.isArray(message)) return message.map(successful) as T;
  if (typeof message !== 'object' || message === null || message instanceof Uint8Array) return message;
  const fields = Object.entries(message).map(([name, value]) => [name, name === 'errorCode' ? 0 : successful(value)]);
  return Object.fromEntries(fields);
}

const configs = [{ name: 'errors.deadletterqueue.topic.name', value: 'dlq.x' }];
const configResources = [2, 4, 32].map((resourceType) => ({
  resources: [{ resourceType, resourceName: 'x', configs }],
}));

const restoredTopic = { topicId: zeroUuid, leaderEpoch: 1, nextProducerId: 1n };
const toRestore = { topics: [{ name: 'x', restoredTopic }] };

/** Values that the generated samples lack. */
const variants: Readonly<Record<number, readonly object[]>> = {
  [apiKey.FindCoordinator]: [{ keyType: 0 }, { keyType: 1 }, { keyType: 2 }],
  [apiKey.InitProducerId]: [{}, { transactionalId: null }],
  [apiKey.CreateTopics]: [{}, { topics: [{ name: 'x', configs }] }, toRestore],
  [apiKey.AlterConfigs]: configResources,
  [apiKey.IncrementalAlterConfigs]: configResources,
};

/** Runs the check of an API on samples. Returns the permissions that it asked for. */
async function permissionsCheckedBy(key: number, check: AnyCheck, isPrivate = false): Promise<ReadonlySet<string>> {
  const { minVersion, maxVersion, name, flexibleFrom, loadResponse } = apiRow(key)!;
  const codec = await loadResponse();
  const all = new Set<string>();
  const written = (response: object, version: number): object => {
    const writer = new Writer();
    codec.encode(writer, response, version);
    return codec.decode(new Reader(writer.toBytes()), version);
  };
  for (let version = Math.max(minVersion, codec.lowestVersion); version <= maxVersion; version++) {
    // Only the flexible versions of a carrier can hold a private API.
    if (isPrivate && version < flexibleFrom!) continue;
    for (const [style, more] of styles.flatMap((each) =>
      (variants[key] ?? [{}]).map((more) => [each, more] as const),
    )) {
      if (version === 0 && 'keyType' in more && more.keyType !== 0) continue;
      // Tagged fields begin with version 5 of CreateTopics.
      if (version < 5 && more === toRestore) continue;
      for (const mercy of [0, 3, 7, 10]) {
        const access = new RecordingAccess(version, mercy);
        const checked = check(await sampleOf(key, 'Request', version, style, more), {
          access,
          principal: anonymous,
          version,
          topicName: (id) => `topic ${id}`,
        });
        const where = `${name} ${version}, ${style}`;
        if ('errorCode' in checked) {
          assert.ok(mercy < 10, where);
          // Error responses of the controller's APIs have their own form.
          if (!decidedApis.some((api) => api.key === key)) {
            const told = written({ errorCode: checked.errorCode }, version);
            if (version === maxVersion) assert.ok(hasErrorCode(told, checked.errorCode), where);
          }
        } else if ('response' in checked) {
          assert.ok(mercy < 10, where);
          written(checked.response, version);
        } else if (checked.complete !== undefined) {
          written(checked.complete({} as never), version);
          // The response must have as many groups as the request.
          const response = key === apiKey.OffsetFetch ? {} : await sampleOf(key, 'Response', version, 'full');
          written(checked.complete(successful(response) as never), version);
        }
        for (const each of access.asked) all.add(each);
      }
    }
  }
  return all;
}

/** The permissions that a row names beside the operation on each resource: 'unless Create on Cluster is allowed'. */
function namedBy({ needs }: Authorization): Set<string> {
  const named = new Set<string>();
  for (const { operation, resource, when } of needs.filter(({ isInHandler }) => !isInHandler)) {
    named.add(`${operation} on ${resource}`);
    for (const [, other] of when?.matchAll(/unless (\w+ on (?:some )?\w+) is allowed/g) ?? []) {
      named.add(other!.replace('some topic', 'some Topic'));
    }
  }
  return named;
}

const tables: readonly (readonly [string, readonly Pick<Api<never>, 'key' | 'authorize'>[]])[] = [
  ["brokers' listeners", brokerApis],
  ["controllers' listeners", controllerApis],
  ['the controller', decidedApis],
];

for (const [title, apis] of tables) {
  test(`CVE-2026-41115: each check requires exactly the permissions listed in the table of ${title}`, async () => {
    let count = 0;
    for (const { key, authorize } of apis) {
      if (authorize === 'atController' || authorize.check === unchecked) continue;
      const asked = await permissionsCheckedBy(key, authorize.check);
      assert.deepEqual([...asked].sort(), [...namedBy(authorize)].sort(), apiRow(key)!.name);
      count += 1;
    }
    assert.ok(count >= 10);
  });
}

test('each private API requires exactly the permissions listed in its row', async () => {
  const checked = privateApis.filter(({ authorize }) => authorize.check !== unchecked);
  assert.ok(checked.length >= 5);
  for (const { name, carrierKey, authorize } of checked) {
    assert.deepEqual(
      [...(await permissionsCheckedBy(carrierKey, authorize.check, true))].sort(),
      [...namedBy(authorize)].sort(),
      name,
    );
  }
});
