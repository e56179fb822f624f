/** Tests GSSAPI against MIT's KDC, with various clients, the gateway, and common Kerberos failures. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { type Client, connect } from '#client/client.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { GssapiServer } from '#engine/security/sasl/gssapi.ts';
import { shortNamer } from '#engine/security/sasl/kerberos-names.ts';
import { clientSettings } from '#features/common/connect.ts';
import { connectCaller } from '#features/gateway/caller-connections.ts';
import { damage } from '../../fuzz/support/damage.ts';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { requireKcat, runKcat } from '../../support/clients/kcat.ts';
import { encodedString, framed, OldClient } from '../../support/clients/old-client.ts';
import { requestFrame } from '../../support/clients/test-connection.ts';
import { freePort, freePorts } from '../../support/nodes/free-port.ts';
import { hasKdc, Kdc, kerberosClient, krb5Module, realm, requireKdc } from '../../support/nodes/kdc.ts';
import { Millrace, plainProperties, propertiesText, runRefusedMillrace } from '../../support/nodes/millrace.ts';
import { killOnExit, runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until, untilResponds } from '../../support/nodes/until.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../../support/samples/seeds.ts';

const broker = 'kafka/localhost';
const tools = new ApacheTools();
let kdc: Kdc;
let node: Millrace;
let bootstrap: string;
let gatewayUrl: string;
let fileCount = 0;

function fileOf(text: string): string {
  const path = join(kdc.home, `file-${fileCount++}`);
  writeFileSync(path, text);
  return path;
}

const configOf = (jaas: string, service?: string): string => fileOf(propertiesText(kerberosClient(jaas, service)));
const settingsOf = (jaas: string) => clientSettings(new Map(Object.entries(kerberosClient(jaas))));
const connectAs = (name: string): Promise<Client> => connect({ bootstrap, ...settingsOf(kdc.jaas(name)) });
const cached = (cache: string): string => krb5Module(`useTicketCache=true ticketCache="${cache}"`);
const tokenOf = async (name: string) => (await settingsOf(kdc.jaas(name)).authenticate!('localhost')).first();

function doctor(jaas: string, status: number, service?: string): Promise<string> {
  return new InProcessCli(bootstrap).run(`doctor --command-config ${configOf(jaas, service)}`, status);
}

function withKdc(title: string, body: (t: TestContext) => Promise<void>): void {
  test(title, (t) => (requireKdc(t) ? body(t) : undefined));
}

before(async () => {
  if (!hasKdc()) return;
  kdc = await Kdc.start();
  for (const name of [broker, 'other/localhost', 'admin', 'alice', 'etl/worker', 'unmapped/worker']) kdc.add(name);
  kdc.add('rotated', '+requires_preauth');
  kdc.add('brief', '-maxlife', '2s');
  const ports = await freePorts(3);
  bootstrap = `localhost:${ports[0]}`;
  gatewayUrl = `http://127.0.0.1:${ports[2]}`;
  const properties = {
    ...kdc.nodeProperties(),
    'advertised.listeners': `PLAINTEXT://${bootstrap},CONTROLLER://localhost:${ports[1]}`,
    'controller.quorum.bootstrap.servers': `localhost:${ports[1]}`,
    'sasl.kerberos.principal.to.local.rules':
      'RULE:[2:$1@$0](kafka@.*|etl@.*)s/@.*//,RULE:[1:$1](alice)s/^/user-//U,RULE:[1:$1]',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:kafka;User:admin',
    'connection.failed.authentication.delay.ms': '0',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
    'millrace.http.listeners': gatewayUrl,
  };
  node = await new Millrace({ properties }, ports, makeTempDir()).serving();
  await using admin = await connectAs('admin');
  for (const name of ['orders', 'secrets']) await admin.admin.createTopic({ name, partitions: 4 });
  for (const principal of ['User:USER-ALICE', 'User:etl']) {
    const [topic, literal, all, allow] = [2, 3, 2, 3];
    const pattern = { resourceType: topic, resourceName: 'orders', resourcePatternType: literal };
    const creations = [{ ...pattern, principal, host: '*', operation: all, permissionType: allow }];
    assert.equal((await admin.call(apiKey.CreateAcls, { creations })).results[0]!.errorCode, errorCode.NONE);
  }
  await using etl = await connectAs('etl/worker');
  await until(async () => (await etl.admin.topics()).includes('orders'));
});

