import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreKey } from '#engine/base/restore.ts';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { alterUserScramCredentials } from '#engine/controller/apis/51-alter-user-scram-credentials.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import * as alterCredentialsCodec from '#engine/protocol/generated/alter-user-scram-credentials-request.js';
import type { RestoredTopic } from '#engine/protocol/generated/create-topics-request.js';
import * as createTopicsCodec from '#engine/protocol/generated/create-topics-request.js';
import { overTheWire } from '../../../golden/generated-codec.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

const tag = 0x4d52;
const topicId = 'OLW_-dMFRtW3H0fKVauU7w';

function restored(
  name: string,
  more: Partial<RestoredTopic> = {},
  configs: Record<string, string> = { [restoreKey]: 'x' },
) {
  const restoredTopic = { topicId, leaderEpoch: 100_003, nextProducerId: 5000n, ...more };
  return { ...assignedTopic(name, [[1]], configs), restoredTopic };
}

function create(fixture: DecisionFixture, ...topics: object[]) {
  return fixture.run(createTopics, 7, overTheWire(createTopicsCodec, { topics }, 7)).response.topics![0]!;
}

test('a restored topic keeps its ID only if the ID is unused and no broker is down', () => {
  const fixture = new DecisionFixture();
  assert.equal(create(fixture, restored('a')).topicId, topicId);
  const second = create(fixture, restored('b', { nextProducerId: 10n }));
  assert.deepEqual([second.errorCode, second.topicId === topicId], [0, false]);
  assert.equal(fixture.image.committed.producerIds?.nextProducerId, 5000n);
  const other = new DecisionFixture();
  other.apply([brokerRecord(2, true, 8)]);
  const third = create(other, restored('a'));
  assert.deepEqual([third.errorCode, third.topicId === topicId], [0, false]);
});

test('an invalid restore field is rejected, and nothing is written', () => {
  const fixture = new DecisionFixture();
  const count = fixture.records.length;
  const truncated = {
    ...restored('a'),
    restoredTopic: undefined,
    unknownTaggedFields: [{ tag, data: new Uint8Array(27) }],
  };
  for (const topics of [
    [restored('a', { leaderEpoch: -1 })],
    [restored('a', { leaderEpoch: 2 ** 31 - 1 })],
    [restored('a', { nextProducerId: 2n ** 63n - 1n })],
    [restored('a', {}, {})],
    [restored('a'), restored('b')],
    [truncated],
  ]) {
    assert.match(create(fixture, ...topics).errorMessage!, /^The topic cannot be restored: /);
  }
  assert.equal(fixture.records.length, count);
});

test('restored SCRAM keys must match their mechanism', () => {
  const codeOf = (keyBytes: number, iterations: number, isTruncated = false) => {
    const key = new Uint8Array(keyBytes);
    const extension = isTruncated
      ? { unknownTaggedFields: [{ tag, data: Uint8Array.of(0, 0, 16, 0, 33) }] }
      : { restoredKeys: { iterations, storedKey: key, serverKey: key } };
    const upsertion = { name: 'a', mechanism: 1, iterations: 0, salt: key, saltedPassword: key, ...extension };
    const request = overTheWire(alterCredentialsCodec, { upsertions: [upsertion] }, 0);
    const { response } = new DecisionFixture().run(alterUserScramCredentials, 0, request);
    return response.results![0]!.errorCode;
  };
  assert.equal(codeOf(32, 4096), errorCode.NONE);
  for (const code of [codeOf(64, 4096), codeOf(32, 1), codeOf(32, 4096, true)])
    assert.equal(code, errorCode.UNACCEPTABLE_CREDENTIAL);
});
