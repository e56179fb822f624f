/** Uses a loopback mock to test responses that S3 and other servers send but MinIO does not. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readAll } from '#engine/base/object-store.ts';
import { S3Client } from '#engine/buckets/s3/s3-client.ts';
import { s3Options } from '#engine/buckets/s3/s3-settings.ts';
import { S3Store } from '#engine/buckets/s3/s3-store.ts';
import { BucketSettings } from '#engine/buckets/store-settings.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const content = Buffer.from('0123456789');
const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

/** Returns true if it has sent the response. */
type Intercept = (method: string, headers: IncomingHttpHeaders, response: ServerResponse) => boolean;

function refuse(response: ServerResponse, status: number, code: string, message = ''): true {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
  return true;
}

async function storeWith(t: TestContext, intercept: Intercept, settings = {}, env: Record<string, string> = keys) {
  const server = createServer((request, response) => {
    request.resume().on('end', () => {
      if (intercept(request.method!, request.headers, response)) return;
      response.writeHead(200, { 'content-length': request.method === 'PUT' ? 0 : content.length });
      response.end(request.method === 'GET' ? content : undefined);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = { AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const storage = new BucketSettings(new Map(Object.entries<string>(settings)), '');
  const store = new S3Store(
    new S3Client(await s3Options('bucket', storage, { HOME: tempDirFor(t), ...endpoint, ...env })),
  );
  t.after(() => void server.close().closeAllConnections());
  return store;
}

test('a range that comes with status 200 and a Content-Range header is accepted', async (t) => {
  const store = await storeWith(t, (_method, { range }, response) => {
    const [from, to] = range!.match(/\d+/g)!.map(Number);
    response.writeHead(200, { 'content-range': `bytes ${from}-${to}/10` }).end(content.subarray(from, to + 1));
    return true;
  });
  const bytes = await readAll(store.get('a', { startBytes: 3, endBytes: 6 }), 10, 'a');
  assert.equal(Buffer.from(bytes).toString(), '345');
});

test('a throttled request is retried for as long as s3.api.call.timeout allows', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  let left = 6;
  const store = await storeWith(t, (_method, _headers, response) => left-- > 0 && refuse(response, 503, 'SlowDown'));
  assert.equal(await store.put('a', content), 10);
});

test('a bucket with Object Lock gets Content-MD5 after its first rejection', async (t) => {
  let errors = 0;
  const store = await storeWith(t, (method, headers, response) => {
    if (method !== 'PUT' || headers['content-md5'] !== undefined) return false;
    errors++;
    return refuse(response, 400, 'InvalidRequest', 'Content-MD5 OR x-amz-checksum- HTTP header is required');
  });
  for (const key of ['a', 'b']) await store.put(key, content);
  assert.equal(errors, 1);
});

test("after a clock skew error, requests are signed with the server's time", async (t) => {
  const store = await storeWith(t, (_method, headers, response) => {
    response.setHeader('date', 'Mon, 01 Jan 2001 12:00:00 GMT');
    return !String(headers['x-amz-date']).startsWith('20010101') && refuse(response, 403, 'RequestTimeTooSkewed');
  });
  assert.equal((await store.head('a'))?.sizeBytes, 10);
});

test('credentials are read again when their token has expired', async (t) => {
  const file = join(tempDirFor(t), 'credentials');
  const write = (token: string) =>
    writeFileSync(file, `[default]\naws_access_key_id=id\naws_secret_access_key=s\naws_session_token=${token}\n`);
  write('old');
  const intercept: Intercept = (_method, headers, response) => {
    write('new');
    return headers['x-amz-security-token'] === 'old' && refuse(response, 400, 'ExpiredToken');
  };
  const store = await storeWith(t, intercept, {}, { AWS_SHARED_CREDENTIALS_FILE: file });
  assert.equal(await store.put('a', content), 10);
  write('old');
  const other = await storeWith(t, intercept, {}, { AWS_SHARED_CREDENTIALS_FILE: file });
  assert.equal((await other.head('a'))?.sizeBytes, 10);
});

test('writes ask for SSE-KMS with the configured key', async (t) => {
  const intercept: Intercept = (method, headers, response) => {
    const asked = [headers['x-amz-server-side-encryption'], headers['x-amz-server-side-encryption-aws-kms-key-id']];
    return method === 'PUT' && asked.join() !== 'aws:kms,alias/kafka' && refuse(response, 403, 'AccessDenied');
  };
  const store = await storeWith(t, intercept, { 's3.sse.kms.key.id': 'alias/kafka' });
  assert.equal(await store.put('a', content), 10);
});

test('the region comes from the AWS profile, unless an environment variable sets it', async (t) => {
  const home = tempDirFor(t);
  mkdirSync(join(home, '.aws'));
  const text =
    '\uFEFF[default]\r\nregion = eu-north-1\r\n\r\n[profile backup]\r\nregion=us-west-2\r\ns3 =\r\n  region = no\r\n';
  writeFileSync(join(home, '.aws/config'), text);
  const regionWith = async (env = {}) =>
    (await s3Options('bucket', new BucketSettings(new Map(), ''), { HOME: home, ...keys, ...env })).region;
  assert.deepEqual(
    [
      await regionWith(),
      await regionWith({ AWS_PROFILE: 'backup' }),
      await regionWith({ AWS_PROFILE: 'x' }),
      await regionWith({ AWS_REGION: 'r' }),
    ],
    ['eu-north-1', 'us-west-2', 'us-east-1', 'r'],
  );
});

test('a listing returns each key as it is stored, even with control characters', async (t) => {
  const written = ['007', ' a ', '&amp;lt;', 'a&#13;b', 'a&#x1;b', '&#x1F600;'];
  const entries = written.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`).join('');
  for (const declaration of ['', ' \n<?xml version="1.0" encoding="UTF-8"?>\n']) {
    const store = await storeWith(t, (_method, _headers, response) => {
      response.end(`${declaration}<ListBucketResult>${entries}</ListBucketResult>`);
      return true;
    });
    assert.deepEqual(
      (await store.list('', null)).objects.map(({ key }) => key),
      ['007', ' a ', '&lt;', 'a\rb', 'a\u0001b', '😀'],
    );
  }
});
