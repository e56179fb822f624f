/** A broker's memory use is proportional to the bytes received, for huge requests and for small ones that expand. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { createZstdCompress } from 'node:zlib';
import { residentMb } from '#bench/harness/cluster/process-stats.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { batchHeaderBytes, batchLayout, logOverheadBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { writeInt16, writeInt32 } from '#engine/protocol/records/big-endian.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { createTopic, NodeClient } from '../support/clients/calls.ts';
import { callOnce, TestConnection, wasClosed } from '../support/clients/test-connection.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { sealed } from '../support/samples/hostile-batches.ts';
import { testBatch } from '../support/worlds/log-fixture.ts';

const mib = 1024 * 1024;
/** `socket.request.max.bytes`, minus room for the fields around the arrays. */
const largestBytes = 100 * mib - 1000;

let node: Millrace;

before(async () => {
  node = await startMillrace();
});

after(() => node[Symbol.asyncDispose]());

async function checkServes(): Promise<void> {
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const response = await callOnce<ApiVersionsResponse>(node.port, apiKey.ApiVersions, 4, software);
  assert.equal(response.errorCode, errorCode.NONE);
}

/** The growth of the broker's peak memory during `run`. */
async function growthMb(run: () => Promise<void>): Promise<number> {
  const before = residentMb(node.pid).peak;
  await run();
  return residentMb(node.pid).peak - before;
}

/** A valid batch with one record, whose value is `valueMb` MiB of zeros. */
async function batchOfZeros(valueMb: number): Promise<Uint8Array> {
  const valueBytes = valueMb * mib;
  const head = new Writer();
  // The record's attributes, timestamp, offset and null key. No headers follow the value.
  const fields = Buffer.from([0, 0, 0, 1]);
  const value = new Writer();
  value.varint(valueBytes);
  head.varint(fields.length + value.sizeBytes + valueBytes + 1);
  const zstd = createZstdCompress();
  const compressed = zstd.toArray();
  zstd.write(Buffer.concat([head.toBytes(), fields, value.toBytes()]));
  const zeros = Buffer.alloc(mib);
  for (let written = 0; written < valueMb; written++) {
    await new Promise((resolve) => zstd.write(zeros, resolve));
  }
  zstd.end(Buffer.alloc(1));
  const batch = Buffer.concat([
    testBatch({ timestampMs: Date.now() }).subarray(0, batchHeaderBytes),
    ...(await compressed),
  ]);
  return sealed(new Uint8Array(batch), (bytes) => {
    writeInt32(bytes, batchLayout.batchLength, bytes.length - logOverheadBytes);
    writeInt16(bytes, batchLayout.attributes, 4);
  });
}

test('a small batch that would decompress to over a gigabyte is rejected before it does', async () => {
  await createTopic(node.port, 'inflated', 1);
  const inflatedMb = 1500;
  const records = await batchOfZeros(inflatedMb);
  const client = await TestConnection.connect(node.port);
  assert.equal((await new NodeClient(client).produce('inflated', 0, await batchOfZeros(1))).errorCode, errorCode.NONE);
  const grownMb = await growthMb(async () => {
    assert.equal((await new NodeClient(client).produce('inflated', 0, records)).errorCode, errorCode.MESSAGE_TOO_LARGE);
  });
  client.close();
  assert.ok(grownMb < inflatedMb / 4, `${grownMb} MB for ${records.length} bytes`);
});

/** A FindCoordinator body that declares this many keys. Each following byte is an empty key. */
function claiming(keys: number): Uint8Array {
  const head = new Writer();
  head.int8(0);
  head.uvarint(keys + 1);
  return Buffer.concat([head.toBytes(), Buffer.alloc(largestBytes - head.sizeBytes, 1)]);
}

test('three concurrent requests that declare huge arrays use memory only for their actual bytes', async () => {
  const claims = [0x7fff_fffe, largestBytes - 100, 1_000_001];
  const bodies = claims.map(claiming);
  const grownMb = await growthMb(async () => {
    await Promise.all(
      bodies.map(async (body, index) => {
        const client = await TestConnection.connect(node.port);
        await assert.rejects(client.exchange(apiKey.FindCoordinator, 4, body), wasClosed, `${claims[index]} elements`);
      }),
    );
  });
  assert.ok(grownMb < (3 * claims.length * largestBytes) / mib, `${grownMb} MB for ${claims.length} requests`);
  await checkServes();
});

/** Whether the broker responds to an ApiVersions request with this many unknown tagged fields in its header. */
function hasResponse(port: number, tags: number): Promise<boolean> {
  const header = new Writer();
  header.int16(apiKey.ApiVersions);
  header.int16(3);
  header.int32(1);
  header.nullableString(null, false);
  header.uvarint(tags);
  // Each tagged field is tag 0 with no data. The request body has two one-letter strings.
  const frame = Buffer.concat([header.toBytes(), Buffer.alloc(2 * tags), Buffer.from([2, 65, 2, 65, 0])]);
  const size = Buffer.alloc(4);
  size.writeInt32BE(frame.length);
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => {});
    socket.once('close', () => resolve(false));
    socket.once('data', () => {
      resolve(true);
      socket.destroy();
    });
    socket.write(Buffer.concat([size, frame]));
  });
}

test('a header with more unknown tagged fields than Apache Kafka accepts closes the connection', async () => {
  for (const port of [node.port, node.controllerPort]) {
    assert.equal(await hasResponse(port, 10_000), true);
    assert.equal(await hasResponse(port, 10_001), false);
    assert.equal(await hasResponse(port, 20_000_000), false);
  }
  await checkServes();
});
