/** The commands that change a cluster's folder after its first day. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readCertificates } from '#cli/millrace/init/authority.ts';
import { nodeLoginKeys, passwordSteps } from '#cli/millrace/init/names.ts';
import { type ClusterPlan, controllersOf } from '#cli/millrace/init/plan.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { editProperties, type PropertyEdits } from '#features/common/text/properties-text.ts';
import { fails, filesIn, initialized, notesOf } from './commands.ts';

async function folderOf(t: TestContext, line = 'a b c') {
  const directory = await initialized(t, ...line.split(' '));
  const path = (name: string) => join(directory, name);
  const read = (name: string) => readFileSync(path(name), 'utf8');
  return {
    path,
    read,
    run: (words: string) => notesOf(...words.split(' '), '-d', directory),
    async refuses(expected: RegExp, words: string) {
      const before = filesIn(directory);
      await fails(expected, ...words.split(' '), '-d', directory);
      assert.deepEqual(filesIn(directory), before);
    },
    properties: (host: string) => Object.fromEntries(readPropertiesFile(path(`${host}/server.properties`))),
    edit: (host: string, edits: PropertyEdits) =>
      writeFileSync(path(`${host}/server.properties`), editProperties(read(`${host}/server.properties`), edits)),
    certificate: (host: string) => new X509Certificate(read(`${host}/node.pem`)),
    /** Leaves the fields that 0.7.0 wrote. */
    age() {
      const fields =
        'clusterId nodes id host rack controllerCount replicationFactor port configDir logDirs overrides super.users nodePassword authority';
      const plan: ClusterPlan = JSON.parse(read('admin/cluster.json'));
      const stored = { ...plan, controllerCount: controllersOf(plan).length };
      writeFileSync(path('admin/cluster.json'), JSON.stringify(stored, fields.split(' ')));
    },
  };
}

test('an edit of properties keeps comments and other entries, and replaces continued and repeated ones', () => {
  const text = '# a=0 \\\r\na = 1,\\\n  #2\n\nb:3\na=4\nc 5\nd=6\\';
  const edited = editProperties(text, { a: ' x\ny', c: null, ' e=f g': '$&' });
  assert.ok(edited.startsWith('# a=0 \\\r\na=\\ x\\ny\n\nb:3\nd=6'));
  assert.deepEqual(Object.fromEntries(parseProperties(edited)), { a: ' x\ny', b: '3', d: '6', ' e=f g': '$&' });
});

test('an added node gets the shared edits with its own host name, and differences are named', async (t) => {
  const { run, edit, properties, path } = await folderOf(t);
  for (const [at, host] of ['a', 'b', 'c'].entries()) {
    edit(host, {
      'log.retention.hours': '8760',
      'auto.create.topics.enable': null,
      listeners: properties(host).listeners.replaceAll('//:', `//${host}:`),
      'millrace.metrics.otlp.endpoint': 'http://a:4318',
      'num.partitions': String(at + 2),
      'min.insync.replicas': host === 'a' ? '2' : '3',
    });
  }
  assert.match(
    await run('init --add d'),
    /copied: .*log\.retention\.hours.*\n.*differ.*: min\.insync\.replicas, num\.partitions\.$/,
  );
  assert.partialDeepStrictEqual(properties('d'), {
    'log.retention.hours': '8760',
    listeners: 'CLIENTS://d:9092,NODES://d:9094',
    'millrace.metrics.otlp.endpoint': 'http://a:4318',
    'min.insync.replicas': '3',
  });
  for (const key of ['auto.create.topics.enable', 'num.partitions']) assert.equal(properties('d')[key], undefined);
  rmSync(path('a'), { recursive: true });
  assert.match(await run('init --add e --controller'), /missing files are not copied: .*a\/server\.properties/);
  assert.equal(properties('e').listeners, 'CLIENTS://e:9092,NODES://e:9094,CONTROLLER://e:9093');
});

test('--retention reaches added nodes', async (t) => {
  for (const [text, key, value] of [
    ['30d', 'hours', '720'],
    ['90m', 'ms', '5400000'],
    ['forever', 'ms', '-1'],
  ]) {
    const { run, read, refuses } = await folderOf(t, `a --retention ${text}`);
    await run('init --add b');
    assert.deepEqual(read('b/server.properties').match(/^log\.retention.*/gm), [`log.retention.${key}=${value}`]);
    await refuses(/needs a unit/, 'init a --retention 7');
    await refuses(/either --retention or/, 'init a --retention 7d --override log.retention.ms=1');
  }
});

test('a controller of a folder from 0.7.0 moves to another host, and no ID is given twice', async (t) => {
  const { run, read, refuses, properties, age } = await folderOf(t, 'a b c d');
  age();
  await run('init --add e --controller');
  await refuses(/c already has a node.*--remove/, 'init --add c');
  await run('init --remove c');
  for (const host of ['a', 'd', 'e'])
    assert.equal(properties(host)['controller.quorum.bootstrap.servers'], 'a:9093,b:9093,e:9093');
  assert.match(read('admin/env.sh'), /MILLRACE_SERVER='?a:9092,b:9092,e:9092'?\n/);
  assert.equal(properties('admin/retired/3')['node.id'], '3');
  for (const id of ['6', '7']) {
    await run('init --add c');
    assert.partialDeepStrictEqual(properties('c'), { 'node.id': id, 'process.roles': 'broker' });
    await run('init --remove c');
  }
  await refuses(/c has no node/, 'init --remove c');
  await refuses(/No controller would remain/, 'init --remove a b e');
  await refuses(/--controller needs --add/, 'init f --controller');
});

