/** Runs the commands of the migration and disaster recovery guides verbatim and in order. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run as kafkaAcls } from '#cli/kafka/kafka-acls.ts';
import { run as kafkaConfigs } from '#cli/kafka/kafka-configs.ts';
import { run as millrace } from '#cli/millrace/main.ts';
import { createAcls, describeAcls } from '#client/acls.ts';
import { type Client, connect } from '#client/client.ts';
import { groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { readMirrorStatus } from '#features/mirror/admin/status.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { ClusterNode, freeNodePorts, startAll } from '../../support/nodes/cluster.ts';
import { propertiesText } from '../../support/nodes/millrace.ts';
import { jaas, ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const programs = { millrace, 'kafka-acls.sh': kafkaAcls, 'kafka-configs.sh': kafkaConfigs };
const authorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
process.chdir(makeTempDir('millrace-guide-'));

/** Runs the commands in this process, emulating the few shell features that the guides use. */
class Guide {
  readonly text: string;
  readonly lines: string[];
  /** The server that the `env.sh` of each cluster's folder selects. */
  private readonly servers: Readonly<Record<string, string>>;
  private serverFlags: string[] = [];

  constructor(page: string, hosts: Readonly<Record<string, string>>, servers: Guide['servers'] = {}) {
    this.servers = servers;
    const text = readFileSync(join(import.meta.dirname, '../../../docs', page), 'utf8');
    this.text = text.replace(/(\w+):9092/g, (_, host) => hosts[host]!);
    this.lines = Array.from(this.text.matchAll(/^ {4}(\S.*)$/gm), ([, line]) => line!);
  }

  /** Runs the next commands, which must begin as expected, and returns what they printed. */
  async type(...expected: string[]): Promise<string> {
    let printed = '';
    for (const start of expected) {
      const folder = /^\. (\w+)\/admin\/env\.sh$/.exec(this.lines[0]!)?.[1];
      if (folder !== undefined) {
        this.serverFlags = ['--server', this.servers[folder]!];
        this.lines.shift();
      }
      const line = this.lines.shift()!;
      assert.ok(line.includes(start), `${line} is not ${start}`);
      printed += await this.run(line);
    }
    return printed;
  }

  private async run(line: string): Promise<string> {
    const [, input = 'y', command, file] = /^(?:echo '(.*?)' \| )?(.*?)(?: > (\S+))?$/.exec(line)!;
    const [program, ...words] = Array.from(command!.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
    if (program === 'export') {
      const [name, value] = words[0]!.split('=');
      process.env[name!] = value;
      return '';
    }
    const args = [...words, ...this.serverFlags];
    const { code, stdout, stderr } = await runOurs(programs[program as keyof typeof programs], args, `${input}\n`);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    if (file !== undefined) writeFileSync(file, stdout);
    return stdout + stderr;
  }
}

const valuesOf = async (broker: Broker, topic: string) =>
  (await broker.read(topic, { partition: 0, committed: true })).map(({ offset, value }) => `${offset} ${value}`);
const offsetsOf = async (client: Client) => (await groupOffsets(client, 'billing')).map(({ offset }) => offset);
const commit = (client: Client, offset: number) =>
  setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset }]);

async function write(client: Client, values: readonly string[]): Promise<void> {
  await using producer = client.producer();
  await Promise.all(values.map((value) => producer.send({ topic: 'orders', partition: 0, value })));
}

