// The S3 store against MinIO, with a proxy between them.
import assert from 'node:assert/strict';
import { Agent } from 'node:http';
import { connect } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import type { ObjectStore } from '#engine/base/object-store.ts';
import { openAddress } from '#engine/buckets/open-address.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { S3Client } from '#engine/buckets/s3/s3-client.ts';
import { s3Options } from '#engine/buckets/s3/s3-settings.ts';
import { S3Store } from '#engine/buckets/s3/s3-store.ts';
import { BucketSettings } from '#engine/buckets/store-settings.ts';
import { type FaultyProxy, type HttpFault, s3Error, startFaultyProxy } from '../../support/nodes/http-faults.ts';
import { type S3Server, startS3Server } from '../../support/nodes/s3-server.ts';
import { bytesOf, noise, sampleSegment } from '../../support/samples/tiered-segments.ts';
import { inPieces, keysIn, testStoreContract } from '../../support/worlds/store-contract.ts';

interface S3Fixture {
  readonly server: S3Server;
  readonly proxy: FaultyProxy;
  readonly bucket: string;
  readonly store: ObjectStore;
  /** Opens the same location with different `rsm.config.storage.` keys. */
  open(keys: Record<string, string>): Promise<ObjectStore>;
}

let shared: S3Server | null = null;
after(() => shared?.stop());

async function world(t: TestContext): Promise<S3Fixture | null> {
  const server = (shared ??= await startS3Server(t));
  if (server === null) return null;
  const proxy = await startFaultyProxy(server.url);
  t.after(() => proxy.stop());
  const bucket = await server.newBucket();
  const open = (keys: Record<string, string>) => {
    const longTimeouts = { 's3.api.call.timeout': '300000', 's3.api.call.attempt.timeout': '120000' };
    const all = Object.entries({ ...longTimeouts, 's3.multipart.upload.part.size': `${5 << 20}`, ...keys });
    const properties = new Map(all.map(([key, value]) => [`rsm.config.storage.${key}`, value]));
    return openAddress(`s3://${bucket}/some place`, properties, server.environment(proxy.url));
  };
  return { server, proxy, bucket, store: await open({}), open };
}

function withS3(title: string, run: (world: S3Fixture) => Promise<void>): void {
  test(title, async (t) => {
    const made = await world(t);
    if (made !== null) await run(made);
  });
}

/** The next requests whose line matches get these faults, one each. */
function injectInOrder(proxy: FaultyProxy, pattern: RegExp, faults: HttpFault[]): HttpFault[] {
  proxy.fault = (line) => (pattern.test(line) ? (faults.shift() ?? null) : null);
  return faults;
}

const large = noise(11 << 20);
const small = large.subarray(0, 300_000);
const uploadsOf = (store: ObjectStore) => Array.fromAsync(store.unfinishedUploads(''));
const never = new Promise(() => {});

testStoreContract('S3', async (t) => (await world(t))?.store ?? null);

withS3('A multipart upload survives 500, 503, 429 and dropped connections at each step', async ({ proxy, store }) => {
  const plans: [RegExp, HttpFault[]][] = [
    [/uploads=/, [s3Error(503, 'SlowDown')]],
    [/partNumber=1/, [s3Error(500, 'InternalError'), { cut: 'request' }]],
    [/partNumber=2/, [{ status: 429 }, { cut: 'response' }]],
    [/^POST.*uploadId/, [s3Error(200, 'InternalError'), { cut: 'response' }]],
    [/^HEAD/, [{ status: 502 }]],
  ];
  proxy.fault = (line) => plans.find(([pattern]) => pattern.test(line))?.[1].shift() ?? null;
  assert.equal(await store.put('k', inPieces(large, 1_000_003)), large.length);
  assert.deepEqual(
    plans.flatMap(([, faults]) => faults),
    [],
  );
  assert.ok(large.equals(await bytesOf(store.get('k', null))));
  assert.deepEqual(await uploadsOf(store), []);
});

