/** Runs the manual's recipes for every secret and for a controller's move, while an application produces. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireSandbox } from '../../packaging/shipped/sandbox.ts';
import { until } from '../../support/nodes/until.ts';
import { Load } from './load.ts';
import { block, Site } from './site.ts';

const recipe = (tag: string): string => block('operations/secrets.md', tag);

test('every secret and a controller are replaced without an outage', async (t) => {
  if (!requireSandbox(t, 'setpriv', 'curl')) return;
  const site = await Site.make(t, 4);
  await site.run(
    'millrace init host1 host2 host3 --external host1,host2,host3 --override millrace.sasl.revocation.delay.ms=3000',
  );
  for (const number of [1, 2, 3]) await site.deploy(number);
  for (const number of [1, 2, 3]) await site.logs(number, /serving on/);
  await site.run(block('getting-started/connect.md', 'app'));
  assert.equal(await curl(site, '/subjects'), '200');
  await site.admin(recipe('trust'));
  const load = new Load(site);
  await load.advances();
  await t.test('the CA', () => replacesAuthority(site));
  await t.test('a rejected keystore fails the check', () => reportsKeyStore(site));
  await t.test("the administrator's password", () => replacesAdminPassword(site));
  await t.test("the nodes' password", () => replacesNodePassword(site));
  await load.advances();
  await t.test('a controller', () => movesController(site));
  await load.verify();
});

function curl(site: Site, path: string, flags = '', host = 'host1'): Promise<string> {
  const [, password] = /password="(\w+)"/.exec(
    readFileSync(join(site.home, 'cluster/admin/admin.properties'), 'utf8'),
  )!;
  const options = `-s -o /dev/null -w '%{http_code}' --noproxy '*' --cacert cluster/admin/authority.pem -u admin:${password}`;
  return site.run(`curl ${options} ${flags} https://${host}:8081${path}`);
}

async function replacesAuthority(site: Site): Promise<void> {
  await site.admin(block('operations/secrets.md', 'renew'));
  await site.admin('millrace certificate remove-ca');
  await site.passesChecks(3);
  await site.admin(recipe('distrust'));
  const post = `-H content-type:application/json -d '{"schema":"\\"string\\""}' --retry 30 --retry-delay 1 --retry-all-errors`;
  assert.equal(await curl(site, '/subjects/orders-value/versions', post), '200');
  assert.match(await site.admin('millrace status --server host1:9095'), /host3:9095/);
}

async function reportsKeyStore(site: Site): Promise<void> {
  await site.run('ssh root@host2 truncate -s 400 /etc/millrace/node.pem');
  await site.logs(2, /new certificates cannot be used/);
  const isReported = async () =>
    /On broker 2, the new certificates of CLIENTS.* cannot be used.*\nfailed/s.test(
      await site.admin('millrace status --check || echo failed'),
    );
  await until(isReported, 'the check fails');
  assert.match(await site.run('ssh root@host2 curl -s --noproxy 127.0.0.1 127.0.0.1:9644/healthz'), /cannot be used/);
  assert.equal(await curl(site, '/console/api/topics', '', 'host2'), '200');
  await site.run('scp cluster/host2/node.pem root@host2:/etc/millrace/');
  await site.passesChecks(3);
}

async function replacesAdminPassword(site: Site): Promise<void> {
  const asOld = '--server host1:9092 --command-config old.properties';
  await site.run('cp cluster/admin/admin.properties old.properties');
  const reader = site.begin(`millrace consume orders --follow ${asOld} 2>&1 || echo ended; exec cat`);
  await reader.prints(/^load /m);
  await site.admin(recipe('admin'));
  await reader.prints(/authentication failed.*^ended$/ims);
  assert.doesNotMatch([1, 2, 3].map((number) => site.log(number)).join(), /credential of User:(?!admin)/);
  // This is what a run leaves that is interrupted right after its request.
  await site.run(
    'cd cluster/admin; mv admin.properties admin.properties.next; cp ../../old.properties admin.properties',
  );
  await site.admin(`${recipe('admin')}millrace topic list; test ! -e cluster/admin/admin.properties.next`);
}

async function replacesNodePassword(site: Site): Promise<void> {
  const refusal = (step: string) => site.fails(`. cluster/admin/env.sh; millrace password nodes ${step}`);
  await site.run('sed -i s/hours=168/hours=1/ cluster/host2/server.properties');
  assert.match(await refusal('add'), /Broker 2 and .* differ in log\.retention\.hours\./);
  await site.admin('sed -i s/hours=1/hours=168/ cluster/host2/server.properties; millrace password nodes add');
  assert.match(await refusal('use'), /lacks the step "add"/);
  for (const step of ['add', 'use', 'retire']) await site.admin(recipe('nodes').replace('add use retire', step));
  for (const number of [1, 2, 3]) assert.doesNotMatch(site.log(number), /could not authenticate to another node/);
}

async function movesController(site: Site): Promise<void> {
  // Someone edits the new node's retention, which `node add` names before it moves replicas.
  const edit = '--controller --external host4; echo log.retention.hours=1 >>cluster/host4/server.properties';
  const printed = await site.admin(block('operations/nodes.md', 'successor').replace('--controller', edit));
  assert.match(printed, /Warning: .*168h on broker 1, 2, 3; 1h on broker 4\..*Broker 4 is online/s);
  await site.admin(block('operations/nodes.md', 'predecessor'));
  await site.passesChecks(3);
  assert.match(await site.admin('millrace status'), /host4:9092 +- +(active|standby).*1h on broker 4/s);
  await site.run('ssh root@host3 systemctl start millrace');
  await until(async () => /Node 3 on host3 is retired/.test(await site.admin('millrace status')), 'node 3 is reported');
}
