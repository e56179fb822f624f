/** `millrace apply` and `export` on three nodes with authentication, access control lists and a schema registry. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { connect } from '#client/client.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { clusterLease } from '#features/common/lease/cluster-lease.ts';
import { thisProcess } from '#features/common/lease/holder.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { propertiesText } from '../../support/nodes/millrace.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';

const home = makeTempDir();
const registryPort = await freePort();
const properties = {
  ...saslNode(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  'connection.failed.authentication.delay.ms': '0',
};
const gateway = { 'millrace.http.listeners': `http://127.0.0.1:${registryPort}` };
const cluster = await TestCluster.start(
  [1, 2, 3].map((id) => ({
    id,
    roles: 'broker,controller',
    properties: { ...properties, ...(id === 1 ? gateway : {}) },
  })),
  { after },
);
const registry = `http://${admin.username}:${admin.password}@127.0.0.1:${registryPort}`;
writeFileSync(join(home, 'client.properties'), propertiesText(saslClient('PLAIN')));
// Arguments must not have passwords.
process.env.MILLRACE_REGISTRY = registry;
const common = ['--server', cluster.bootstrap(1), '--command-config', join(home, 'client.properties')];
const manual = /```yaml\n([^`]*)```/.exec(
  readFileSync(new URL('../../../docs/operations/declarative-configuration.md', import.meta.url), 'utf8'),
)![1];
process.env.SHOP_PASSWORD = 'first "secret"';

function apply(text: string, flags: readonly string[] = [], input = '') {
  writeFileSync(join(home, 'cluster.yaml'), text);
  return runOurs(run, ['apply', join(home, 'cluster.yaml'), ...flags, ...common], input);
}

/** Applies the file, and returns the output lines that report a change. */
async function applied(text: string, ...flags: string[]): Promise<string[]> {
  const { code, stdout, stderr } = await apply(text, flags);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stdout + stderr, /secret"|still differs/);
  return stdout.split('\n').filter((line) => /^[-+~]/.test(line));
}

