import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterClientQuotas } from '#engine/controller/apis/49-alter-client-quotas.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

test('a quota is validated when it is set, and recorded only if it changes', () => {
  const fixture = new DecisionFixture();
  /** Returns the error code and the number of records. A null value removes the quota. */
  const alter = (value: number | null, validateOnly = false): unknown[] => {
    const ops = [{ key: 'producer_byte_rate', value: value ?? 0, remove: value === null }];
    const entries = [{ entity: [{ entityType: 'user', entityName: 'ann' }], ops }];
    const { response, records } = fixture.run(alterClientQuotas, 1, { entries, validateOnly });
    return [response.entries![0].errorCode, records.length];
  };
  assert.deepEqual(alter(-5), [errorCode.INVALID_REQUEST, 0]);
  assert.deepEqual(alter(1000, true), [0, 0]);
  for (const value of [1000, 2000, null]) {
    assert.deepEqual(alter(value), [0, 1]);
    assert.deepEqual(alter(value), [0, 0]);
  }
});
