import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { freePort } from '../../../../support/nodes/free-port.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { eventually } from '../../../../support/nodes/until.ts';

test('the gateway exits on a signal before any broker has responded', { timeout: 30_000 }, async () => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const connected = once(silent, 'connection');
  const output = () => new Writable({ write: (_chunk, _encoding, done) => done() });
  const streams = { stdin: Readable.from([]), stdout: output(), stderr: output() };
  const server = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const ended = run(['gateway', '--bootstrap-server', server, '--listen', 'http://127.0.0.1:0'], streams);
  await connected;
  process.emit('SIGTERM', 'SIGTERM');
  for (const socket of sockets) socket.destroy();
  silent.close();
  assert.equal(await ended, 0);
});

test('the gateway uses its certificate for remote clients only if configured to, and verifies host names', async (t) => {
  const broker = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(broker, 'listening');
  t.after(() => broker.close());
  const certificates = new TestCertificates();
  const file = join(certificates.directory, 'gateway.properties');
  const properties = `security.protocol=SSL\nssl.keystore.location=${certificates.keyStore('gateway')}\ndefault.api.timeout.ms=500\n`;
  let said = '';
  const output = new Writable({
    write: (chunk, _encoding, done) => {
      said += chunk;
      done();
    },
  });
  const port = await freePort();
  const server = `127.0.0.1:${(broker.address() as AddressInfo).port}`;
  const words = [
    'gateway',
    '--bootstrap-server',
    server,
    '--command-config',
    file,
    '--listen',
    `http://0.0.0.0:${port}`,
  ];
  const start = () => run(words, { stdin: Readable.from([]), stdout: output, stderr: output });
  writeFileSync(file, properties);
  await assert.rejects(start(), /other machines would get the rights of the gateway's client certificate/);

  writeFileSync(file, `${properties}millrace.http.allow.anonymous=true\nmillrace.http.allowed.hosts=Kafka.example\n`);
  const ended = start();
  try {
    await eventually(() => said.includes('REST proxy of'), 'it listens');
    assert.match(said, /everybody who reaches the gateway has the rights/);
    const statusFor = async (host: string) => {
      const [response] = await once(get({ host: '127.0.0.1', port, headers: { host }, agent: false }), 'response');
      return response.resume().statusCode;
    };
    assert.deepEqual([await statusFor('other.example'), await statusFor('kafka.example')], [421, 200]);
  } finally {
    process.emit('SIGTERM', 'SIGTERM');
  }
  assert.equal(await ended, 0);

  // Without a certificate it has no credentials to share, so it only warns.
  writeFileSync(file, 'default.api.timeout.ms=500\n');
  said = '';
  const endedAgain = start();
  try {
    await eventually(() => said.includes('REST proxy of'), 'it listens without a certificate');
    assert.match(said, /has the rights of User:ANONYMOUS/);
  } finally {
    process.emit('SIGTERM', 'SIGTERM');
  }
  assert.equal(await endedAgain, 0);
});
