import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkRule } from '#features/embed/faults/rule.ts';
import fc from '../../../../support/samples/fast-check.ts';

const lose = { effect: 'lose-response' };

test('an invalid rule is refused with a message that begins with the field', () => {
  const cases: [unknown, RegExp][] = [
    [null, /^a fault rule must be an object/],
    [{}, /^effect: one of/],
    [{ effect: 'lose-respons' }, /^effect: .*lose-response/],
    [{ effect: { error: 6, delayMs: 1 } }, /^effect: one of/],
    [{ effect: { delay: 1 } }, /^effect\.delay: .*delayMs/],
    [{ effect: { delayMs: -1 } }, /^effect\.delayMs: an integer/],
    [{ ...lose, topics: ['a'] }, /^topics: .*topic/],
    [{ ...lose, api: 'produce' }, /^api: .*Produce/],
    [{ ...lose, api: 'AlterPartition' }, /^api: unknown client API/],
    [{ ...lose, topic: '' }, /^topic: a non-empty string/],
    [{ ...lose, partition: 0 }, /^partition: it needs a topic/],
    [{ ...lose, topic: 'a', partition: '0' }, /^partition: an integer/],
    [{ ...lose, times: 0 }, /^times: an integer from 1/],
    [{ ...lose, api: 'Heartbeat', topic: 'a' }, /^topic: Heartbeat requests cannot/],
    [{ ...lose, api: 'Produce', group: 'a' }, /^group: Produce requests cannot/],
    [{ ...lose, api: 'CreateTopics', topic: 'a', partition: 0 }, /^partition: CreateTopics requests cannot/],
    [{ effect: { error: 6 } }, /^api: a rule with an error/],
    [{ api: 'CreateAcls', effect: { error: 6 } }, /^effect: CreateAcls cannot/],
    [{ api: 'Fetch', effect: { error: 0 } }, /^effect\.error: 0 is not/],
    [{ api: 'Fetch', effect: { error: 'toString' } }, /^effect\.error: toString is not/],
    [{ api: 'Fetch', effect: { error: 'NOT_LEADER_OR_FOLOWER' } }, /^effect\.error: .*NOT_LEADER_OR_FOLLOWER/],
  ];
  for (const [rule, message] of cases) assert.throws(() => checkRule(rule), { name: 'RangeError', message });
});

test('an error is given by name or code, and null means unset', () => {
  for (const error of ['NOT_LEADER_OR_FOLLOWER', 6]) {
    const { effect, topic } = checkRule({ api: 'Produce', topic: null, effect: { error } });
    assert.deepEqual([effect, topic], [{ kind: 'error', code: 6 }, undefined]);
  }
});

test('any JSON yields a rule or a RangeError', () => {
  const names = fc.constantFrom('api', 'topic', 'partition', 'group', 'clientId', 'times', 'effect');
  const effect = fc.dictionary(fc.constantFrom('error', 'delayMs'), fc.jsonValue());
  const value = fc.oneof(fc.jsonValue(), effect, fc.constantFrom('Produce', 'lose-response', 1));
  fc.assert(
    fc.property(fc.oneof(fc.jsonValue(), fc.dictionary(names, value)), (given) => {
      try {
        assert.equal(typeof checkRule(given).effect.kind, 'string');
      } catch (error) {
        assert.ok(error instanceof RangeError, String(error));
      }
    }),
    { numRuns: 500 },
  );
});