test('the commands in docs/migrate.md work', async (t) => {
  const [place] = await freeNodePorts(1);
  const users = { username: 'admin', password: 'admin-secret', user_admin: 'admin-secret' };
  const logins = jaas('PLAIN', { ...users, user_mirror: 'mirror-secret', user_shop: 'shop-secret' });
  const security = { ...saslNode(), ...authorizer, 'listener.name.plaintext.plain.sasl.jaas.config': logins };
  const source = new ClusterNode(place!, [place!], { properties: { ...security, 'super.users': 'User:admin' } });
  const starting = startBroker({ properties: { ...authorizer, 'super.users': 'User:ANONYMOUS' } });
  await startAll(t, [source]);
  await using target = await starting;
  const bootstrap = `127.0.0.1:${place!.port}`;
  await using admin = await connect({ bootstrap, authenticate: ownAuthentication('PLAIN') });
  const login = { username: 'shop', password: 'shop-secret' };
  await using shop = await connect({ bootstrap, authenticate: ownAuthentication('PLAIN', login) });
  await using own = await connect({ bootstrap: target.address });
  await admin.admin.createTopic({ name: 'orders', partitions: 2, configs: { 'min.insync.replicas': '2' } });
  const resource = { resourceType: aclResource.Topic, resourceName: 'orders', patternType: aclPattern.literal };
  const grant = { principal: 'User:shop', host: '*', operation: aclOperation.Write };
  await createAcls(admin, [{ ...resource, ...grant, permissionType: aclPermission.allow }]);
  const shopUser = '--alter --entity-type users --entity-name shop --add-config SCRAM-SHA-512=[password=old]';
  writeFileSync('old-admin.properties', propertiesText(saslClient('PLAIN')));
  const connection = ['--bootstrap-server', bootstrap, '--command-config', 'old-admin.properties'];
  assert.equal((await runOurs(kafkaConfigs, [...connection, ...shopUser.split(' ')])).code, 0);
  const untilAcls = (count: number) => until(async () => (await describeAcls(admin))!.length === count);
  await untilAcls(1);
  await write(shop, ['a', 'b', 'c']);
  await commit(admin, 1);

  const guide = new Guide('migrate.md', { old1: bootstrap, new1: target.address });
  t.after(() => delete process.env.MILLRACE_SERVER);
  writeFileSync('old.properties', /```properties\n(.*?)```/s.exec(guide.text)![1]!);
  await guide.type('export', 'kafka-acls', 'kafka-acls');
  await untilAcls(8);
  const report = await guide.type('mirror check');
  assert.match(report, /^ok +topics +1 topic with 2 partitions: orders$/m);
  assert.match(report, /^warning +topics +min\.insync\.replicas is not copied.*: orders$/m);
  assert.match(report, /^warning +users .* create these users here: shop$/m);
  assert.match(report, /^ok +groups .* 1 group: billing$/m);
  assert.doesNotMatch(report, /^(unknown|blocker)/m);
  assert.deepEqual(await own.admin.topics(), []);

  const status = await guide.type('kafka-configs', 'export --only quotas', 'apply', 'mirror create', 'mirror status');
  assert.match(status, /^Mirror old from .*: MIRRORING, lag .* throttled to 50 MB\/s$/m);
  assert.doesNotMatch(report + status, /mirror-secret/);
  await target.read('orders', { count: 3 });
  assert.match(await guide.type('mirror alter', 'consume'), /^a\nb\nc$/m);
  await assert.rejects(write(own, ['too early']));

  assert.match(await guide.type('mirror verify'), /the same 3 committed records in 2 partitions/);
  await commit(admin, 2);
  await guide.type('--groups billing');
  assert.deepEqual(await offsetsOf(own), [2]);
  await commit(own, 3);
  assert.match(await guide.type('promote old --topics'), /All records of orders and.*Made 1 topic writable/s);
  await assert.rejects(write(shop, ['forgotten']), /AUTHORIZATION_FAILED/);
  await guide.type('mirror unfence', 'mirror resume');
  await untilAcls(8);

  await write(shop, ['d']);
  assert.match(await guide.type('mirror promote'), /offsets of 1 group are here.*Made 1 topic writable/s);
  await assert.rejects(write(shop, ['forgotten']), /AUTHORIZATION_FAILED/);
  await write(own, ['e']);
  assert.deepEqual(await valuesOf(target, 'orders'), ['0 a', '1 b', '2 c', '3 d', '4 e']);
  assert.deepEqual(await offsetsOf(own), [3]);
  const acls = (await describeAcls(own))!;
  assert.ok(acls.some(({ principal }) => principal === 'User:shop'));
  assert.ok(acls.every(({ permissionType }) => permissionType === aclPermission.allow));

  assert.match(await guide.type('group describe', 'mirror delete'), /Deleted mirror old\./);
  assert.deepEqual(guide.lines, []);
});

