/** Third-party clients authenticate with each SASL mechanism. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, suite, test } from 'node:test';
import { Admin as PlatformaticAdmin } from '@platformatic/kafka';
import kafkajs from 'kafkajs';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { authenticate as authenticateOver, type SendToBroker } from '#engine/security/sasl/authenticate.ts';
import type { SaslClients } from '#engine/security/sasl/sasl-clients.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { compareCommands } from '../../support/apache/same-command.ts';
import { requireConfluentKafka } from '../../support/clients/confluent-kafka.ts';
import { requireKcat, runKcat } from '../../support/clients/kcat.ts';
import { encodedString, framed, OldClient } from '../../support/clients/old-client.ts';
import { requestFrame, TestConnection, wasClosed } from '../../support/clients/test-connection.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace, propertiesText } from '../../support/nodes/millrace.ts';
import { type OauthProvider, startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { runScript } from '../../support/nodes/run-script.ts';
import { admin, jaas, ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';

const shortSessionMs = 5000;

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
suite('SASL', () => {
  const ends: (() => unknown)[] = [];
  const context = { after: (run: () => unknown) => void ends.push(run) };
  const home = makeTempDir('millrace-sasl-');
  const java = new ApacheTools();
  const certificates = new TestCertificates();
  let node: Millrace;
  /** The address of the listener with TLS. */
  let secure: string;
  let metricsPort: number;
  let oauth: OauthProvider;

  before(async () => {
    oauth = await startOauthProvider(context);
    const [port, controllerPort, securePort, forMetrics] = (await freePorts(4)) as [number, number, number, number];
    metricsPort = forMetrics;
    secure = `localhost:${securePort}`;
    const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort},SECURE://127.0.0.1:${securePort}`;
    const properties = {
      listeners,
      'advertised.listeners': listeners.replace(`SECURE://127.0.0.1`, 'SECURE://localhost'),
      ...saslNode(oauth),
      ...certificates.properties(certificates.keyStore('node', ['localhost'])),
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,SECURE:SASL_SSL',
      'listener.name.secure.sasl.enabled.mechanisms': 'SCRAM-SHA-256',
      // This applies only to listeners without SASL. None of the clients below has a certificate.
      'ssl.client.auth': 'required',
      'delegation.token.secret.key': 'token-secret',
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
      'listener.name.plaintext.scram-sha-512.connections.max.reauth.ms': String(shortSessionMs),
    };
    const options = { properties, env: { MILLRACE_LOG_LEVEL: 'debug' } };
    node = await new Millrace(options, [port, controllerPort], makeTempDir('millrace-node-')).serving();
    // The Java client takes the URLs that it may use from a system property.
    process.env.JAVA_TOOL_OPTIONS = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${oauth.tokenUrl}`;
  });
  test.after(async () => {
    java.close();
    await node[Symbol.asyncDispose]();
    for (const end of ends) await end();
    removeTempDir(home);
  });

  const settingsFile = (name: string, properties: Readonly<Record<string, string>>): string => {
    const path = join(home, `${name}.properties`);
    writeFileSync(path, propertiesText(properties));
    return path;
  };

  test('the Java client authenticates with PLAIN, SCRAM and OAUTHBEARER, and creates users and tokens', async (t) => {
    if (!requireApacheKafka(t)) return;
    const base = ['--bootstrap-server', node.bootstrap, '--command-config'];
    const asAdmin = settingsFile('admin', saslClient('PLAIN'));
    const user = ['--entity-type', 'users', '--entity-name', 'bob'];
    for (const credential of ['256=[password=bob-secret]', '512=[iterations=8192,password=bob-secret]']) {
      const config = `SCRAM-SHA-${credential}`;
      await java.output(tool.configs, [...base, asAdmin, '--alter', ...user, '--add-config', config]);
    }
    const shown = await java.output(tool.configs, [...base, asAdmin, '--describe', ...user]);
    assert.match(shown, /SCRAM-SHA-256=iterations=4096, SCRAM-SHA-512=iterations=8192/);
    const bob = { username: 'bob', password: 'bob-secret' };
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512']) {
      const asBob = settingsFile(mechanism, saslClient(mechanism, bob));
      await java.output(tool.topics, [...base, asBob, '--create', '--topic', mechanism]);
      const wrong = settingsFile('wrong', saslClient(mechanism, { ...bob, password: 'guess' }));
      const refused = await java.run(tool.topics, [...base, wrong, '--list']);
      assert.notEqual(refused.code, 0);
      assert.match(refused.stderr + refused.stdout, /invalid credentials with SASL mechanism SCRAM/);
    }
    const byToken = settingsFile('oauth', {
      ...saslClient('OAUTHBEARER', { clientId: 'carol', clientSecret: 'any' }),
      'sasl.oauthbearer.token.endpoint.url': oauth.tokenUrl,
      'sasl.login.callback.handler.class':
        'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler',
    });
    assert.match(await java.output(tool.topics, [...base, byToken, '--list']), /SCRAM-SHA-256/);
  });

  test('a delegation token from the Java command is valid until it is expired', async (t) => {
    if (!requireApacheKafka(t)) return;
    const base = ['--bootstrap-server', node.bootstrap, '--command-config'];
    const asAdmin = settingsFile('admin', saslClient('PLAIN'));
    const made = await java.output(tool.delegationTokens, [
      ...[...base, asAdmin, '--create', '--max-life-time-period', '-1', '--renewer-principal', 'User:bob'],
    ]);
    const [id = '', hmac = ''] = made.trim().split('\n').at(-1)!.split(/\s+/);
    const token = { username: id, password: hmac, tokenauth: 'true' };
    const asToken = settingsFile('token', saslClient('SCRAM-SHA-256', token));
    await java.output(tool.topics, [...base, asToken, '--list']);
    const more = await java.run(tool.delegationTokens, [...base, asToken, '--create', '--max-life-time-period', '-1']);
    assert.match(more.stderr + more.stdout, /DelegationToken/);
    assert.notEqual(more.code, 0);
    const described = await java.output(tool.delegationTokens, [
      ...base,
      asAdmin,
      '--describe',
      '--owner-principal',
      'User:bob',
    ]);
    assert.match(described, new RegExp(`${id}.*User:admin.*User:bob`));
    await java.output(tool.delegationTokens, [
      ...base,
      asAdmin,
      '--renew',
      '--renew-time-period',
      '-1',
      '--hmac',
      hmac,
    ]);
    await java.output(tool.delegationTokens, [
      ...base,
      asAdmin,
      '--expire',
      '--expiry-time-period',
      '-1',
      '--hmac',
      hmac,
    ]);
    assert.notEqual((await java.run(tool.topics, [...base, asToken, '--list'])).code, 0);
  });

  test('kcat authenticates with PLAIN and SCRAM', async (t) => {
    if (!requireKcat(t)) return;
    for (const mechanism of ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']) {
      const [username, password] = mechanism === 'PLAIN' ? ['admin', 'admin-secret'] : ['bob', 'bob-secret'];
      const settings = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': mechanism };
      const args = Object.entries({ ...settings, 'sasl.username': username, 'sasl.password': password }).flatMap(
        ([key, value]) => ['-X', `${key}=${value}`],
      );
      const { stdout } = await runKcat(['-b', node.bootstrap, ...args, '-L']);
      assert.match(stdout, /1 brokers/);
    }
  });

  test('librdkafka authenticates with OAUTHBEARER, but not with an unsigned token', async (t) => {
    const env = requireConfluentKafka(t);
    if (env === null) return;
    const settings = {
      'bootstrap.servers': node.bootstrap,
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': 'OAUTHBEARER',
    };
    const list = async (more: Readonly<Record<string, string>>): Promise<string> => {
      const args = Object.entries({ ...settings, ...more }).map(([key, value]) => `${key}=${value}`);
      const script = join(import.meta.dirname, '../../support/clients/python/list_topics.py');
      return (await runCommand('python3', [script, ...args], { env })).stdout;
    };
    const provider = {
      'sasl.oauthbearer.method': 'oidc',
      'sasl.oauthbearer.client.id': 'dora',
      'sasl.oauthbearer.client.secret': 'any',
      'sasl.oauthbearer.token.endpoint.url': oauth.tokenUrl,
    };
    assert.equal(await list(provider), 'brokers 1\n');
    assert.match(node.output(), /User:dora/);
    const unsigned = {
      'enable.sasl.oauthbearer.unsecure.jwt': 'true',
      'sasl.oauthbearer.config': 'principal=admin scope=kafka',
      'socket.timeout.ms': '5000',
    };
    const refused = list(unsigned);
    await until(() => node.lines.some((line) => line.includes('OAUTHBEARER: ')));
    assert.doesNotMatch(await refused, /^brokers/);
  });

  test('SASL_SSL: the Java client, kcat, kafkajs and our commands authenticate over TLS', async (t) => {
    const bob = { username: 'bob', password: 'bob-secret' };
    const properties = { ...certificates.properties(), ...saslClient('SCRAM-SHA-256', bob) };
    const asBob = settingsFile('secure', { ...properties, 'security.protocol': 'SASL_SSL' });
    const args = ['--bootstrap-server', secure, '--command-config', asBob, '--create', '--topic'];
    const ours = await runScript('kafka-topics.sh', [...args, 'secure-ours']);
    assert.equal(ours.code, 0, ours.stderr);
    const ssl = { ca: [certificates.authority.certificate] };
    const sasl = { mechanism: 'scram-sha-256', ...bob } as const;
    const kafka = new kafkajs.Kafka({ brokers: [secure], ssl, sasl, logLevel: kafkajs.logLevel.NOTHING });
    const client = kafka.admin();
    await client.connect();
    assert((await client.listTopics()).includes('secure-ours'));
    await client.disconnect();
    if (!requireKcat(t) || !requireApacheKafka(t)) return;
    await java.output(tool.topics, [...args, 'secure-java']);
    const settings = {
      'security.protocol': 'SASL_SSL',
      'ssl.ca.location': certificates.trustStore,
      'sasl.mechanism': 'SCRAM-SHA-256',
      'sasl.username': bob.username,
      'sasl.password': bob.password,
    };
    const given = Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`]);
    assert.match((await runKcat(['-b', secure, ...given, '-L'])).stdout, /secure-java/);
  });

  test('PLAIN users can be changed at runtime, and no password is shown', async () => {
    const asAdmin = settingsFile('admin', saslClient('PLAIN'));
    const broker = ['--bootstrap-server', node.bootstrap, '--command-config', asAdmin, '--entity-type', 'brokers'];
    const configs = (...more: string[]) => runScript('kafka-configs.sh', [...broker, '--entity-name', '1', ...more]);
    const users = { ...admin, user_admin: admin.password, user_new: 'new-secret' };
    const change = `listener.name.plaintext.plain.sasl.jaas.config=[${jaas('PLAIN', users)}]`;
    const changed = await configs('--alter', '--add-config', change);
    assert.equal(changed.code, 0, changed.stderr);
    const login = ownAuthentication('PLAIN', { username: 'new', password: 'new-secret' });
    await using client = await connect({ bootstrap: node.bootstrap, authenticate: login });
    assert.deepEqual(await client.admin.nodes(), [1]);
    const told = (await configs('--describe', '--all')).stdout;
    assert.match(told, /plaintext.plain.sasl.jaas.config=null sensitive=true/);
    assert.doesNotMatch(told, /-secret/);
  });

  test('only small requests are accepted before authentication', async () => {
    const client = await OldClient.connect(node.port);
    const large = Buffer.alloc(8);
    large.writeInt32BE(524_289);
    await assert.rejects(client.ask(large), /closed/);
    await until(() => node.lines.some((line) => line.includes('sasl.server.max.receive.size = 524288')));
  });

  test('kafkajs and @platformatic/kafka authenticate with each mechanism', async () => {
    const scram = { username: 'bob', password: 'bob-secret' };
    const token = { oauthBearerProvider: async () => ({ value: await oauth.token() }) };
    const methods = [
      { mechanism: 'plain', ...admin },
      { mechanism: 'scram-sha-256', ...scram },
      { mechanism: 'scram-sha-512', ...scram },
      { mechanism: 'oauthbearer', ...token },
    ] as const;
    for (const sasl of methods) {
      const kafka = new kafkajs.Kafka({
        brokers: [node.bootstrap],
        connectionTimeout: waitTimeoutMs,
        logLevel: kafkajs.logLevel.NOTHING,
        reauthenticationThreshold: shortSessionMs / 2,
        sasl: sasl as kafkajs.SASLOptions,
      });
      const client = kafka.admin();
      await client.connect();
      assert.equal((await client.describeCluster()).brokers.length, 1);
      await client.disconnect();
    }
    for (const sasl of [
      { mechanism: 'PLAIN', ...admin },
      { mechanism: 'SCRAM-SHA-256', ...scram },
      { mechanism: 'SCRAM-SHA-512', ...scram },
      { mechanism: 'OAUTHBEARER', token: await oauth.token() },
    ] as const) {
      const client = new PlatformaticAdmin({ clientId: 'test', bootstrapBrokers: [node.bootstrap], sasl });
      await client.listTopics();
      await client.close();
    }
  });

  test("our commands authenticate, and show tokens and users as Apache Kafka's do", async (t) => {
    if (!requireApacheKafka(t)) return;
    const asAdmin = settingsFile('admin', saslClient('PLAIN'));
    const lines = [
      'kafka-delegation-tokens --create --max-life-time-period -1 --renewer-principal User:zoe',
      'kafka-delegation-tokens --create --max-life-time-period 60000 --owner-principal User:carol',
      'kafka-delegation-tokens --describe --owner-principal User:nobody',
      'kafka-delegation-tokens --renew --renew-time-period -1 --hmac AAAA',
      'kafka-delegation-tokens --create --renew --max-life-time-period -1',
      'kafka-delegation-tokens --expire --hmac AAAA',
      'kafka-configs --alter --entity-type users --entity-name u@ --add-config SCRAM-SHA-256=[password=x]',
      'kafka-configs --alter --entity-type users --entity-name u@ --delete-config SCRAM-SHA-512',
      'kafka-configs --describe --entity-type users --entity-name u@',
      'kafka-configs --alter --entity-type users --entity-name u@ --delete-config SCRAM-SHA-256',
    ];
    const more = ['--bootstrap-server', node.bootstrap, '--command-config', asAdmin];
    const replace = [
      [/[\w-]{22}(?= |$)/gm, 'ID'],
      [/[\w+/]{86}==/g, 'HMAC'],
      [/\d{4}-\d\d-\d\dT\d\d:\d\d/g, 'TIME'],
      // The error code is the same, but the text differs.
      [/Delegation Token is not found on server\.|There is no such delegation token\./g, 'NOT FOUND'],
    ] as const;
    await compareCommands(java, lines, { more, replace });
  });

  test("a wrong password is rejected after a delay, with Apache Kafka's message", async () => {
    const wrong = connect({
      bootstrap: node.bootstrap,
      authenticate: ownAuthentication('PLAIN', { ...admin, password: 'guess' }),
    });
    await assert.rejects(wrong, /SASL_AUTHENTICATION_FAILED: Authentication failed: Invalid username or password/);
    const other = connect({
      bootstrap: node.bootstrap,
      authenticate: ownAuthentication('SCRAM-SHA-256', { ...admin, username: 'x' }),
    });
    await assert.rejects(other, /invalid credentials with SASL mechanism SCRAM-SHA-256/);
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
    assert.match(metrics, /^millrace_authentications_total\{result="accepted"\} [1-9]/m);
    assert.match(metrics, /^millrace_authentications_total\{result="refused"\} [1-9]/m);
  });

  test('after SaslHandshake v0 a client sends raw SASL tokens, like clients before 1.0', async () => {
    const client = await TestConnection.connect(node.port);
    const before = await client.call(apiKey.Metadata, 12, { topics: [] }).catch((error: unknown) => error);
    assert(wasClosed(before));
    const old = await OldClient.connect(node.port);
    const handshake = requestFrame(apiKey.SaslHandshake, 0, 7, encodedString('PLAIN'));
    assert.equal((await old.ask(handshake)).readInt16BE(4), 0);
    assert.equal((await old.ask(framed(Buffer.from('\0admin\0admin-secret')))).length, 0);
    const versions = await old.ask(requestFrame(apiKey.ApiVersions, 0, 8, Buffer.alloc(0)));
    assert.equal(versions.readInt32BE(0), 8);
    old.close();
    const refused = await OldClient.connect(node.port);
    await refused.ask(handshake);
    await assert.rejects(refused.ask(framed(Buffer.from('\0admin\0guess'))), /closed/);
  });

  test('ApiVersions between the handshake and the end of the authentication is refused', async () => {
    const client = await TestConnection.connect(node.port);
    assert.equal((await client.call<{ errorCode: number }>(apiKey.ApiVersions, 0, {})).errorCode, 0);
    await client.call(apiKey.SaslHandshake, 1, { mechanism: 'PLAIN' });
    const { errorCode: code } = await client.call<{ errorCode: number }>(apiKey.ApiVersions, 0, {});
    assert.equal(code, errorCode.ILLEGAL_SASL_STATE);
    await client.closed;
  });

  test('a session expires without re-authentication, which must use the original mechanism', async () => {
    const login = async (clients: SaslClients): Promise<TestConnection> => {
      const client = await TestConnection.connect(node.port);
      const ask: SendToBroker = (key, version, body) => client.exchange(key, version, body);
      assert((await authenticateOver(ask, await clients('localhost'))) <= shortSessionMs);
      return client;
    };
    const bob = ownAuthentication('SCRAM-SHA-512', { username: 'bob', password: 'bob-secret' });
    const client = await login(bob);
    const ask: SendToBroker = (key, version, body) => client.exchange(key, version, body);
    // The first re-authentication may follow immediately, because a client's token may be about to expire.
    assert((await authenticateOver(ask, await bob('localhost'))) <= shortSessionMs);
    await until(() =>
      client.call(apiKey.Metadata, 12, { topics: [] }).then(
        () => false,
        (error: unknown) => wasClosed(error),
      ),
    );
    const other = await login(bob);
    const askOther: SendToBroker = (key, version, body) => other.exchange(key, version, body);
    await until(async () => {
      const error = await authenticateOver(askOther, await ownAuthentication('PLAIN')('localhost')).catch(
        (cause: Error) => cause,
      );
      return error instanceof Error && /is not supported for re-authentication/.test(error.message);
    });
  });

  test('CVE-2026-33558: DEBUG logs contain no passwords, tokens or SCRAM keys', () => {
    assert.match(node.output(), /a client has authenticated/);
    assert.doesNotMatch(node.output(), /-secret|eyJ|storedKey|saltedPassword/);
  });
});
