import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Rule, warningToAdd, warningToDelete } from '#features/gateway/console-ui/lock-out.ts';

const rule = (fields: Partial<Rule> = {}): Rule => ({
  resource_type: 'TOPIC',
  resource_name: 'orders',
  pattern_type: 'LITERAL',
  principal: 'User:alice',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW',
  ...fields,
});
const prefix = (name: string) => rule({ resource_name: name, pattern_type: 'PREFIXED' });
const all = rule({ resource_name: '*' });

test('adding the first ACL to an open resource shows a warning', () => {
  const warn = (added: Rule, rules: readonly Rule[], isOpenWithoutRule: boolean | null = true) =>
    warningToAdd(added, { rules, isOpenWithoutRule });
  assert.match(warn(rule(), []), /^Everybody can use topic orders now/);
  assert.match(warn(rule(), [], null), /^If the brokers have allow\.everyone\.if\.no\.acl\.found=true, everybody/);
  assert.equal(warn(rule(), [], false), '');
  assert.equal(warn(rule({ principal: 'User:*', operation: 'ALL' }), []), '');
  for (const known of [rule({ principal: 'User:bob' }), all, prefix('ord')]) assert.equal(warn(rule(), [known]), '');
  for (const known of [rule({ resource_type: 'GROUP' }), prefix('orders-'), rule({ resource_name: 'order' })])
    assert.notEqual(warn(rule(), [known]), '');
  assert.notEqual(warn(prefix('ord'), [rule()]), '', 'other topics may begin in the same way');
  assert.notEqual(warn(all, [prefix('a'), rule()]), '');
});

test('an ACL that denies all users shows a warning, whatever the broker config', () => {
  const denial = rule({ principal: 'User:*', permission: 'DENY' });
  const set = { rules: [rule()], isOpenWithoutRule: false };
  assert.match(warningToAdd(denial, set), /^This denies read on topic orders to all users except super users/);
  assert.equal(warningToAdd({ ...denial, principal: 'User:bob' }, set), '');
  assert.equal(warningToAdd({ ...denial, host: '192.0.2.1' }, set), '');
});

test('deleting the last ACL of a resource shows a warning if that opens it to all users', () => {
  const last = rule();
  assert.match(warningToDelete(last, { rules: [last], isOpenWithoutRule: true }), /^Everybody can use topic orders/);
  assert.equal(warningToDelete(last, { rules: [last], isOpenWithoutRule: false }), '');
  assert.equal(warningToDelete(last, { rules: [last, all], isOpenWithoutRule: true }), '');
});