test('the commands in docs/operations/disaster-recovery.md work', async () => {
  const properties = { ...authorizer, 'super.users': 'User:ANONYMOUS' };
  const starting = startBroker({ properties });
  await using primary = await startBroker({ properties, topics: { orders: { partitions: 3 } } });
  await using standby = await starting;
  await using atPrimary = await connect({ bootstrap: primary.address });
  await using atStandby = await connect({ bootstrap: standby.address });
  const guide = new Guide(
    'operations/disaster-recovery.md',
    { primary1: primary.address, standby1: standby.address },
    { cluster: primary.address, standby: standby.address },
  );
  for (const site of ['cluster', 'standby']) {
    mkdirSync(`${site}/admin/mirror`, { recursive: true });
    writeFileSync(`${site}/admin/mirror/java.properties`, '');
  }
  const endOf = async (client: Client) =>
    (await client.admin.offsets([{ topic: 'orders', partition: 0, at: 'latest' }]))[0]!.offset;
  await write(atPrimary, ['a', 'b']);
  await commit(atPrimary, 1);
  assert.match(await guide.type('mirror create', 'mirror status'), /^orders +MIRRORING +3 /m);

  await until(async () => (await endOf(atStandby)) === 2);
  await guide.type('failover primary --topics', 'produce');
  assert.equal((await standby.read('orders')).length, 3);
  await guide.type('mirror resume', 'mirror recover');
  assert.equal((await standby.read('orders')).length, 2);
  assert.equal((await readMirrorStatus(atStandby, 'primary')).state, 'MIRRORING');

  const { producerId } = await openTransaction(atPrimary, 'checkout', 'orders');
  await until(async () => (await endOf(atStandby)) === 3 && (await offsetsOf(atStandby)).length > 0);
  await primary.node.kill();
  const report = await guide.type('mirror failover primary');
  assert.match(report, /The last known lag is 0 records/);
  assert.match(report, /Group offsets were last copied at 20/);
  assert.ok(report.includes(`orders-0: producer ${producerId}, from offset 2`), report);
  await guide.type('mirror delete primary');
  await write(atStandby, ['c']);
  assert.deepEqual(await valuesOf(standby, 'orders'), ['0 a', '1 b', '4 c']);
  assert.deepEqual(await offsetsOf(atStandby), [1]);
  await commit(atStandby, 5);

  await primary.node.start();
  await write(atPrimary, ['never mirrored']);
  assert.match(
    await guide.type('mirror create standby'),
    /\(diverged\): orders-0.*\n`millrace mirror recover standby`/,
  );
  assert.match(
    await guide.type('--dry-run'),
    /Truncates the log to offset 3\. Its records from there up to offset 3 exist only here/,
  );
  guide.lines[0] = guide.lines[0]!.replace('--from 1000', '--from 3');
  assert.match(await guide.type('consume', 'mirror recover'), /Recovered 1 partition\./);
  assert.match(readFileSync('orders-before-failback.json', 'utf8'), /never mirrored/);
  await guide.type('mirror promote', 'mirror delete standby');
  await write(atPrimary, ['d']);
  assert.deepEqual(await valuesOf(primary, 'orders'), ['0 a', '1 b', '4 c', '5 d']);
  assert.deepEqual(await offsetsOf(atPrimary), [5]);

  assert.doesNotMatch(await guide.type('mirror create primary'), /failure/);
  await until(async () => (await endOf(atStandby)) === 6);
  assert.deepEqual(await valuesOf(standby, 'orders'), ['0 a', '1 b', '4 c', '5 d']);
  assert.deepEqual(guide.lines, []);
});
