import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreKey } from '../../../../engine/base/restore.ts';
import { createTopics } from '../../../../engine/controller/apis/19-create-topics.ts';
import { alterUserScramCredentials } from '../../../../engine/controller/apis/51-alter-user-scram-credentials.ts';
import { errorCode } from '../../../../engine/protocol/errors.ts';
import {
  type RestoredTopic,
  restoredKeysField,
  restoredTopicField,
} from '../../../../engine/protocol/restore-fields.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

const topicId = 'OLW_-dMFRtW3H0fKVauU7w';

function restored(
  name: string,
  more: Partial<RestoredTopic> = {},
  configs: Record<string, string> = { [restoreKey]: 'x' },
) {
  const unknownTaggedFields = restoredTopicField({ topicId, leaderEpoch: 100_003, nextProducerId: 5000n, ...more });
  return { ...assignedTopic(name, [[1]], configs), unknownTaggedFields };
}

function create(fixture: DecisionFixture, ...topics: object[]) {
  return fixture.run(createTopics, 7, { topics, validateOnly: false }).response.topics![0]!;
}

test('a restored topic keeps its id only if that is free and no broker is away, and producer ids never fall', () => {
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

test('a field of a restore that makes no sense is refused, and nothing is written', () => {
  const fixture = new DecisionFixture();
  const count = fixture.records.length;
  const [field] = restored('a').unknownTaggedFields;
  for (const topics of [
    [restored('a', { leaderEpoch: -1 })],
    [restored('a', { leaderEpoch: 2 ** 31 - 1 })],
    [restored('a', { nextProducerId: 2n ** 63n - 1n })],
    [restored('a', {}, {})],
    [restored('a'), restored('b')],
    [{ ...restored('a'), unknownTaggedFields: [{ ...field, data: field!.data.subarray(1) }] }],
  ]) {
    assert.match(create(fixture, ...topics).errorMessage!, /^The topic cannot be restored: /);
  }
  assert.equal(fixture.records.length, count);
});

test('restored keys must fit their mechanism', () => {
  const codeOf = (keyBytes: number, iterations: number, skippedBytes = 0) => {
    const key = new Uint8Array(keyBytes);
    const fields = restoredKeysField({ iterations, storedKey: key, serverKey: key });
    const unknownTaggedFields = fields.map(({ tag, data }) => ({ tag, data: data.subarray(skippedBytes) }));
    const upsertion = { name: 'a', mechanism: 1, iterations: 0, salt: key, saltedPassword: key, unknownTaggedFields };
    const { response } = new DecisionFixture().run(alterUserScramCredentials, 0, {
      upsertions: [upsertion],
      deletions: [],
    });
    return response.results![0]!.errorCode;
  };
  assert.equal(codeOf(32, 4096), errorCode.NONE);
  for (const code of [codeOf(64, 4096), codeOf(32, 1), codeOf(32, 4096, 3)])
    assert.equal(code, errorCode.UNACCEPTABLE_CREDENTIAL);
});
