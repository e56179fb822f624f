import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accessLimits } from '#engine/base/limits.ts';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { type AuditedDecision, Authorizer } from '#engine/security/authorizer.ts';
import { userAt } from '../../../support/samples/random-acls.ts';

const settings = { superUsers: new Set(['User:root']), allowsIfNoAclFound: false };

function rule(id: string, more: Partial<StandardAcl> = {}): StandardAcl {
  return {
    id,
    resourceType: aclResource.Topic,
    resourceName: 'orders',
    patternType: aclPattern.literal,
    principal: 'User:ann',
    host: '*',
    operation: aclOperation.Write,
    permissionType: aclPermission.allow,
    ...more,
  };
}

test('before the ACLs are read, only super users may do anything', () => {
  const authorizer = new Authorizer({ ...settings, allowsIfNoAclFound: true });
  assert.equal(authorizer.accessOf(userAt('root', '10.0.0.1')).allows('Write', 'Topic', 'orders'), true);
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  assert.equal(access.allows('Write', 'Topic', 'orders'), false);
  assert.equal(access.allowsSome('Write', 'Topic'), false);
  authorizer.apply({ all: true, set: [], removed: [] });
  assert.equal(access.allows('Write', 'Topic', 'orders'), true);
});

test('a cached decision is invalidated when its ACL is deleted', () => {
  const authorizer = new Authorizer(settings);
  authorizer.apply({ all: true, set: [rule('1')], removed: [] });
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  for (let i = 0; i < 2; i++) assert.equal(access.allows('Write', 'Topic', 'orders'), true);
  assert.equal(access.allowsSome('Write', 'Topic'), true);
  authorizer.apply({ all: false, set: [], removed: ['1'] });
  assert.equal(access.allows('Write', 'Topic', 'orders'), false);
  assert.equal(access.allowsSome('Write', 'Topic'), false);
  authorizer.apply({ all: false, set: [rule('2')], removed: [] });
  assert.equal(access.allows('Write', 'Topic', 'orders'), true);
  authorizer.apply({ all: false, set: [rule('2', { permissionType: aclPermission.deny })], removed: [] });
  assert.equal(access.allows('Write', 'Topic', 'orders'), false);
  authorizer.apply({ all: true, set: [], removed: [] });
  assert.deepEqual([...authorizer.currentAcls()], []);
});

test('each check is audited, even if its decision was cached', () => {
  const audited: AuditedDecision[] = [];
  const authorizer = new Authorizer(settings, (decision) => audited.push(decision));
  authorizer.apply({ all: true, set: [], removed: [] });
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  for (let i = 0; i < 2; i++) access.allows('Read', 'Group', 'readers');
  const request = { principal: 'User:ann', host: '10.0.0.1', operation: 'Read', resource: 'Group', name: 'readers' };
  assert.deepEqual(audited, [
    { ...request, isAllowed: false },
    { ...request, isAllowed: false },
  ]);
});

test('a check that only filters a response never audits a denial', () => {
  const audited: string[] = [];
  const authorizer = new Authorizer(settings, ({ operation, isAllowed }) => audited.push(`${operation} ${isAllowed}`));
  authorizer.apply({ all: true, set: [rule('1')], removed: [] });
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  access.allows('Write', 'Topic', 'orders', 'ifAllowed');
  access.allows('Write', 'Topic', 'orders', 'never');
  access.allows('Delete', 'Topic', 'orders', 'ifAllowed');
  access.allows('Delete', 'Topic', 'orders', 'never');
  access.allowsSome('Delete', 'Topic');
  assert.deepEqual(audited, ['Write true']);
});

test('a cached decision holds only for the same user at the same address', () => {
  const clients = [
    ['ann', '10.0.0.1', true],
    ['ann', '10.0.0.2', false],
    ['bob', '10.0.0.1', false],
  ] as const;
  for (const order of [clients, clients.toReversed()]) {
    const authorizer = new Authorizer(settings);
    authorizer.apply({ all: true, set: [rule('1', { host: '10.0.0.1' })], removed: [] });
    for (const [user, host, isAllowed] of [...order, ...order]) {
      const access = authorizer.accessOf(userAt(user, host));
      assert.equal(access.allows('Write', 'Topic', 'orders'), isAllowed, `${user} at ${host}`);
      assert.equal(access.allowsSome('Write', 'Topic'), isAllowed, `${user} at ${host}`);
    }
  }
});

