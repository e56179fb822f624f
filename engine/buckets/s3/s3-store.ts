// An object store on S3 or an S3-compatible server.
import { randomUUID } from 'node:crypto';
import { escapeUriPath } from '@smithy/core/protocols';
import {
  type Body,
  type ByteRange,
  type ByteStream,
  type ObjectInfo,
  type ObjectPage,
  type ObjectStore,
  type StopSignal,
  StoreError,
  type UnfinishedUpload,
} from '../../base/object-store.ts';
import { checkKey, checkPrefix } from '../object-keys.ts';
import { boundsOf, sizeOf, split } from '../pieces.ts';
import { RetriableError, type StreamedResponse } from './http.ts';
import { uploadParts } from './multipart.ts';
import { Retries, type S3Client, type S3Response } from './s3-client.ts';
import { childrenOf, rootOf, textOf, type XmlElement } from './xml.ts';

/** Distinguishes the result of one multipart upload from other objects with the same key. */
const writeIdHeader = 'x-amz-meta-write-id';

const normalizeEtag = (tag: string | undefined) => tag?.replace(/^W\/|"/g, '') ?? '';

export class S3Store implements ObjectStore {
  readonly address: string;
  private readonly client: S3Client;
  private readonly prefix: string;
  private readonly writeHeaders: Readonly<Record<string, string>>;
  private hasSeenBucket = false;

  /** `prefix` is empty or ends with a slash; keys are relative to it. */
  constructor(client: S3Client, prefix = '') {
    checkPrefix(prefix);
    const { bucket, storageClass, kmsKeyId } = client.options;
    this.address = `s3://${bucket}/${prefix}`;
    this.client = client;
    this.prefix = prefix;
    this.writeHeaders = {
      ...(storageClass !== null && { 'x-amz-storage-class': storageClass }),
      ...(kmsKeyId !== null && {
        'x-amz-server-side-encryption': 'aws:kms',
        'x-amz-server-side-encryption-aws-kms-key-id': kmsKeyId,
      }),
    };
  }

  async put(key: string, body: Body, signal?: StopSignal): Promise<number> {
    const target = this.target('Writing', key);
    const { client, writeHeaders } = this;
    const parts = split(body, () => client.options.partBytes);
    try {
      const first = (await parts.next()).value ?? [];
      const second = (await parts.next()).value;
      if (second === undefined) {
        const { headers } = await client.call({ ...target, method: 'PUT', headers: writeHeaders, body: first }, signal);
        return await this.confirm(key, sizeOf(first), { etag: headers.etag }, signal);
      }
      const writeId = randomUUID();
      const upload = { ...target, client, headers: { ...writeHeaders, [writeIdHeader]: writeId } };
      const { sizeBytes, tag } = await uploadParts(upload, chain([first.splice(0), second.splice(0)], parts), signal);
      return await this.confirm(key, sizeBytes, tag === null ? { [writeIdHeader]: writeId } : { etag: tag }, signal);
    } finally {
      await parts.return();
    }
  }

  async copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number> {
    const target = this.target('Writing', key);
    const isNear =
      source instanceof S3Store && source.client.options.endpoint.href === this.client.options.endpoint.href;
    const original = isNear ? await source.head(sourceKey, signal) : null;
    if (isNear && original !== null) {
      const from = escapeUriPath(`/${source.client.options.bucket}/${source.prefix}${sourceKey}`);
      const headers = { ...this.writeHeaders, 'x-amz-copy-source': from };
      // These statuses mean that the source is too large, that these credentials cannot read it, or that copying is
      // unsupported.
      const expects = [400, 403, 501];
      const copied = await this.client.call({ ...target, method: 'PUT', headers, expects, isSlow: true }, signal);
      if (copied.status < 300)
        return await this.confirm(
          key,
          original.sizeBytes,
          { etag: textOf(rootOf(copied.text, 'CopyObjectResult'), 'ETag') },
          signal,
        );
    }
    return await this.put(key, source.get(sourceKey, null, signal), signal);
  }

  /** After a broken connection, the read resumes at the same position in the same version of the object. */
  async *get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream {
    const target = this.target('Reading', key);
    let [at, end] = boundsOf(range);
    if (at === end) {
      if ((await this.head(key, signal)) === null)
        throw new StoreError('missing', `${this.address}${key} does not exist`);
      return;
    }
    let tag: string | undefined;
    for (const tries = new Retries(this.client.options.retryForMs); at < end; ) {
      const headers: Record<string, string> = tag === undefined ? {} : { 'if-match': tag };
      if (at > 0 || Number.isFinite(end)) headers.range = `bytes=${at}-${Number.isFinite(end) ? end - 1 : ''}`;
      let response: StreamedResponse | undefined;
      try {
        response = await this.client.open({ ...target, method: 'GET', headers, expects: [416] }, signal);
        if (response.status === 416) return;
        tag ??= response.headers.etag;
        end = Math.min(end, objectSize(response, at, target.what));
        for await (const piece of response.body) {
          const wanted = piece.subarray(0, end - at);
          at += wanted.length;
          yield wanted;
          if (wanted.length < piece.length) return;
          tries.reset();
        }
        if (!Number.isFinite(end)) return;
        if (at < end) throw new RetriableError('unreachable', `${target.what} failed: the response ended early`);
      } catch (error) {
        await tries.failed(error, target.what, signal);
      } finally {
        response?.discard();
      }
    }
  }

  async head(key: string, signal?: StopSignal): Promise<ObjectInfo | null> {
    const headers = await this.headObject(key, signal);
    if (headers === null) return null;
    return { key, sizeBytes: Number(headers['content-length']), modifiedMs: timeOf(headers['last-modified'] ?? '') };
  }

  async list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage> {
    checkPrefix(prefix);
    const query: Record<string, string> = { 'list-type': '2', prefix: this.prefix + prefix };
    if (after !== null) query['start-after'] = this.prefix + after;
    const what = `Listing ${this.address}${prefix}`;
    // A page may be empty and yet not the last.
    const markers = { 'continuation-token': 'NextContinuationToken' };
    for await (const xml of this.pages(what, '', query, 'ListBucketResult', markers, signal)) {
      const objects = childrenOf(xml, 'Contents').map((entry) => ({
        key: textOf(entry, 'Key').slice(this.prefix.length),
        sizeBytes: Number(textOf(entry, 'Size')),
        modifiedMs: timeOf(textOf(entry, 'LastModified')),
      }));
      if (objects.length === 0) continue;
      const next = textOf(xml, 'IsTruncated') === 'true' ? objects[objects.length - 1].key : null;
      if (next !== null && next === after)
        throw new StoreError('damaged', `${what} failed: the server returned the same page twice`);
      // Web consoles make an empty object for each "folder".
      return { objects: objects.filter(({ key }) => key !== '' && !key.endsWith('/')), next };
    }
    return { objects: [], next: null };
  }

  async delete(key: string, signal?: StopSignal): Promise<void> {
    await nullIfMissing(this.client.call({ ...this.target('Deleting', key), method: 'DELETE' }, signal));
  }

  async *unfinishedUploads(prefix: string, signal?: StopSignal): AsyncIterable<UnfinishedUpload> {
    const what = `Listing the uploads of ${this.address}${prefix}`;
    const markers = { 'key-marker': 'NextKeyMarker', 'upload-id-marker': 'NextUploadIdMarker' };
    // MinIO accepts only a complete key as the prefix, so list all uploads.
    for await (const xml of this.pages(what, '', { uploads: '' }, 'ListMultipartUploadsResult', markers, signal)) {
      for (const entry of childrenOf(xml, 'Upload')) {
        const [key, id] = [textOf(entry, 'Key'), textOf(entry, 'UploadId')];
        if (!key.startsWith(this.prefix + prefix)) continue;
        const partMs = await nullIfMissing(this.lastPartMs(what, key, id, signal));
        if (partMs === null) continue;
        yield {
          key: key.slice(this.prefix.length),
          id,
          activeMs: Math.max(timeOf(textOf(entry, 'Initiated')), partMs),
        };
      }
    }
  }

  async abortUpload({ key, id }: UnfinishedUpload, signal?: StopSignal): Promise<void> {
    const target = this.target('Removing an upload of', key);
    await nullIfMissing(this.client.call({ ...target, method: 'DELETE', query: { uploadId: id } }, signal));
  }

  close(): void {
    this.client.close();
  }

  private target(verb: string, key: string): { what: string; key: string } {
    checkKey(key);
    return { what: `${verb} ${this.address}${key}`, key: this.prefix + key };
  }

  private async headObject(key: string, signal: StopSignal | undefined): Promise<S3Response['headers'] | null> {
    const target = this.target('Checking', key);
    const { status, headers } = await this.client.call({ ...target, method: 'HEAD', expects: [404] }, signal);
    // The response to HEAD has no body that would distinguish a missing object from a missing bucket.
    if (status === 404 && !this.hasSeenBucket) {
      await nullIfMissing(
        this.client.call({ ...target, method: 'GET', headers: { range: 'bytes=0-0' }, expects: [416] }, signal),
      );
    }
    this.hasSeenBucket = true;
    return status === 404 ? null : headers;
  }

  /** Verifies that the stored object is the one that was just written. */
  private async confirm(
    key: string,
    sizeBytes: number,
    marks: Readonly<Record<string, string | undefined>>,
    signal: StopSignal | undefined,
  ): Promise<number> {
    const headers = await this.headObject(key, signal);
    const isSame =
      headers !== null &&
      Number(headers['content-length']) === sizeBytes &&
      Object.entries(marks).every(
        ([name, mark]) => normalizeEtag(mark) === '' || normalizeEtag(String(headers[name])) === normalizeEtag(mark),
      );
    if (isSame) return sizeBytes;
    const found = headers === null ? 'does not exist' : 'is not what was written';
    throw new StoreError('damaged', `The bucket confirmed a write of ${this.address}${key}, and the object ${found}`);
  }

  private async lastPartMs(
    what: string,
    key: string,
    uploadId: string,
    signal: StopSignal | undefined,
  ): Promise<number> {
    const markers = { 'part-number-marker': 'NextPartNumberMarker' };
    let lastMs = 0;
    for await (const xml of this.pages(what, key, { uploadId }, 'ListPartsResult', markers, signal)) {
      for (const part of childrenOf(xml, 'Part')) lastMs = Math.max(lastMs, timeOf(textOf(part, 'LastModified')));
    }
    return lastMs;
  }

  /** `markers` maps each pagination parameter to the response element that supplies it. */
  private async *pages(
    what: string,
    key: string,
    first: Readonly<Record<string, string>>,
    rootName: string,
    markers: Readonly<Record<string, string>>,
    signal: StopSignal | undefined,
  ): AsyncIterable<XmlElement> {
    for (let query = first; ; ) {
      const { text } = await this.client.call({ what, method: 'GET', key, query }, signal);
      const xml = rootOf(text, rootName);
      if (xml === null) throw new StoreError('damaged', `${what} failed: the response is not an S3 listing`);
      yield xml;
      if (textOf(xml, 'IsTruncated') !== 'true') return;
      const next = Object.entries(markers).map(([parameter, element]) => [parameter, textOf(xml, element)]);
      if (next.every(([parameter, value]) => (query[parameter] ?? '') === value)) {
        throw new StoreError('damaged', `${what} failed: the server returned the same page twice`);
      }
      query = { ...first, ...Object.fromEntries(next) };
    }
  }
}

async function* chain<T>(first: T[], rest: AsyncIterable<T>): AsyncIterable<T> {
  while (first.length > 0) yield first.shift()!;
  yield* rest;
}

async function nullIfMissing<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof StoreError && error.reason === 'missing') return null;
    throw error;
  }
}

/** An unparsable time defaults to now, so that nothing is mistakenly removed as old. */
function timeOf(text: string): number {
  return Date.parse(text) || Date.now();
}

/** Returns Infinity if the size is unknown. Throws unless the response starts at `startBytes`. */
function objectSize({ status, headers }: StreamedResponse, startBytes: number, what: string): number {
  // Some servers, rclone among them, send a range with status 200.
  const range = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers['content-range'] ?? '');
  if (range !== null && Number(range[1]) === startBytes) return Number(range[2]);
  if (status === 200 && startBytes === 0 && range === null)
    return Number(headers['content-length'] ?? Number.POSITIVE_INFINITY);
  if (status === 200 && headers['content-length'] === '0') return 0;
  throw new StoreError('damaged', `${what} failed: the server did not send the range that was asked for`);
}
