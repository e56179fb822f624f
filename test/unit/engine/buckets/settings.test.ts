import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { renewalNotes } from '#cli/millrace/renewal-notes.ts';
import { FailureLog } from '#engine/base/failure-log.ts';
import { openAddress } from '#engine/buckets/open-address.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { fromPropertiesFile, type Variables } from '#engine/buckets/s3/credentials.ts';
import { s3Options } from '#engine/buckets/s3/s3-settings.ts';
import { BucketSettings } from '#engine/buckets/store-settings.ts';
import { noCloudCredentials } from '../../../support/nodes/no-cloud-credentials.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';
import { aivenDirectoryKeys, aivenVariants } from '../../../support/samples/aiven-keys.ts';
import { writeKeyPair } from '../../../support/samples/tiered-segments.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

const home = makeTempDir();
const mapOf = (keys: Record<string, string>) => new Map(Object.entries(keys));
const keysInEnvironment = { HOME: home, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const optionsOf = (keys: Record<string, string>, env: Variables, bucket = 'bucket') => {
  return s3Options(bucket, new BucketSettings(mapOf(keys), ''), env);
};

test('a config error names its key and reveals no secret', async () => {
  const backend = (name: string) => ({ 'storage.backend.class': `io.aiven.kafka.tieredstorage.storage.${name}` });
  const s3 = {
    ...backend('s3.S3Storage'),
    'storage.s3.bucket.name': 'bucket',
    'storage.s3.endpoint.url': 'http://127.0.0.1:1',
  };
  const otherKey = Object.values(writeKeyPair(home, 'other'))[1];
  const cases: [Record<string, string>, RegExp][] = [
    [{ 'storage.backend.class': '' }, /rsm.config.storage.backend.class is not set/],
    [backend('gcs.GcsStorage'), /does not support. Use .*S3Storage with s3.endpoint.url=/],
    [backend('azure.AzureBlobStorage'), /does not support. Use .*S3 gateway/],
    [{ 'storage.root': join(home, 'absent') }, /storage.root must be a writable directory/],
    [{ 'chunk.size': '4MB' }, /chunk.size must be a whole number/],
    [{ 'key.prefix': '../up/' }, /key.prefix is not a valid object key prefix/],
    [{ 'segment.format': 'iceberg' }, /segment.format must be kafka/],
    [{ 'compression.enabled': 'yes' }, /must be true or false/],
    [{ 'compression.heuristic.enabled': 'TRUE' }, /needs rsm.config.compression.enabled/],
    [{ 'custom.metadata.fields.include': 'SIZE' }, /not SIZE/],
    [{ 'encryption.key.pair.id': 'next' }, /key.pairs must list next/],
    [{ 'encryption.key.pairs.test.private.key.file': otherKey }, /private.key.file does not belong to/],
    [{ 'encryption.key.pairs.test.public.key.file': import.meta.filename }, /public.key.file must name an RSA key/],
    [s3, /no credentials for S3/],
    [{ ...s3, 'storage.aws.secret.access.key': 'hush' }, /must be set together/],
    [{ ...s3, 'storage.aws.access.key.id': 'hush', 'storage.aws.credentials.file': 'f' }, /cannot both be set/],
    [{ ...s3, 'storage.aws.credentials.provider.class': 'a.OwnCredentialsProvider' }, /supports the equivalents of/],
    [{ ...s3, 'storage.aws.credentials.provider.class': 'a.InstanceProfileCredentialsProvider' }, /no credentials/],
    [{ ...s3, 'storage.s3.endpoint.url': 'http://me:hush@127.0.0.1' }, /endpoint.url must be like/],
    [{ ...s3, 'storage.s3.bucket.name': 'a/b' }, /not a valid bucket name/],
  ];
  for (const [changes, message] of cases) {
    const properties = mapOf({ ...aivenDirectoryKeys(home), ...aivenVariants.encrypted });
    for (const [key, value] of Object.entries(changes)) properties.set(`rsm.config.${key}`, value);
    const open = () => openSegmentStore(properties, { HOME: home, ...noCloudCredentials });
    await assert.rejects(open, { name: 'StoreSettingsError', message });
    await assert.rejects(open, (error: Error) => !error.message.includes('hush'));
  }
  const manager = 'remote.log.storage.manager.class.name';
  await assert.rejects(
    () => openSegmentStore(mapOf({ [manager]: 'com.example.Own' })),
    /Java classes cannot be loaded/,
  );
});

test('addresses are parsed, and the endpoint defaults to AWS', async () => {
  const addressOf = async (address: string) => (await openAddress(address, new Map(), keysInEnvironment)).address;
  const addresses = await Promise.all(['s3://bucket', 's3://bucket/', 's3://bucket/a/b', `${home}/x/`].map(addressOf));
  assert.deepEqual(addresses, ['s3://bucket/', 's3://bucket/', 's3://bucket/a/b/', `${home}/x/`]);
  for (const bad of ['', 's3:/bucket', 's3://', 'gs://bucket', 's3://bucket/../x', 's3://me:hush@bucket']) {
    await assert.rejects(
      () => addressOf(bad),
      (error: Error) => /^Store/.test(error.name) && !error.message.includes('hush'),
    );
  }
  const { endpoint, isPathStyle } = await optionsOf({}, { ...keysInEnvironment, AWS_REGION: 'eu-north-1' });
  assert.deepEqual([endpoint.href, isPathStyle], ['https://s3.eu-north-1.amazonaws.com/', false]);
  assert.ok((await optionsOf({}, keysInEnvironment, 'with.dot')).isPathStyle);
});

test('credentials files may have CRLF and a BOM, and are reloaded periodically', async () => {
  const file = join(home, 'credentials');
  const profiles =
    '[default]\r\naws_access_key_id=no\r\n[ops]\r\naws_access_key_id = a\r\naws_secret_access_key = b=\r\n';
  writeFileSync(file, `\ufeff${profiles}`);
  const { credentials } = await optionsOf({}, { AWS_SHARED_CREDENTIALS_FILE: file, AWS_PROFILE: 'ops' });
  assert.deepEqual(await credentials(), { accessKeyId: 'a', secretAccessKey: 'b=' });

  let nowMs = 0;
  writeFileSync(file, '\ufeffaws.access.key.id=one\r\nrsm.config.storage.aws.secret.access.key=s\r\n');
  const source = fromPropertiesFile(file, () => nowMs);
  const idAfter = async (ms: number, content: string) => {
    writeFileSync(file, content);
    nowMs += ms;
    return (await source()).accessKeyId;
  };
  assert.equal((await source()).accessKeyId, 'one');
  assert.equal(await idAfter(11_000, ''), 'one');
  assert.equal(await idAfter(11_000, 'aws.access.key.id=two\naws.secret.access.key=s'), 'two');
  await assert.rejects(idAfter(61_000, ''), { reason: 'forbidden', message: /lacks aws.access.key.id/ });
});

test('a failed renewal is logged once, although the old credentials are still used', async () => {
  const file = join(home, 'renewed-keys');
  const keys = 'aws.access.key.id=one\naws.secret.access.key=s';
  writeFileSync(file, keys);
  let nowMs = 0;
  const source = fromPropertiesFile(file, () => nowMs);
  const logger = new MemoryLogger();
  const renewals = new FailureLog({ clock: { monotonicMs: () => nowMs }, logger }, 'the source', {});
  for (const content of [keys, '', '', keys]) {
    writeFileSync(file, content);
    nowMs += 11_000;
    assert.equal((await source(false, renewals)).accessKeyId, 'one');
  }
  assert.deepEqual(
    logger.lines.map(({ level }) => level),
    ['warn', 'info'],
  );
  assert.match(JSON.stringify(logger.lines[0].fields), /lacks aws.access.key.id/);
});

test('a command notes a failed renewal once', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const file = join(home, 'command-keys');
  writeFileSync(file, 'aws.access.key.id=one\naws.secret.access.key=s');
  const server = createServer((_, reply) => reply.end('bytes'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const env = { HOME: home, AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const notes: string[] = [];
  const keys = mapOf({ 'rsm.config.storage.aws.credentials.file': file });
  const store = await openAddress('s3://bucket', keys, env, renewalNotes({ write: (note) => notes.push(note) }));
  for (let round = 0; round < 3; round++) {
    assert.equal(await text(store.get('k', null)), 'bytes');
    writeFileSync(file, '');
    t.mock.timers.tick(11_000);
  }
  assert.equal(notes.length, 1);
  assert.match(notes[0], /^Note: a request to the source of the credentials for S3 failed: .*lacks aws.access.key.id/);
});

test('an untrusted server certificate is rejected unless verification is disabled', async (t) => {
  const pem = readFileSync(new TestCertificates().keyStore('s3', ['127.0.0.1']));
  const server = createTlsServer({ key: pem, cert: pem }, (_, reply) => reply.end('bytes'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const env = { ...keysInEnvironment, AWS_ENDPOINT_URL: `https://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const read = async (checks: boolean) => {
    const keys = mapOf({ 'rsm.config.storage.aws.certificate.check.enabled': String(checks) });
    return text((await openAddress('s3://bucket', keys, env)).get('k', null));
  };
  await assert.rejects(read(true), { reason: 'refused', message: /certificate/ });
  assert.equal(await read(false), 'bytes');
});

test('the endpoint, region and keys are read from a profile as the AWS tools read them', async () => {
  const env = { AWS_CONFIG_FILE: join(home, 'aws-config'), AWS_SHARED_CREDENTIALS_FILE: join(home, 'aws-keys') };
  const keys = 'aws_access_key_id = id # mine\nAWS_SECRET_ACCESS_KEY = s';
  writeFileSync(
    env.AWS_CONFIG_FILE,
    `[default]\nregion = eu-west-1 # Ireland\nendpoint_url = http://127.0.0.1:1
[profile own]\nservices = local\nendpoint_url = http://127.0.0.1:1\n[services local]\ns3 =\n  endpoint_url = http://127.0.0.1:2\n`,
  );
  writeFileSync(env.AWS_SHARED_CREDENTIALS_FILE, `[default]\n${keys}\n[own]\nregion = eu-north-1\n${keys}\n`);
  const resolved = async (more: Variables) => {
    const { endpoint, region, credentials } = await optionsOf({}, { ...env, ...more });
    return `${endpoint.port} ${region} ${(await credentials()).accessKeyId}`;
  };
  assert.equal(await resolved({}), '1 eu-west-1 id');
  assert.equal(await resolved({ AWS_PROFILE: 'own' }), '2 eu-north-1 id');
  assert.equal(await resolved({ AWS_ENDPOINT_URL: 'http://127.0.0.1:3' }), '3 eu-west-1 id');
  const hostOf = async (keys: Record<string, string>) => (await optionsOf(keys, env)).endpoint.host;
  assert.equal(await hostOf({ 's3.bucket.name': 'another' }), '127.0.0.1:1');
  assert.equal(await hostOf({ 's3.bucket.name': 'bucket' }), 's3.eu-west-1.amazonaws.com');
  assert.equal(await hostOf({ 'aws.access.key.id': 'a', 'aws.secret.access.key': 'b' }), 's3.eu-west-1.amazonaws.com');
});