withS3(
  'A read resumes after dropped connections and stalls, unless the object has changed',
  async ({ proxy, store, open }) => {
    await store.put('k', small);
    const cut: HttpFault = { afterBytes: 20_000, next: 'cut' };
    const left = injectInOrder(proxy, /^GET/, [
      ...Array(7).fill(cut),
      { status: 503 },
      { afterBytes: 5, next: 'silence' },
    ]);
    const hasty = await open({ 's3.api.call.attempt.timeout': '1000' });
    assert.ok(small.subarray(7).equals(await bytesOf(hasty.get('k', { startBytes: 7 }))));
    assert.deepEqual(left, []);

    const replaced = Promise.withResolvers<void>();
    injectInOrder(proxy, /^GET/, [cut, { until: replaced.promise }]);
    const reader = store.get('k', null)[Symbol.asyncIterator]();
    await reader.next();
    await store.put('k', noise(small.length, 'other'));
    replaced.resolve();
    await assert.rejects(bytesOf({ [Symbol.asyncIterator]: () => reader }), { reason: 'damaged', message: /412/ });
  },
);

withS3(
  'An acknowledged but lost write fails, even if it replaces an object of the same size',
  async ({ proxy, store }) => {
    const forgotten = { status: 200, headers: { etag: '"0123"' } };
    injectInOrder(proxy, /^PUT/, [forgotten, null, forgotten]);
    await assert.rejects(store.put('k', small), { reason: 'damaged', message: /the object does not exist/ });
    await store.put('k', small);
    await assert.rejects(store.put('k', noise(small.length, 'other')), {
      reason: 'damaged',
      message: /not what was written/,
    });
    await store.put('large', large);
    injectInOrder(proxy, /^POST.*uploadId/, [s3Error(404, 'NoSuchUpload')]);
    await assert.rejects(store.put('large', large), { reason: 'damaged' });
  },
);

withS3('Each S3 error maps to a reason, and only transient errors are retried', async (world) => {
  const { server, proxy, store, open } = world;
  const lasting = [
    [403, 'AccessDenied', 'forbidden'],
    [507, 'XMinioStorageFull', 'full'],
    [400, 'XMinioAdminBucketQuotaExceeded', 'full'],
    [301, 'PermanentRedirect', 'refused'],
  ] as const;
  for (const [status, code, reason] of lasting) {
    injectInOrder(proxy, /^PUT/, [s3Error(status, code)]);
    await assert.rejects(store.put('k', small), {
      reason,
      message: new RegExp(`^Writing s3://.*/k failed: ${status} ${code}`),
    });
  }
  proxy.seen.length = 0;
  proxy.fault = () => s3Error(500, 'InternalError');
  await assert.rejects(store.delete('k'), { reason: 'unreachable' });
  assert.equal(proxy.seen.length, 6);
  proxy.fault = () => s3Error(503, 'SlowDown');
  await assert.rejects((await open({ 's3.api.call.timeout': '2000' })).delete('k'), { reason: 'throttled' });
  proxy.fault = () => ({ until: never });
  await assert.rejects((await open({ 's3.api.call.timeout': '100' })).head('k'), {
    reason: 'unreachable',
    message: /no response for 100 ms/,
  });
  proxy.fault = () => ({ status: 200, body: '<html>Please log in</html>' });
  await assert.rejects(keysIn(store), { reason: 'damaged' });
  await assert.rejects(bytesOf(store.get('k', { startBytes: 3 })), { reason: 'damaged' });
  proxy.fault = () => null;
  const stranger = await open({ 'aws.access.key.id': 'millrace-test', 'aws.secret.access.key': 'not-the-secret' });
  await assert.rejects(keysIn(stranger), { reason: 'forbidden', message: /SignatureDoesNotMatch/ });
  const nowhere = await openAddress('s3://no-such-bucket', new Map(), server.environment());
  for (const call of [() => nowhere.head('k'), () => bytesOf(nowhere.get('k', null)), () => nowhere.delete('k')]) {
    await assert.rejects(call, { reason: 'refused', message: /NoSuchBucket/ });
  }
});