test('a cached decision holds only for the same operation, resource type and name', () => {
  const authorizer = new Authorizer(settings);
  authorizer.apply({ all: true, set: [rule('1')], removed: [] });
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  for (let i = 0; i < 2; i++) {
    assert.equal(access.allows('Write', 'Topic', 'orders'), true);
    assert.equal(access.allows('Read', 'Topic', 'orders'), false);
    assert.equal(access.allows('Write', 'TransactionalId', 'orders'), false);
    assert.equal(access.allows('Write', 'Topic', 'payments'), false);
    assert.equal(access.allowsSome('Write', 'Topic'), true);
    assert.equal(access.allows('Write', 'Topic', ''), false);
  }
});

test("a user's connections from one address share decisions, except those about very long names", (t) => {
  const authorizer = new Authorizer(settings);
  authorizer.apply({ all: true, set: [], removed: [] });
  const { mock: decisions } = t.mock.method(authorizer, 'decide');
  const decisionsFor = (name: string): number => {
    decisions.resetCalls();
    for (let i = 0; i < 3; i++) authorizer.accessOf(userAt('ann', '10.0.0.1')).allows('Read', 'Group', name);
    return decisions.callCount();
  };
  assert.equal(decisionsFor('g'.repeat(accessLimits.nameLength)), 1);
  assert.equal(decisionsFor('g'.repeat(accessLimits.nameLength + 1)), 3);
});

test('a connection follows ACL changes after its client has left the full cache', () => {
  const authorizer = new Authorizer(settings);
  authorizer.apply({ all: true, set: [rule('1')], removed: [] });
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  assert.equal(access.allows('Write', 'Topic', 'orders'), true);
  for (let i = 0; i < accessLimits.clients; i++) authorizer.accessOf(userAt(`user-${i}`, '10.0.0.1'));
  assert.notEqual(authorizer.accessOf(userAt('ann', '10.0.0.1')), access);
  authorizer.apply({ all: false, set: [], removed: ['1'] });
  assert.equal(access.allows('Write', 'Topic', 'orders'), false);
});

test('a client may use some topic unless each of its allow ACLs is overridden', () => {
  /** `+` allows and `-` denies a name, which is a prefix if it ends with `…`. */
  const cases = [
    [['+a'], true],
    [['+a…'], true],
    [['+a', '-b'], true],
    [['+a…', '-a'], true],
    [['+a…', '-ab…'], true],
    [['+*', '-h…', '-*…'], true],
    [['+a', '-a'], false],
    [['+a', '-*'], false],
    [['+a…', '-*'], false],
    [['+ab', '-a…'], false],
    [['+ab…', '-a…'], false],
  ] as const;
  for (const [texts, isAllowed] of cases) {
    const set = texts.map((text) =>
      rule(text, {
        permissionType: text.startsWith('+') ? aclPermission.allow : aclPermission.deny,
        patternType: text.endsWith('…') ? aclPattern.prefixed : aclPattern.literal,
        resourceName: text.slice(1).replace('…', ''),
      }),
    );
    const authorizer = new Authorizer(settings);
    authorizer.apply({ all: true, set, removed: [] });
    const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
    assert.equal(access.allowsSome('Write', 'Topic'), isAllowed, texts.join(' '));
    assert.equal(access.allowsSome('Read', 'Topic'), false, texts.join(' '));
  }
});

test('decisions about several resources are all cached', (t) => {
  const authorizer = new Authorizer(settings);
  authorizer.apply({ all: true, set: [], removed: [] });
  const { mock: decisions } = t.mock.method(authorizer, 'decide');
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  for (const name of 'abab') access.allows('Read', 'Topic', name);
  assert.equal(decisions.callCount(), 2);
});

test('the authorizer holds on to a client only while it has cached decisions', (t) => {
  const authorizer = new Authorizer(settings);
  const access = authorizer.accessOf(userAt('ann', '10.0.0.1'));
  access.allows('Read', 'Topic', 'orders');
  const { mock: visits } = t.mock.method(access as typeof access & { forget(): void }, 'forget');
  for (let i = 0; i < 3; i++) authorizer.apply({ all: false, set: [rule(`${i}`)], removed: [] });
  assert.equal(visits.callCount(), 1);
});
