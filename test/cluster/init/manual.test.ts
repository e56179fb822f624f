/** Runs the manual's commands for a secured cluster as they are printed, on hosts that are network namespaces. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { installation } from '#features/common/installation.ts';
import { requireSandbox } from '../../packaging/shipped/sandbox.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { apacheScripts } from '../../support/apache/apache-scripts.ts';
import { until } from '../../support/nodes/until.ts';
import { Load } from './load.ts';
import { block, Site, serviceUser } from './site.ts';

const hosts = [1, 2, 3];

test('five commands give a secured cluster, which survives a crash, a renewal and a lost disk', async (t) => {
  if (!requireSandbox(t, 'setpriv', 'kcat', 'curl', 'openssl', 'script') || !requireApacheKafka(t)) return;
  const site = await Site.make(t, 4, [apacheScripts(t)]);
  assert.match(
    await site.runOnTerminal(block('operations/cluster-setup.md', 'five')),
    /host\d:9092 +- +(active|standby)/,
  );
  await site.passesChecks(3);
  await site.run(block('getting-started/connect.md', 'app'));
  await t.test('only the service can read its files', () => ownsFiles(site));
  await t.test("the administrator's folder works with Apache Kafka's tools", () => usesApacheTools(site));
  await t.test('env.sh is enough for our tools and the registry', () => usesEnvironment(site));
  await t.test('the settings connect Java, librdkafka and kafkajs', () => connectsClients(site));
  await t.test('every listener needs TLS and a password, and the ACLs apply', () => rejectsStrangers(site));
  const load = new Load(site);
  await load.advances();
  await t.test('a node is killed', () => killsNode(site, load));
  await t.test('the certificates are renewed', () => renews(site, load));
  await t.test('a disk is lost', () => losesDisk(site, load));
  await t.test('a node is added', () => grows(site));
  await load.verify();
});

async function ownsFiles(site: Site): Promise<void> {
  const owners = await site.run("ssh root@host1 'cd /etc/millrace; stat -c %u:%a *.p* /var/lib/millrace/data'");
  assert.match(owners, new RegExp(`^(${serviceUser}:600\\n){4}${serviceUser}:`));
}

async function usesApacheTools(site: Site): Promise<void> {
  assert.match(await site.run(block('operations/cluster-setup.md', 'apache')), /^orders$/m);
  const quorum = await site.run(
    'kafka-metadata-quorum.sh --bootstrap-controller host2:9093 --command-config cluster/admin/admin.properties describe --status',
  );
  assert.match(quorum, /CurrentVoters:.*host1:9093.*host2:9093.*host3:9093/);
}

async function usesEnvironment(site: Site): Promise<void> {
  const [source, bin] = ['. cluster/admin/env.sh;', join(installation, 'bin')];
  const list = `${bin}/kafka-topics.sh --bootstrap-server host2:9092 --list`;
  assert.match(await site.run(`${source} ${list}`), /^orders$/m);
  const quorum = `${bin}/kafka-metadata-quorum.sh --bootstrap-controller host3:9093 describe --status`;
  assert.match(await site.run(`${source} ${quorum}`), /CurrentVoters/);
  const produce = `${bin}/kafka-console-producer.sh --bootstrap-server host1:9092 --topic orders </dev/null`;
  await site.run(`${source} ${produce}`);
  assert.match(await site.run(`${source} millrace export --registry https://host1:8081`), /orders/);
  const plaintext = `${source} ${produce} --command-property security.protocol=PLAINTEXT`;
  for (const script of [list, plaintext, 'ssh root@host1 millrace status']) {
    const output = await site.fails(script);
    assert.match(output, /:9092 expects TLS/);
    assert.doesNotMatch(output, /waiting up to/);
  }
}

async function connectsClients(site: Site): Promise<void> {
  assert.match(await site.run(block('getting-started/connect.md', 'try')), /^one order$/m);
  writeFileSync(join(site.home, 'example.mjs'), block('getting-started/connect.md', 'kafkajs'));
  await site.run(`'${process.execPath}' example.mjs`);
  assert.match(await site.admin('millrace consume orders'), /^another order$/m);
  const doctor = await site.admin('millrace doctor host1:9092 --command-config shop/java.properties');
  assert.match(doctor, /host3:9092/);
}

async function rejectsStrangers(site: Site): Promise<void> {
  await site.admin('millrace topic create payments');
  const asShop = '--server host1:9092 --command-config shop/java.properties';
  assert.match(await site.fails(`echo x | millrace produce payments ${asShop}`), /authoriz/i);
  await site.run(`sed 's/password="/&x/' shop/java.properties >wrong.properties`);
  for (const port of [9092, 9093, 9094]) {
    const list = `millrace topic list --wait 0 --server host1:${port}`;
    assert.match(await site.fails(list), /TLS|closed|ECONNRESET/);
    assert.match(await site.fails(`${list} --command-config wrong.properties`), /authenticat|mechanism/i);
  }
  const password = /password="(\w+)"/.exec(readFileSync(join(site.home, 'cluster/admin/admin.properties'), 'utf8'))![1];
  const curl = "curl -s -o /dev/null -w '%{http_code}' --noproxy '*' --cacert cluster/admin/authority.pem";
  assert.equal(await site.run(`${curl} https://host1:8081/subjects`), '401');
  assert.equal(await site.run(`${curl} -u admin:${password} https://host1:8081/subjects`), '200');
  assert.equal(await site.run(`${curl} -u admin:${password} https://host2:8081/console/api/topics`), '200');
}

async function killsNode(site: Site, load: Load): Promise<void> {
  await site.kill(1);
  await load.advances();
  await site.fails('. cluster/admin/env.sh; millrace status --check');
  // An application that is added meanwhile also learns of the broker that is down.
  assert.match(await site.admin('millrace app add audit --consume orders'), /=host1:9092,host2:9092,host3:9092$/m);
  assert.doesNotMatch(await site.run('ssh root@host1 millrace node bootstrap --systemd'), /Formatting/);
  await site.passesChecks(3);
}

async function renews(site: Site, load: Load): Promise<void> {
  const issued = (number: number) =>
    new X509Certificate(readFileSync(join(site.home, `cluster/host${number}/node.pem`)));
  const before = hosts.map((number) => issued(number).serialNumber);
  await site.run(block('operations/secrets.md', 'renew'));
  for (const [at, number] of hosts.entries()) {
    assert.notEqual(issued(number).serialNumber, before[at]);
    for (const port of [9092, 9093, 9094, 8081]) {
      const connect = `openssl s_client -connect host${number}:${port} -CAfile cluster/admin/authority.pem -verify_return_error`;
      const isRenewed = async () => (await site.run(connect)).includes(String(issued(number)));
      await until(isRenewed, `host${number}:${port} has its new certificate`);
    }
  }
  await load.advances();
  await site.passesChecks(3);
}

async function losesDisk(site: Site, load: Load): Promise<void> {
  await site.kill(3);
  await site.run('ssh root@host3 rm -r /var/lib/millrace/data');
  assert.match(await site.fails('ssh root@host3 millrace node bootstrap --systemd'), /disk is mounted.*--replace/);
  await site.run('ssh root@host3 systemctl start millrace');
  await site.logs(3, /No readable meta\.properties.*millrace node bootstrap \/etc\/millrace/);
  await site.run(block('operations/nodes.md', 'rebuild'));
  await site.passesChecks(3);
  // The new node votes and has its replicas, so another one may fail.
  await site.kill(2);
  await load.advances();
  await site.run('ssh root@host2 systemctl start millrace');
  await site.passesChecks(3);
}

async function grows(site: Site): Promise<void> {
  assert.match(await site.admin(block('operations/nodes.md', 'grow')), /Node 4 is part of the cluster/);
  await site.passesChecks(4);
  assert.match(
    await site.admin('millrace topic describe orders; millrace topic describe __consumer_offsets'),
    /\d,4\b|\b4,\d/,
  );
}