withS3(
  'An aborted or rejected upload removes its parts, or is listed as unfinished if it cannot',
  async ({ proxy, store }) => {
    const stop = new AbortController();
    proxy.fault = (line) => {
      if (!/partNumber=2/.test(line)) return null;
      stop.abort();
      return { until: never };
    };
    await assert.rejects(store.put('k', large, stop.signal), { reason: 'aborted' });
    assert.ok(proxy.seen.some((line) => /^DELETE.*uploadId/.test(line)));
    proxy.fault = (line) => (/partNumber=3|^DELETE/.test(line) ? s3Error(403, 'AccessDenied') : null);
    await assert.rejects(store.put('left', large), { reason: 'forbidden' });
    proxy.fault = () => null;
    const uploads = await Array.fromAsync(store.unfinishedUploads('le'));
    assert.deepEqual(
      uploads.map(({ key }) => key),
      ['left'],
    );
    await store.abortUpload(uploads[0]);
    assert.deepEqual(await Array.fromAsync(store.unfinishedUploads('le')), []);
    assert.deepEqual(await keysIn(store), []);
  },
);

withS3('A listing continues after a full page and after an empty one', async ({ proxy, store }) => {
  for (const key of ['a', 'b', 'c']) await store.put(key, small.subarray(0, 1));
  const page = (inner: string) => ({
    status: 200,
    body: `<ListBucketResult><IsTruncated>true</IsTruncated>${inner}</ListBucketResult>`,
  });
  const first = page('<Contents><Key>some place/a</Key><Size>1</Size></Contents>');
  injectInOrder(proxy, /list-type/, [page('<NextContinuationToken>t</NextContinuationToken>'), first]);
  assert.deepEqual(await keysIn(store), ['a', 'b', 'c']);
  assert.match(proxy.seen.at(-2)!, /continuation-token=t&/);
  proxy.fault = () => first;
  await assert.rejects(keysIn(store), /returned the same page twice/);
});

withS3('Objects are copied server-side, or through the client if the server refuses', async ({ proxy, store }) => {
  await store.put('k', small);
  proxy.seen.length = 0;
  await store.copyFrom(store, 'k', 'near');
  assert.ok(!proxy.seen.some((line) => line.startsWith('GET')));
  injectInOrder(proxy, /^PUT/, [s3Error(403, 'AccessDenied')]);
  await store.copyFrom(store, 'k', 'far');
  for (const key of ['near', 'far']) assert.ok(small.equals(await bytesOf(store.get(key, null))));
});

withS3('A bucket is reached by its virtual host, with MD5 and a storage class', async ({ server, bucket, store }) => {
  const port = Number(new URL(server.url).port);
  const agent = new Agent();
  agent.createConnection = () => connect(port, '127.0.0.1');
  const keys = {
    's3.path.style.access.enabled': 'false',
    's3.legacy.md5.plugin.enabled': 'true',
    's3.storage.class': 'REDUCED_REDUNDANCY',
  };
  const settings = new BucketSettings(new Map(Object.entries(keys)), '');
  const hosted = new S3Store(
    new S3Client(await s3Options(bucket, settings, server.environment(`http://s3.test:${port}`)), agent),
  );
  await hosted.put('some place/k', small);
  assert.deepEqual(await keysIn(hosted), ['some place/k']);
  assert.deepEqual(await keysIn(store), ['k']);
});

withS3("A segment store is opened from a broker's properties", async ({ server, bucket }) => {
  const properties = { ...server.brokerProperties(bucket), 'rsm.config.compression.enabled': 'true' };
  const store = await openSegmentStore(new Map(Object.entries(properties)), {});
  const { segment, content } = sampleSegment('a', 100_000);
  await store.copy(segment, content);
  assert.deepEqual(await bytesOf(store.fetch(segment, { startBytes: 5 })), content.log.subarray(5));
  await store.delete(segment);
  assert.deepEqual(await keysIn(store.objects), []);
});
