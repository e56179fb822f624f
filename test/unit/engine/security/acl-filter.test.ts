import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aclAny, aclMatch, aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { type AclBindingFilter, aclProblem, isKnownFilter, matches, onlyMatch } from '#engine/security/acl-filter.ts';

const acl = {
  resourceType: aclResource.Topic,
  resourceName: 'orders',
  patternType: aclPattern.literal,
  principal: 'User:ann',
  host: '10.0.0.1',
  operation: aclOperation.Write,
  permissionType: aclPermission.allow,
};
const exact: AclBindingFilter = {
  resourceTypeFilter: acl.resourceType,
  resourceNameFilter: acl.resourceName,
  patternTypeFilter: acl.patternType,
  principalFilter: acl.principal,
  hostFilter: acl.host,
  operation: acl.operation,
  permissionType: acl.permissionType,
};
/** Each field of a filter, with another value and the one that matches all. */
const fields = [
  ['resourceTypeFilter', aclResource.Group, aclAny],
  ['resourceNameFilter', '*', null],
  ['patternTypeFilter', aclPattern.prefixed, aclAny],
  ['principalFilter', 'User:*', null],
  ['hostFilter', '*', null],
  ['operation', aclOperation.All, aclAny],
  ['permissionType', aclPermission.deny, aclAny],
] as const;

test('a filter matches an ACL only if each of its fields is equal or open', () => {
  assert.equal(matches(exact, { id: '1', ...acl }), true);
  for (const [field, other, open] of fields) {
    assert.equal(matches({ ...exact, [field]: other }, { id: '1', ...acl }), false, field);
    assert.equal(matches({ ...exact, [field]: open }, { id: '1', ...acl }), true, field);
  }
});

test('the pattern type MATCH finds every ACL that applies to a resource', () => {
  const found = (patternType: number): string[] =>
    ['*', 'ord', 'orders', 'orders-2'].filter((resourceName) => {
      return matches({ ...exact, patternTypeFilter: aclMatch }, { id: '1', ...acl, patternType, resourceName });
    });
  assert.deepEqual(found(aclPattern.literal), ['*', 'orders']);
  assert.deepEqual(found(aclPattern.prefixed), ['ord', 'orders']);
});

test('only a filter without open fields names a single ACL', () => {
  assert.deepEqual(onlyMatch(exact), acl);
  assert.equal(onlyMatch({ ...exact, patternTypeFilter: aclMatch }), null);
  for (const [field, , open] of fields) assert.equal(onlyMatch({ ...exact, [field]: open }), null, field);
});

test('a filter with an unknown code is invalid', () => {
  assert.equal(isKnownFilter({ ...exact, patternTypeFilter: aclMatch }), true);
  for (const [field] of fields.filter(([, , open]) => open === aclAny)) {
    assert.equal(isKnownFilter({ ...exact, [field]: aclAny }), true, field);
    assert.equal(isKnownFilter({ ...exact, [field]: 99 }), false, field);
  }
});

test('an ACL needs specific codes, a name, a typed principal and a host', () => {
  assert.equal(aclProblem(acl), null);
  for (const field of ['resourceType', 'patternType', 'operation', 'permissionType']) {
    assert.equal(aclProblem({ ...acl, [field]: aclAny }), `Invalid ${field} 1`);
  }
  assert.match(aclProblem({ ...acl, resourceName: '' })!, /empty resource name/);
  assert.match(aclProblem({ ...acl, principal: 'ann' })!, /Could not parse principal/);
  assert.match(aclProblem({ ...acl, host: '' })!, /Host pattern/);
});