after(async () => {
  tools.close();
  await node?.kill();
  await kdc?.stop();
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
suite('clients', () => {
  withKdc('ACLs apply to the mapped principal, on connections to several shards', async () => {
    const clients = await Promise.all(Array.from({ length: 12 }, () => connectAs('alice')));
    for (const client of clients) {
      assert.deepEqual(await client.admin.topics(), ['orders']);
      await client.close();
    }
    await assert.rejects(connectAs('unmapped/worker'), /invalid credentials with SASL mechanism GSSAPI/);
    await until(() => /no rule of sasl.kerberos.principal.to.local.rules applies to unmapped/.test(node.output()));
  });

  withKdc('Java authenticates with a keytab and with a ticket cache', async (t) => {
    if (!requireApacheKafka(t)) return;
    for (const jaas of [kdc.jaas('etl/worker'), cached(kdc.kinit('alice'))]) {
      const args = ['--bootstrap-server', bootstrap, '--command-config', configOf(jaas), '--list'];
      assert.equal(await tools.output(tool.topics, args), 'orders\n');
    }
  });

  withKdc('librdkafka, which asks for mutual authentication, produces and consumes', async (t) => {
    if (!requireKcat(t)) return;
    const settings = ['security.protocol=SASL_PLAINTEXT', 'sasl.kerberos.min.time.before.relogin=0'];
    const args = ['-b', bootstrap, '-t', 'orders', '-p', '3', ...settings.flatMap((each) => ['-X', each])];
    const env = { KRB5CCNAME: kdc.kinit('alice') };
    const produced = await runKcat([...args, '-P'], { env, input: 'from kcat\n' });
    assert.equal(produced.code, 0, produced.stderr);
    assert.equal((await runKcat([...args, '-C', '-c', '1'], { env })).stdout, 'from kcat\n');
  });

  withKdc('a command takes the JAAS file and krb5.conf from KAFKA_OPTS', async () => {
    const jaas = fileOf(`\ufeffKafkaClient {\r\n ${krb5Module('useTicketCache=true serviceName=kafka')}\r\n};\r\n`);
    const KAFKA_OPTS = `-Djava.security.auth.login.config=${jaas} -Djava.security.krb5.conf=${process.env.KRB5_CONFIG}`;
    const env = { KAFKA_OPTS, KRB5_CONFIG: fileOf(''), KRB5CCNAME: kdc.kinit('alice') };
    const config = fileOf('security.protocol=SASL_PLAINTEXT\n');
    const args = ['--bootstrap-server', bootstrap, '--command-config', config, '--list'];
    const { stdout, stderr } = await runCommand(join(import.meta.dirname, '../../../bin/kafka-topics.sh'), args, {
      env,
    });
    assert.equal(stdout, 'orders\n', stderr);
  });

  withKdc("kafka-topics.sh accepts an IP address and the same JAAS files as Apache Kafka's", async (t) => {
    if (!requireApacheKafka(t)) return;
    const defaults = readFileSync(process.env.KRB5_CONFIG!, 'utf8').replace(
      'dns_canonicalize_hostname = false',
      `default_keytab_name = ${kdc.keytabOf('etl/worker')}`,
    );
    const args = [
      '--bootstrap-server',
      `127.0.0.1:${node.port}`,
      '--command-config',
      fileOf('security.protocol=SASL_PLAINTEXT\n'),
      '--list',
    ];
    for (const options of [
      `principal=alice keyTab="\${kt.dir}\${/}alice.keytab"`,
      'principal="etl/worker"',
      `principal=alice keyTab="${kdc.home}/absent" useTicketCache=true ticketCache="${kdc.kinit('alice')}"`,
    ]) {
      const jaas = fileOf(`KafkaClient { ${krb5Module(`serviceName=kafka useKeyTab=true ${options}`)} };`);
      const flags = [
        `-Dkt.dir=${kdc.home}`,
        `-Djava.security.auth.login.config=${jaas}`,
        `-Djava.security.krb5.conf=${fileOf(defaults)}`,
      ];
      const ours = await runCommand(join(import.meta.dirname, '../../../bin/kafka-topics.sh'), args, {
        env: { KAFKA_OPTS: flags.join(' ') },
      });
      const theirs = await runCommand('java', [
        ...flags,
        '-XX:TieredStopAtLevel=1',
        '-cp',
        apacheKafkaClasspath()!,
        tool.topics,
        ...args,
      ]);
      for (const { stdout, stderr } of [ours, theirs])
        assert.match(stdout, /^orders$/m, `${options}: ${stdout}${stderr}`);
    }
  });

  withKdc('the keytab is used if the cache is empty, and an unusable keytab is reported', async () => {
    const login = (keytab: string) =>
      settingsOf(krb5Module(`useTicketCache=true useKeyTab=true principal=alice keyTab="${keytab}"`)).authenticate!(
        'localhost',
      );
    await login(kdc.keytabOf('alice'));
    await assert.rejects(login(kdc.keytabOf('typo')), /typo.keytab does not exist/);
    await assert.rejects(login(kdc.keytabOf('admin')), /admin.keytab cannot be read or has no key for alice/);
  });

  withKdc('a service principal is found under the host name that MIT Kerberos derives', async () => {
    kdc.add('numeric/127.0.0.1');
    const credentials = { kind: 'keytab', principal: 'alice', keytab: kdc.keytabOf('alice') } as const;
    const { message } = await kerberos.initiate(credentials, 'numeric@127.0.0.1');
    const key = { principal: 'numeric/127.0.0.1', keytab: kdc.keytabOf('numeric/127.0.0.1') };
    assert.equal((await kerberos.accept(key, message)).client, `alice@${realm}`);
  });

  withKdc('client.dns.lookup replaces a bootstrap host with its canonical name', async (t) => {
    const properties = {
      ...kerberosClient(kdc.jaas('alice')),
      'client.dns.lookup': 'resolve_canonical_bootstrap_servers_only',
    };
    const settings = clientSettings(new Map(Object.entries(properties)));
    const authenticate = t.mock.fn(settings.authenticate!);
    await using _ = await connect({ ...settings, authenticate, bootstrap: `127.0.0.1:${node.port}` });
    assert.deepEqual(authenticate.mock.calls[0].arguments, ['localhost']);
  });

  withKdc('a wrong password counts as one failure at the KDC, even with several listeners and brokers', async () => {
    kdc.admin('addpol', '-maxfailure', '2', 'strict');
    kdc.add('bob', '+requires_preauth', '-policy', 'strict');
    const listener = {
      bootstrap: `${bootstrap},127.0.0.1:${node.port}`,
      mechanisms: ['GSSAPI'],
      kerberosService: () => 'kafka@localhost',
    };
    const connectWith = (password: string) =>
      connectCaller(
        { ...listener, otherListeners: [listener] },
        { authorization: `Basic ${btoa(`bob:${password}`)}`, address: null },
      );
    await assert.rejects(connectWith('typo'), /the KDC rejects the client's key/);
    await (await connectWith('bob-secret')).client.close();
  });

  withKdc('after SaslHandshake v0, the broker does not respond to the last GSSAPI token', async () => {
    const client = await settingsOf(kdc.jaas('alice')).authenticate!('localhost');
    const old = await OldClient.connect(node.port);
    await old.ask(requestFrame(apiKey.SaslHandshake, 0, 7, encodedString('GSSAPI')));
    const last = await client.next(await old.ask(framed(client.first())));
    const versions = requestFrame(apiKey.ApiVersions, 0, 8, Buffer.alloc(0));
    assert.equal((await old.ask(Buffer.concat([framed(last!), versions]))).readInt32BE(0), 8);
    old.close();
  });

  withKdc('callers of the gateway authenticate with their Kerberos passwords', async () => {
    const get = (path: string, credentials: string): Promise<Response> =>
      fetch(`${gatewayUrl}${path}`, { headers: { authorization: `Basic ${btoa(credentials)}` } });
    for (const name of ['alice', `alice@${realm}`])
      assert.deepEqual(await (await get('/topics', `${name}:alice-secret`)).json(), ['orders']);
    // The registry reads its topic as the node.
    assert.deepEqual(await (await get('/subjects', 'admin:admin-secret')).json(), []);
    for (const wrong of ['alice:guess', 'alice:', 'nobody:x', 'alice@OTHER.TEST:x', 'alice\0x:alice-secret'])
      assert.equal((await get('/topics', wrong)).status, 401, wrong);
  });

  withKdc('a standalone gateway uses its own keytab, and its callers use their passwords', async (t) => {
    const url = `http://127.0.0.1:${await freePort()}`;
    const args = ['gateway', '--server', bootstrap, '--listen', url, '--command-config', configOf(kdc.jaas('admin'))];
    const gateway = spawn(join(import.meta.dirname, '../../../bin/millrace'), args, { stdio: 'ignore' });
    killOnExit(gateway);
    t.after(() => gateway.kill('SIGKILL'));
    await untilResponds(url);
    const headers = { authorization: `Basic ${btoa('alice:alice-secret')}` };
    assert.deepEqual(await (await fetch(`${url}/topics`, { headers })).json(), ['orders']);
    assert.equal((await fetch(`${url}/topics`)).status, 401);
  });
});

suite('the server', () => {
  const newServer = () =>
    new GssapiServer(kerberos, { principal: broker, keytab: kdc.keytabOf(broker) }, shortNamer(['DEFAULT']));

  withKdc('rejects a replayed ticket, and a last message without the session key', async () => {
    const token = await tokenOf('alice');
    const server = newServer();
    const offer = await server.next(token);
    assert(offer.kind === 'challenge');
    assert.match(JSON.stringify(await newServer().next(token)), /refused.*replay/);
    assert.equal((await server.next(offer.bytes)).kind, 'refused');
    assert.equal((await server.next(offer.bytes)).kind, 'refused');
  });

  withKdc('corrupt messages never authenticate another principal', async () => {
    const random = new SeededRandom(freshSeed);
    const rounds = scaled(200);
    let rejectedCount = 0;
    for (let round = 0; round < rounds; round++) {
      const client = await settingsOf(kdc.jaas('alice')).authenticate!('localhost');
      const server = newServer();
      let step = await server.next(round % 2 === 0 ? damage(client.first(), random) : client.first());
      if (step.kind === 'challenge') step = await server.next(damage((await client.next(step.bytes))!, random));
      if (step.kind === 'refused') rejectedCount++;
      else assert.equal(step.kind === 'authenticated' && step.session.principal.name, 'alice');
    }
    assert(rejectedCount > rounds * 0.8, `${rejectedCount} were refused`);
    assert.match(JSON.stringify(await newServer().next(new Uint8Array(500_000))), /more than 65535 bytes/);
  });

  withKdc('does not start without the library or its key, and says what is missing', async () => {
    const start = async (changes: Record<string, string>, env: Record<string, string> = {}): Promise<string> => {
      const properties = { ...plainProperties(1, 2, makeTempDir()), ...kdc.nodeProperties(), ...changes };
      return (await runRefusedMillrace([fileOf(propertiesText(properties))], env)).stderr;
    };
    const libraries = join(kdc.home, 'libraries');
    mkdirSync(libraries);
    writeFileSync(join(libraries, 'libgssapi_krb5.so.2'), '');
    assert.match(await start({}, { LD_LIBRARY_PATH: libraries }), /install the package libgssapi-krb5-2/);
    const jaas = kdc.jaas(broker).replace('kafka_localhost', 'alice');
    const withOtherKey = await start({ 'listener.name.plaintext.gssapi.sasl.jaas.config': jaas });
    assert.match(withOtherKey, /listener PLAINTEXT: GSSAPI cannot use its keytab: .*kafka\/localhost/);
  });
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
suite('failures', () => {
  withKdc('cached tickets outlast a KDC outage, and expired ones are replaced when it ends', async () => {
    await using open = await connectAs('alice');
    const connects = (name: string): Promise<string> =>
      connectAs(name).then(
        (client) => client.close().then(() => 'connected'),
        (error: Error) => error.message,
      );
    await until(async () => (await connects('brief')) === 'connected');
    await kdc.stop();
    try {
      await until(async () => /no KDC can be reached/.test(await connects('brief')));
      assert.equal(await connects('alice'), 'connected');
      assert.deepEqual(await open.admin.topics(), ['orders']);
      assert.match(await doctor(kdc.jaas('brief'), 1), /no KDC can be reached.*\n.*krb5\.conf/);
    } finally {
      await kdc.resume();
    }
    kdc.admin('modprinc', '-maxlife', '1h', 'brief');
    assert.equal(await connects('brief'), 'connected');
  });

  withKdc('an unresponsive KDC delays neither other clients nor thread shutdown', async (t) => {
    const token = await tokenOf('alice');
    const waiting: Socket[] = [];
    const silent = createServer((socket) => waiting.push(socket));
    await kdc.stop();
    await once(silent.listen(kdc.port, '127.0.0.1'), 'listening');
    t.after(() => kdc.resume());
    const credentials = {
      kind: 'keytab',
      principal: 'other/localhost',
      keytab: kdc.keytabOf('other/localhost'),
    } as const;
    const code = `import(${JSON.stringify(import.meta.resolve('#engine/io/kerberos.ts'))}).then(({ kerberos }) =>
      kerberos.initiate(${JSON.stringify(credentials)}, 'kafka@localhost'))`;
    const worker = new Worker(code, { eval: true });
    const blocked = Promise.allSettled(
      Array.from({ length: 10 }, () => kerberos.initiate(credentials, 'kafka@localhost')),
    );
    // Four requests from this thread, and one from the worker.
    await until(() => waiting.length >= 5);
    const accepted = await kerberos.accept({ principal: broker, keytab: kdc.keytabOf(broker) }, token);
    assert.equal(accepted.client, `alice@${realm}`);
    await worker.terminate();
    silent.close();
    for (const socket of waiting) socket.destroy();
    for (const outcome of await blocked) assert.equal(outcome.status === 'rejected' && outcome.reason.reason, 'noKdc');
  });

  withKdc('the doctor explains a wrong service principal', async () => {
    assert.match(await doctor(kdc.jaas('admin'), 0), /Clients on this machine can connect/);
    const advice = '.*\n.*sasl.kerberos.service.name';
    assert.match(await doctor(kdc.jaas('admin'), 1, 'kafak'), new RegExp(`does not know .*kafak/localhost${advice}`));
    assert.match(await doctor(kdc.jaas('admin'), 1, 'other'), new RegExp(`other than the broker's${advice}`));
  });

  withKdc('the doctor explains clock skew and missing tickets', async () => {
    const cache = kdc.kinit('admin');
    await doctor(cached(cache), 0);
    const bytes = readFileSync(cache);
    // The ticket cache header stores the client's clock offset in seconds.
    bytes.writeInt32BE(600, 8);
    writeFileSync(cache, bytes);
    assert.match(await doctor(cached(cache), 1), /GSSAPI: the clock skew is too great.*\n.*NTP/);
    rmSync(cache);
    assert.match(await doctor(cached(cache), 1), /no Kerberos credentials.*\n.*kinit/);
  });

  withKdc('the doctor explains stale keytabs, and a new keytab needs no restart', async () => {
    kdc.admin('cpw', '-randkey', 'rotated');
    assert.match(await doctor(kdc.jaas('rotated'), 1), /This client's keytab is stale/);
    kdc.exportKey('rotated');
    kdc.admin('cpw', '-randkey', broker);
    assert.match(await doctor(kdc.jaas('rotated'), 1), /The broker's keytab is stale/);
    kdc.exportKey(broker);
    await doctor(kdc.jaas('rotated'), 0);
  });

  withKdc('a node gets a new ticket after its ticket for an outdated service key is rejected', async () => {
    const key = { principal: broker, keytab: kdc.keytabOf(broker) };
    const credentials = { kind: 'keytab', principal: 'alice', keytab: kdc.keytabOf('alice') } as const;
    const present = async (wasRefused: boolean) =>
      kerberos.accept(key, (await kerberos.initiate(credentials, 'kafka@localhost', wasRefused)).message);
    await present(false);
    kdc.admin('cpw', '-randkey', broker);
    rmSync(key.keytab);
    kdc.exportKey(broker);
    await assert.rejects(present(false), { reason: 'staleServiceKey' });
    assert.equal((await present(true)).client, `alice@${realm}`);
  });
});
