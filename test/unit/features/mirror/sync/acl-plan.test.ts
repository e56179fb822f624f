import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aclKey } from '#client/acls.ts';
import { AclPlanner, type AclScope, concernsMirror } from '#features/mirror/sync/acl-plan.ts';
import { Findings } from '#features/mirror/sync/findings.ts';
import { sourcePrincipal } from '#features/mirror/sync/source-connection.ts';
import { acl } from '../../../../support/samples/acl-text.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { MemoryMirrorStore } from '../../../../support/worlds/memory-mirror-store.ts';

const scope: AclScope = {
  topics: {
    isSelected: (name) => name.startsWith('orders'),
    names: ['orders', 'orders-eu'],
    outside: [],
    prefixes: [''],
  },
  groups: { isSelected: (name) => name === 'billing', names: ['billing'], outside: [], prefixes: [''] },
};

const concerning = [
  'allow User:a Read Topic orders',
  'deny User:* Write Topic orders',
  'deny User:a Write Topic orders',
  'allow User:a Write Topic orders-future',
  'allow User:a Read Topic or…',
  'allow User:b Read Group bill…',
  'allow User:a Write TransactionalId app…',
].map(acl);
const unrelated = [
  'allow User:a Read Topic other',
  'allow User:a Read Topic or',
  'allow User:a Read Topic ot…',
  'allow User:a Read Group shipping',
  'allow User:a All Cluster kafka-cluster',
  'allow User:a Describe DelegationToken *',
].map(acl);

test('a mirror considers only the ACLs of its own resources', () => {
  for (const each of concerning) assert.ok(concernsMirror(each, scope), aclKey(each));
  for (const each of unrelated) assert.ok(!concernsMirror(each, scope), aclKey(each));
  assert.ok(concernsMirror(acl('allow User:a Read Group *'), scope));
  assert.ok(!concernsMirror(acl('allow User:a Read Group *'), { ...scope, groups: null }));
});

test('ACLs that could lock out the brokers are neither created nor deleted', () => {
  const idempotent = acl('allow User:a IdempotentWrite Cluster kafka-cluster');
  const ofBrokers = acl('allow User:broker All Topic *');
  const [planner, first, second] = [new AclPlanner(new MemoryMirrorStore()), new Findings(), new Findings()];
  const source = [idempotent, acl('deny User:* Write Topic *'), ofBrokers];
  assert.deepEqual(planner.plan(source, [ofBrokers], scope, first), { create: [], remove: [] });
  assert.match(first.skipped.join('\n'), /IdempotentWrite.*lock out.*\n.*DENY Write for User:\* on Topic \*.*brokers/);
  const local = [ofBrokers, acl('allow User:broker ClusterAction Cluster kafka-cluster')];
  assert.deepEqual(planner.plan([idempotent], local, scope, second), { create: [idempotent], remove: [] });
  assert.deepEqual(second.skipped, [], "this cluster's own ACLs are not skipped ones");
});

test("across failed runs and coordinator changes, revoked ACLs are deleted and an operator's own are kept", () => {
  const wildcard = acl('allow User:a Read Topic *');
  const own = acl('allow User:standby Read Topic orders');
  const step = fc.record({ source: fc.subarray([...concerning, wildcard, ...unrelated]), isApplied: fc.boolean() });
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const store = new MemoryMirrorStore();
      let local = [own];
      for (const { source, isApplied } of steps) {
        const { create, remove } = new AclPlanner(store).plan(source, local, scope, new Findings());
        assert.ok(create.every((each, at) => at === 0 || create[at - 1].permissionType <= each.permissionType));
        if (!isApplied) continue;
        local = [...local.filter((each) => !remove.includes(each)), ...create];
        assert.deepEqual(new Set(local), new Set([own, ...source.filter((each) => !unrelated.includes(each))]));
      }
    }),
  );
});

function planned(source: readonly string[], own: AclScope) {
  const findings = new Findings();
  const { create } = new AclPlanner(new MemoryMirrorStore()).plan(source.map(acl), [], own, findings);
  return { create, skipped: findings.skipped.join('\n') };
}

test("no ACL is created that applies to this cluster's own topics or their applications", () => {
  const shared = { ...scope, topics: { ...scope.topics, outside: ['orders-own', 'payroll'], prefixes: ['orders'] } };
  const narrowed = ['orders', 'orders-eu'].map((name) => acl(`allow User:a Read Topic ${name}`));
  for (const name of ['*', 'or…', 'orders…'])
    assert.deepEqual(planned([`allow User:a Read Topic ${name}`], shared).create, narrowed);
  const whole = 'allow User:a Read Topic orders-e…';
  const { create, skipped } = planned(
    [whole, 'allow User:a Read Topic orders-own', 'allow User:a Read Group *', 'allow User:a Write TransactionalId *'],
    shared,
  );
  assert.deepEqual(create, [whole, 'allow User:a Read Group billing'].map(acl));
  assert.match(skipped, /Group \* is copied only for.*\n.*TransactionalId \* is not copied/);
});

test("an operator's DENY is copied, a fence is not, and other skipped ACLs are listed", () => {
  const [own, fence] = ['orders', 'orders-eu'].map((name) => `deny User:* Write Topic ${name}`);
  const source = [
    own,
    fence,
    'deny User:millrace-mirror-fence Write Topic orders-eu',
    'allow User:a Create Cluster kafka-cluster',
  ];
  assert.deepEqual(planned(source, scope).create, [acl(own)]);
  assert.match(planned(source, scope).skipped, /^The ACL ALLOW Create for User:a on Cluster [^\n]*$/);
});

test("the ACLs of the mirror's own user are not listed, and those of another user share a line", () => {
  const source = ['mirror', 'a'].flatMap((user) =>
    ['Describe', 'DescribeConfigs', 'Alter'].map(
      (operation) => `allow User:${user} ${operation} Cluster kafka-cluster`,
    ),
  );
  const ownPrincipal = sourcePrincipal({
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.jaas.config': 'a.PlainLoginModule required username="mirror" password="secret";',
  });
  assert.match(
    planned(source, { ...scope, ownPrincipal }).skipped,
    /^The ACL ALLOW Alter, Describe, DescribeConfigs for User:a on Cluster [^\n]*$/,
  );
});