async function exported(...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await runOurs(run, ['export', ...flags, ...common]);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function authenticates(password: string): Promise<boolean> {
  const login = ownAuthentication('SCRAM-SHA-512', { username: 'shop', password });
  try {
    await (await connect({ bootstrap: cluster.bootstrap(1), authenticate: login })).close();
    return true;
  } catch (error) {
    assert.match(String(error), /SASL_AUTHENTICATION_FAILED/);
    return false;
  }
}

test("the manual's example file is previewed and applied, and a second run changes nothing", async () => {
  await eventually(async () => (await apply(manual, ['--dry-run'])).code === 0, 'three brokers and the registry');
  const before = await exported();
  const shown = await applied(manual, '--dry-run');
  assert.deepEqual(shown, [
    '~ broker <default>',
    '+ topic orders',
    '~ group billing',
    '+ subject orders-value',
    '+ quota user "shop"',
    '+ user shop',
    '+ acl User:shop may Write topic orders',
    '+ acl User:shop may Describe topic orders',
    '+ acl User:billing may Read group prefix billing-',
    '+ acl User:reports may Read group prefix billing-',
  ]);
  assert.equal(await exported(), before);
  assert.deepEqual(await applied(manual), shown);
  assert.deepEqual(await applied(manual, '--prune'), []);
});

test('a password is written only if it has changed', async () => {
  process.env.SHOP_PASSWORD = 'second';
  assert.deepEqual(await applied(manual), ['~ user shop']);
  assert.ok(await authenticates('second'));
  assert.ok(!(await authenticates('first')));
  assert.deepEqual(await applied(manual), []);
});

test('apply changes partitions, replicas and configs once, even for non-canonical config values', async () => {
  const topic = (fields: string) => `topics: {orders: {${fields}}}`;
  const spelt =
    'min.cleanable.dirty.ratio: 0, cleanup.policy: "compact, delete", preallocate: FALSE, segment.ms: +0900000';
  for (const fields of ['replication: 2', 'replication: 3, partitions: 8', `configs: {${spelt}}`]) {
    assert.notDeepEqual(await applied(topic(fields)), []);
    assert.deepEqual(await applied(topic(fields)), []);
  }
  assert.match(await exported(), /orders:\n +partitions: 8\n +replication: 3\n/);
});

test('nothing is changed if the cluster rejects any of the changes', async () => {
  const before = await exported();
  const errors: [string, RegExp][] = [
    ['topics: {new: , orders: {partitions: 2}}', /has 8 partitions and cannot shrink to 2/],
    ['topics: {new: , orders: {configs: {retention.ms: soon}}}', /topic orders: INVALID_CONFIG.*soon/],
    ['topics: {new: , orders: {replication: 4}}', /cannot get 4 replicas, because 3 brokers are running/],
    ['topics: {new: }\nschemas: {orders-value: {schema: \'"int"\'}}', /orders-value refuses the new version/],
    ['topics: {new: }\nschemas: {other: {schema: nonsense}}', /other/],
    ['topics: {new: }\nusers: {ann: {mechanisms: SCRAM-SHA-256}}', /user ann needs a password/],
    ['topics: {new: }\nusers: {ann: {password: {env: NOT_SET}}}', /needs the variable NOT_SET/],
    ['topics: {new: }\nbrokers: {7: {configs: {}}}', /broker 7 is declared, but is not running/],
  ];
  for (const [text, reason] of errors) {
    const { code, stderr } = await apply(text);
    assert.match(`${code} ${stderr}`, new RegExp(`^1 .*${reason.source}`, 's'));
  }
  assert.equal(await exported(), before);
});

test('--prune deletes only the declared resource types after confirmation, and an export restores them', async () => {
  const histories = `
schemas:
  a-user:
    schema: '{"type":"record","name":"U","fields":[{"name":"k","type":"K"}]}'
    references: {name: K, subject: kind, version: 2}
    metadata: '{"properties":{"owner":"shop"}}'
  kind:
    versions: [{schema: '"int"'}, {schema: '{"type":"enum","name":"K","symbols":["A"]}'}]
acls: {principal: User:*, cluster: true, operations: Alter, permission: deny, host: 127.0.0.2}
brokers: {2: {configs: {log.cleaner.backoff.ms: 20000}}}
topics: {"123": , "null": }`;
  await applied(histories);
  const whole = await exported();
  assert.deepEqual(await applied(whole, '--prune'), []);
  assert.deepEqual(await applied(await exported('--format', 'json'), '--prune'), []);

  const fewer = 'settings: {topics: {blacklist: {prefixed: [or, nu]}}}\ntopics:';
  assert.match((await apply(fewer)).stderr, /has 1 thing that the files lack/);
  for (const response of ['', 'n\n']) assert.equal((await apply(fewer, ['--prune'], response)).code, 1);
  assert.equal(await exported(), whole);
  assert.equal((await apply(fewer, ['--prune'], 'y\r\n')).stdout, '- topic 123\n    with all its records\n');

  const nothing = 'topics: {}\nbrokers:\ngroups:\nquotas:\nacls:\nusers: {shop: {mechanisms: SCRAM-SHA-512}}';
  await eventually(async () => !(await exported()).includes('"123"'));
  await applied(nothing, '--prune', '--yes');
  await eventually(async () => (await applied(nothing, '--prune', '--dry-run')).length === 0);
  assert.doesNotMatch(await exported(), /orders:|User:|SCRAM-SHA-256|byte_rate|billing|backoff/);
  await applied(whole.replace('    mechanisms:', '    password: {env: SHOP_PASSWORD}\n$&'));
  assert.equal(await exported(), whole);

  assert.deepEqual(await applied('schemas:', '--prune', '--yes'), [
    '- subject orders-value',
    '- subject a-user',
    '- subject kind',
  ]);
});

test('irreversible changes are listed first, and a single replica needs confirmation', async () => {
  await applied('topics: {kept: {partitions: 2, replication: 3}, wide: {partitions: 1}}');
  const file =
    'topics: {added: , kept: {replication: 1, configs: {retention.ms: 1000}}, wide: {configs: {retention.ms: -1}}}';
  const { code, stdout, stderr } = await apply(file);
  assert.deepEqual(stdout.split('\n').slice(0, 7), [
    '~ topic kept',
    '    replication: 3 -> 1',
    "    deletes 4 replicas from the brokers' disks",
    '~ topic kept',
    '    retention.ms: (default) -> 1000',
    '    deletes records that are not kept under the new retention.ms',
    '+ topic added',
  ]);
  assert.match(
    `${code} ${stderr}`,
    /^1 Listed first: 2 changes .*Leave topic kept with a single copy.*Nothing was changed/s,
  );
});

test('a replication change requires the lease, and skips a cordoned broker', async () => {
  await using client = await connect({ bootstrap: cluster.bootstrap(1), authenticate: ownAuthentication('PLAIN') });
  const cordon = (value: string) => applied(`brokers: {3: {configs: {cordoned.log.dirs: "${value}"}}}`);
  await client.admin.createTopic({ name: 'narrow', partitions: 1, replicationFactor: 1 });
  await alterReassignments(client, [{ topic: 'narrow', partition: 0, replicas: [1] }], true);
  await eventually(async () => (await listReassignments(client)).size === 0);
  await cordon('*');
  assert.doesNotMatch(await exported(), /cordoned/);
  assert.doesNotMatch((await apply('brokers: {}', ['--prune', '--dry-run'])).stdout, /cordoned/);
  const refused = await apply('topics: {narrow: {replication: 3}}', ['--dry-run']);
  assert.match(refused.stderr, /cannot get 3 replicas, because 2 brokers are running that are not cordoned/);
  const { signal } = new AbortController();
  await clusterLease(client, { holder: thisProcess('node drain 3'), waitMs: null, signal, say: () => {} })(async () => {
    const { code, stderr } = await apply('topics: {unborn: , narrow: {replication: 2}}');
    assert.match(`${code} ${stderr}`, /^1 .*`millrace node drain 3` .* holds the cluster's lease/s);
  });
  assert.doesNotMatch(await exported(), /unborn/);
  await applied('topics: {narrow: {replication: 2}}');
  await eventually(async () => (await client.admin.topic('narrow')).partitions[0].replicas.join() === '1,2');
  await cordon('');
});

test('files that may be incomplete need confirmation before pruning', async () => {
  const { code, stderr } = await apply('topics:', ['--prune', '--yes']);
  assert.match(`${code} ${stderr}`, /^1 .*may be incomplete: .*cluster.yaml:1: topics has nothing below it/s);
  assert.match(await exported(), /narrow/);
});

test('apply reports invalid configs and likely typos without revealing secrets', async () => {
  process.env.NO_NUMBER = 'hunter2';
  const listener = 'listener.name.plaintext.plain.sasl.jaas.config';
  const cases: [string, RegExp][] = [
    ['topics:\n  narrow:\n    configs:\n      retention.ms: 6.048e+08', /cluster.yaml:4: topic narrow: INVALID_CONFIG/],
    ['topics:\n  unborn:\n    configs:\n      preallocate: no', /cluster.yaml:4: topic unborn: INVALID_CONFIG/],
    ['topics: {narrow: {configs: {retention.ms: {env: NO_NUMBER}}}}', /Invalid value \(secret\)/],
    ['topics: {unborn: {configs: {retention.ms: {env: NO_NUMBER}}}}', /Invalid value \(secret\)/],
    [`brokers: {1: {configs: {${listener}: 'a.B required password="hunter2";'}}}`, /jaas.config: \(secret\)/],
    [
      'brokers: {1: {configs: {log.retention.hour: 1}}}',
      /not a config that Millrace recognizes \(did you mean log.retention.hours/,
    ],
    ['acls: {principal: "user:shop", topic: a, operations: Read}', /user:shop matches no user/],
    ['acls: {principal: "User:shop", topic: "orders-*", operations: Read}', /orders-\* matches nothing/],
  ];
  for (const [text, expected] of cases) {
    const { stdout, stderr } = await apply(text, ['--dry-run']);
    assert.match(stdout + stderr, expected);
    assert.doesNotMatch(stdout + stderr, /hunter2/);
  }
});

test('a wrong password is reported in one sentence', async () => {
  const file = join(home, 'wrong.properties');
  writeFileSync(file, propertiesText(saslClient('SCRAM-SHA-512', { username: 'shop', password: 'wrong' })));
  const { code, stderr } = await runOurs(run, ['status', '--server', cluster.bootstrap(1), '--command-config', file]);
  assert.match(`${code} ${stderr}`, /^1 .*SASL_AUTHENTICATION_FAILED.*\n$/);
});

test('an export that lacks the schemas fails, unless it asks for other sections', async (t) => {
  delete process.env.MILLRACE_REGISTRY;
  t.after(() => (process.env.MILLRACE_REGISTRY = registry));
  const { code, stderr } = await runOurs(run, ['export', ...common]);
  assert.match(`${code} ${stderr}`, /^1 .*The export is incomplete: schemas are left out/s);
  assert.equal((await runOurs(run, ['export', '--only', 'topics', ...common])).code, 0);
});
