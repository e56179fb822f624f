// S3 multipart uploads.

import { XMLBuilder } from 'fast-xml-parser';
import { type StopSignal, StoreError } from '../../base/object-store.ts';
import { sizeOf } from '../pieces.ts';
import { untilStopped } from '../stopping.ts';
import type { S3Client } from './s3-client.ts';
import { rootOf, textOf } from './xml.ts';

/** An upload holds this many parts in memory, plus the two that are being read. */
const parallelPartCount = 3;
/** S3's limit. */
const maxPartCount = 10_000;
/** The timeout for removing the parts of a cancelled upload. */
const cleaningMs = 5000;

export interface Upload {
  readonly client: S3Client;
  readonly what: string;
  readonly key: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** The ETag is null if the upload no longer existed at completion, because an earlier attempt may have completed it. */
export async function uploadParts(
  upload: Upload,
  parts: AsyncIterable<Uint8Array[]>,
  signal: StopSignal | undefined,
): Promise<{ sizeBytes: number; tag: string | null }> {
  const { client, what, key, headers } = upload;
  const begun = await client.call({ what, method: 'POST', key, query: { uploads: '' }, headers }, signal);
  const uploadId = textOf(rootOf(begun.text, 'InitiateMultipartUploadResult'), 'UploadId');
  if (uploadId === '') throw new StoreError('damaged', `${what} failed: the server returned no upload id`);
  try {
    const { sizeBytes, tags } = await sendParts(upload, uploadId, parts, signal);
    return { sizeBytes, tag: await complete(upload, uploadId, tags, signal) };
  } catch (error) {
    // Report the original failure. `unfinishedUploads` lists any leftover parts.
    const removal = client.call({ what, method: 'DELETE', key, query: { uploadId } }, AbortSignal.timeout(cleaningMs));
    await Promise.allSettled([removal]);
    throw error;
  }
}

async function sendParts(
  { client, what, key }: Upload,
  uploadId: string,
  parts: AsyncIterable<Uint8Array[]>,
  signal: StopSignal | undefined,
): Promise<{ sizeBytes: number; tags: string[] }> {
  const tags: string[] = [];
  const running = new Set<Promise<void>>();
  const failures: unknown[] = [];
  const rest = new AbortController();
  const sendPart = async (index: number, body: Uint8Array[]) => {
    const query = { partNumber: String(index + 1), uploadId };
    const { status, headers } = await client.call(
      { what, method: 'PUT', key, query, body, expects: [404] },
      rest.signal,
    );
    if (status === 404) throw new StoreError('damaged', `${what} failed: the upload was removed concurrently`);
    tags[index] = headers.etag ?? '';
  };
  const leaveAtMost = async (count: number) => {
    while (running.size > count && failures.length === 0) await untilStopped(Promise.race(running), signal, what);
    if (failures.length > 0) throw failures[0];
  };
  let sizeBytes = 0;
  try {
    for await (const body of parts) {
      if (tags.length === maxPartCount) throw new StoreError('refused', `${what} needs over ${maxPartCount} parts`);
      sizeBytes += sizeOf(body);
      const sending: Promise<void> = sendPart(tags.push('') - 1, body)
        .catch((error: unknown) => void failures.push(error))
        .finally(() => running.delete(sending));
      running.add(sending);
      await leaveAtMost(parallelPartCount - 1);
    }
    await leaveAtMost(0);
  } finally {
    rest.abort();
    await Promise.all(running);
  }
  return { sizeBytes, tags };
}

async function complete(
  { client, what, key }: Upload,
  uploadId: string,
  tags: readonly string[],
  signal: StopSignal | undefined,
): Promise<string | null> {
  const parts = tags.map((tag, at) => ({ PartNumber: at + 1, ETag: tag }));
  const body = [Buffer.from(new XMLBuilder().build({ CompleteMultipartUpload: { Part: parts } }))];
  try {
    const { text } = await client.call({ what, method: 'POST', key, query: { uploadId }, body, isSlow: true }, signal);
    return textOf(rootOf(text, 'CompleteMultipartUploadResult'), 'ETag') || null;
  } catch (error) {
    if (error instanceof StoreError && error.reason === 'missing') return null;
    throw error;
  }
}