test('an added node of a cluster from 0.7.0 does not get the settings of new clusters', async (t) => {
  const { run, properties, path, age } = await folderOf(t, 'a');
  assert.equal(properties('a')['millrace.schema.subject.acls.enable'], 'true');
  age();
  rmSync(path('a'), { recursive: true });
  await run('init --add b');
  assert.equal(properties('b')['millrace.schema.subject.acls.enable'], undefined);
});

test('further names and a listener for outside clients survive renewals and additions', async (t) => {
  const { run, refuses, properties, certificate } = await folderOf(t, 'a b c --san a=alias,10.0.0.1 --san all');
  await refuses(/could not reach b/, 'init --update a --external x');
  await refuses(/both advertise x:9095/, 'init --update a b c --external x,x,y');
  await refuses(/70000 is not a port/, 'init --update a --external x:70000');
  await refuses(/a:9092 is the address of another listener/, 'init --update a b c --external a:9092,b,c');
  await refuses(/b is not among/, 'init --update a --san b=x');
  await refuses(/cannot be a host/, 'init --update a --san x_y');
  for (const _ of [1, 2]) await run('init --update a b c --external x:1,x:2,[fd00::3]');
  await refuses(/could not reach d/, 'init --add d');
  assert.equal(await run('init --add d --external y'), '');
  await run('certificate renew');
  assert.equal(certificate('a').subjectAltName, 'DNS:a, DNS:alias, IP Address:10.0.0.1, DNS:all, DNS:x');
  assert.equal(certificate('d').subjectAltName, 'DNS:d, DNS:all, DNS:y');
  assert.match(properties('c')['advertised.listeners'], /c:9094,EXTERNAL:\/\/\[fd00::3\]:9095$/);
  assert.equal(properties('d').listeners, 'CLIENTS://:9092,NODES://:9094,EXTERNAL://:9095');
});

test("the nodes of each step of a new password accept the previous step's, and the old password ends", async (t) => {
  const { run, refuses, properties, read, path, age } = await folderOf(
    t,
    'a b c --override super.users=User:millrace-node;User:x',
  );
  age();
  appendFileSync(path('a/server.properties'), '# kept\n');
  const accepts = (server: Record<string, string>, client: Record<string, string>) =>
    nodeLoginKeys.flatMap((key) => {
      const [users, login] = [server, client].map((each) => parseJaas(each[key])[0].options);
      const name = login.get('username');
      return [
        users.get(`user_${name}`) === login.get('password'),
        server['super.users'].split(';').includes(`User:${name}`),
      ];
    });
  for (const round of [1, 2]) {
    const first = properties('a');
    await refuses(/next step is .* add`/, 'password nodes use --force');
    for (const step of passwordSteps) {
      const before = properties('a');
      await run(`password nodes ${step} --force`);
      const once = properties('a');
      if (step === 'add') await refuses(/next step is .* use`/, 'password nodes retire --force');
      if (step !== 'retire') await run(`password nodes ${step} --force`);
      assert.deepEqual(properties('a'), once);
      await run(`init --add ${step}${round}`);
      const nodes = [before, once, properties(`${step}${round}`)];
      for (const server of nodes) for (const client of nodes) assert.ok(!accepts(server, client).includes(false), step);
    }
    for (const host of ['a', `retire${round}`]) assert.ok(!accepts(properties(host), first).includes(true));
  }
  assert.match(read('a/server.properties'), /;User:admin;User:x\n.*# kept\n$/s);
  rmSync(path('c'), { recursive: true });
  await refuses(/c\/server\.properties is missing/, 'password nodes add --force');
});

for (const isOwn of [false, true]) {
  test(`the folders follow a change to ${isOwn ? "the operator's" : 'a generated'} CA`, async (t) => {
    const [{ run, refuses, read, path, certificate, age }, other] = [await folderOf(t, 'a'), await folderOf(t, 'z')];
    age();
    const old = read('admin/authority.pem');
    mkdirSync(path('shop'));
    writeFileSync(path('shop/authority.pem'), old);
    writeFileSync(path('shop/java.properties'), read('admin/admin.properties'));
    writeFileSync(path('shop/kafkajs.json'), JSON.stringify({ ssl: { ca: [old] } }));
    const trusted = (): X509Certificate[] => {
      const texts = [
        ...['admin', 'a', 'b', 'shop'].map((folder) => read(`${folder}/authority.pem`)),
        ...['admin/admin', 'shop/java'].map((name) =>
          readPropertiesFile(path(`${name}.properties`)).get('ssl.truststore.certificates'),
        ),
        ...JSON.parse(read('shop/kafkajs.json')).ssl.ca,
      ];
      assert.equal(new Set(texts).size, 1);
      return readCertificates(path('a/authority.pem'));
    };
    const signers = (host: string) => trusted().map(({ publicKey }) => certificate(host).verify(publicKey));
    await refuses(/has no CA of this cluster/, `certificate add-ca ${other.path('admin')}`);
    const flags = isOwn
      ? ` --ca-cert ${other.path('admin/authority.pem')} --ca-key ${other.path('admin/authority.key')}`
      : '';
    await run(`certificate add-ca${flags}`);
    await run(`certificate add-ca ${path('shop')}`);
    await run('init --add b');
    assert.deepEqual(signers('b'), [true, false]);
    await refuses(/certificate renew` first/, 'certificate remove-ca');
    await run('certificate renew');
    assert.deepEqual(signers('b'), [false, true]);
    await run(`certificate remove-ca ${path('shop')}`);
    await run('init --add c');
    await run('certificate renew');
    for (const host of ['a', 'c']) assert.deepEqual(signers(host), [true]);
  });
}
