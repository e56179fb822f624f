import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namePattern, topicPattern } from '#cli/kit/name-pattern.ts';
import { CommandError } from '#features/common/command-error.ts';

test('Java regular expressions must match the whole name', () => {
  const fits = (text: string, name: string): boolean => namePattern(text).test(name);
  assert.ok(fits('orders, bills', 'bills'));
  assert.ok(!fits('orders', 'orders-2'));
  assert.ok(fits(String.raw`\Qa.b\E`, 'a.b') && !fits(String.raw`\Qa.b\E`, 'axb'));
  assert.ok(fits('[a-z&&[^b]]+', 'acd') && !fits('[a-z&&[^b]]+', 'abc'));
  assert.ok(topicPattern('(?i)ORDERS').test('orders'));
});

test('an expression that is invalid, or takes too long, is refused', () => {
  assert.throws(() => namePattern('('), new CommandError('( is an invalid regex.'));
  assert.throws(() => topicPattern('('), CommandError);
  assert.throws(() => namePattern('(a+)+b').test('a'.repeat(200)), /takes too long to match a/);
});
