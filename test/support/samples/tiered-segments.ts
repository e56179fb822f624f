/** Sample segments for the stores in engine/buckets, which treat their contents as opaque. */
import assert from 'node:assert/strict';
import { createCipheriv, createHash, generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Body, readAll } from '#engine/base/object-store.ts';
import type { SegmentDescription, SegmentStore } from '#engine/base/segment-store.ts';

/** Bytes that depend only on the seed and do not compress. */
export function noise(sizeBytes: number, seed = 'noise'): Buffer {
  const key = createHash('sha256').update(seed).digest();
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(sizeBytes));
}

export async function bytesOf(body: Body): Promise<Buffer> {
  return Buffer.from(await readAll(body, 2 ** 30, 'The body'));
}

export function idOf(seed: string): string {
  return noise(16, seed).toString('base64url');
}

/** The log is compressible, with a ratio that varies between chunks. */
export function sampleSegment(seed: string, sizeBytes: number, changes: Partial<SegmentDescription> = {}) {
  const log = noise(sizeBytes, seed).map((byte, at) => (at % 3000 < 900 ? byte : byte & 1));
  const segment = {
    topic: 'orders-1.eu',
    topicId: idOf('topic'),
    partition: 7,
    startOffset: 1234,
    segmentId: idOf(seed),
    endOffset: 2000,
    maxTimestampMs: 1_700_000_000_000,
    brokerId: 2,
    eventTimestampMs: 1_700_000_001_000,
    leaderEpochs: [
      { epoch: 0, startOffset: 1234 },
      { epoch: 3, startOffset: 1500 },
    ],
    sizeBytes,
    customMetadata: null as Uint8Array | null,
    ...changes,
  };
  const content = {
    log: Buffer.from(log) as Buffer,
    offset: noise(80, `${seed} offset`),
    time: noise(120, `${seed} time`),
    producerSnapshot: noise(10, `${seed} snapshot`),
    leaderEpoch: Buffer.from('0\n2\n0 1234\n3 1500\n') as Buffer,
    transaction: noise(34, `${seed} transaction`) as Buffer | null,
  };
  return { segment, content };
}

export type Sample = ReturnType<typeof sampleSegment>;

/** Like a short segment, this has no transaction index, and empty offset and time indexes. */
export function bareSegment(seed: string, sizeBytes: number): Sample {
  const { segment, content } = sampleSegment(seed, sizeBytes);
  return { segment, content: { ...content, offset: Buffer.alloc(0), time: Buffer.alloc(0), transaction: null } };
}

/** Asserts that the store returns the whole log, a range in its middle, and each index. */
export async function assertStored(store: SegmentStore, { segment, content }: Sample): Promise<void> {
  for (const [startBytes, endBytes] of [[0], [segment.sizeBytes >> 1, segment.sizeBytes - 1]]) {
    const read = await bytesOf(store.fetch(segment, { startBytes, endBytes }));
    assert.ok(read.equals(content.log.subarray(startBytes, endBytes)), `the log from ${startBytes}`);
  }
  for (const kind of ['offset', 'time', 'producerSnapshot', 'leaderEpoch', 'transaction'] as const) {
    const index = await store.fetchIndex(segment, kind);
    assert.deepEqual(index && Buffer.from(index), content[kind], kind);
  }
}

/** Writes a new RSA key pair, and returns the Aiven plugin properties that point to it. */
export function writeKeyPair(directory: string, id: string): Record<string, string> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const [publicFile, privateFile] = [join(directory, `${id}.public.pem`), join(directory, `${id}.private.pem`)];
  writeFileSync(publicFile, publicKey.export({ type: 'spki', format: 'pem' }));
  writeFileSync(privateFile, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  return {
    [`rsm.config.encryption.key.pairs.${id}.public.key.file`]: publicFile,
    [`rsm.config.encryption.key.pairs.${id}.private.key.file`]: privateFile,
  };
}
