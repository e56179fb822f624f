import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressBytes } from '#engine/base/host-address.ts';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission } from '#engine/security/acl-codes.ts';
import { AclIndex, requesterAt } from '#engine/security/acl-index.ts';
import { assertProportional } from '../../../support/nodes/growth.ts';
import { randomAcl, randomRequest } from '../../../support/samples/random-acls.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

const seed = Number(process.env.MILLRACE_SEED ?? 18);

/** Compares the first bits of addresses as text. */
function isFrom(host: string, wanted: string): boolean {
  if (!wanted.includes('/')) return wanted === '*' || wanted === host;
  const [network = '', length = ''] = wanted.split('/');
  const [all, first] = [host, network].map((address) =>
    Array.from(addressBytes(address) ?? [], (byte) => byte.toString(2).padStart(8, '0')).join(''),
  );
  const isPossible = first !== '' && Number(length) <= first!.length && !network.startsWith('::ffff:');
  return isPossible && all!.length === first!.length && all!.startsWith(first!.slice(0, Number(length)));
}

/** The decision of a plain list of ACLs; null if no ACL matches the resource. */
function naive(
  rules: Iterable<StandardAcl>,
  principal: string,
  host: string,
  operation: number,
  type: number,
  name: string,
) {
  let verdict: boolean | null = null;
  for (const rule of rules) {
    const isPrefixed = rule.patternType === aclPattern.prefixed;
    const isAbout = isPrefixed ? name.startsWith(rule.resourceName) : ['*', name].includes(rule.resourceName);
    if (rule.resourceType !== type || !isAbout) continue;
    verdict ??= false;
    if (![principal, 'User:*'].includes(rule.principal) || !isFrom(host, rule.host)) continue;
    const isSame = rule.operation === operation || rule.operation === aclOperation.All;
    if (rule.permissionType === aclPermission.deny) {
      if (isSame) return false;
      continue;
    }
    const { Describe, Read, Write, Delete, Alter, DescribeConfigs, AlterConfigs } = aclOperation;
    const implies =
      (operation === Describe && ([Read, Write, Delete, Alter] as number[]).includes(rule.operation)) ||
      (operation === DescribeConfigs && rule.operation === AlterConfigs);
    if (isSame || implies) verdict = true;
  }
  return verdict;
}

test(`CVE-2024-27309: the index matches a plain ACL list under additions and removals (seed ${seed})`, () => {
  const random = new SeededRandom(seed);
  const index = new AclIndex();
  const list = new Map<string, StandardAcl>();
  const seen = new Set<boolean | null>();
  for (let step = 0; step < 20_000; step++) {
    const id = String(random.below(30));
    if (random.oneIn(2)) {
      const rule = randomAcl(random, id);
      index.set(rule);
      list.set(id, rule);
    } else {
      index.delete(id);
      list.delete(id);
    }
    const { user, host, operation, resourceType, name } = randomRequest(random);
    if (name === null) continue;
    const principal = `User:${user}`;
    const expected = naive(list.values(), principal, host, operation, resourceType, name);
    assert.equal(index.decide(requesterAt(principal, host), operation, resourceType, name), expected, `step ${step}`);
    seen.add(expected);
  }
  assert.equal(index.size, list.size);
  assert.deepEqual(seen, new Set([true, false, null]));
});

test('adding ACLs and authorizing against them takes linear time', async () => {
  await assertProportional(500, (count) => {
    const index = new AclIndex();
    const asker = requesterAt('User:ann', '10.0.0.1');
    for (let i = 0; i < count; i++) {
      index.set({
        id: String(i),
        resourceType: 2,
        resourceName: `topic-${i}`,
        patternType: i % 2 === 0 ? aclPattern.literal : aclPattern.prefixed,
        principal: 'User:ann',
        host: '*',
        operation: aclOperation.Read,
        permissionType: aclPermission.allow,
      });
      assert.equal(index.decide(asker, aclOperation.Read, 2, `topic-${i}`), true);
    }
  });
});
