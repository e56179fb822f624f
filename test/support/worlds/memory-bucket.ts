/** An in-memory bucket with fault injection. It needs no timers, because calls complete within a few microtasks. */
import {
  type Body,
  type ByteRange,
  type ByteStream,
  type ObjectInfo,
  type ObjectPage,
  type ObjectStore,
  readAll,
  type StopSignal,
  StoreError,
  type StoreFailure,
  type UnfinishedUpload,
} from '#engine/base/object-store.ts';
import { checkKey, checkPrefix } from '#engine/buckets/object-keys.ts';
import { boundsOf } from '#engine/buckets/pieces.ts';
import { checkSignal, untilStopped } from '#engine/buckets/stopping.ts';

export type BucketCall = 'put' | 'get' | 'head' | 'list' | 'delete';

/**
 * A StoreFailure fails the call before it takes effect. With `lost-response`, a put or delete takes effect, or a get
 * returns half its bytes, and the call then fails as `unreachable`. With `forget`, a put succeeds but is not stored.
 */
export type BucketFault = StoreFailure | 'lost-response' | 'forget' | null;

export class MemoryBucket implements ObjectStore {
  readonly address = 's3://memory/';
  readonly contents = new Map<string, { bytes: Uint8Array; modifiedMs: number }>();
  readonly uploads = new Set<UnfinishedUpload>();
  /** How often each call was made. */
  readonly counts: Record<BucketCall, number> = { put: 0, get: 0, head: 0, list: 0, delete: 0 };
  /** Called at the start of each call. A promise delays the call until it resolves or the call is aborted. */
  fault: (call: BucketCall, key: string) => BucketFault | Promise<BucketFault> = () => null;
  pageCount = 1000;
  pieceBytes = 65_536;
  private readonly nowMs: () => number;

  constructor(nowMs: () => number = Date.now) {
    this.nowMs = nowMs;
  }

  async put(key: string, body: Body, signal?: StopSignal): Promise<number> {
    const fault = await this.begin('put', key, signal);
    const bytes = Uint8Array.from(await readAll(body, 2 ** 31, key));
    checkSignal(signal, `put ${key}`);
    if (fault !== 'forget') this.contents.set(key, { bytes, modifiedMs: this.nowMs() });
    loseResponse(fault, key);
    return bytes.length;
  }

  copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number> {
    return this.put(key, source.get(sourceKey, null, signal), signal);
  }

  async *get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream {
    const [start, end] = boundsOf(range);
    const fault = await this.begin('get', key, signal);
    const whole = this.contents.get(key)?.bytes.subarray(start, end);
    if (whole === undefined) throw new StoreError('missing', `${this.address}${key} is not there`);
    const bytes = fault === 'lost-response' ? whole.subarray(0, whole.length >> 1) : whole;
    for (let at = 0; at < bytes.length; at += this.pieceBytes) {
      checkSignal(signal, `get ${key}`);
      yield bytes.slice(at, at + this.pieceBytes);
    }
    loseResponse(fault, key);
  }

  async head(key: string, signal?: StopSignal): Promise<ObjectInfo | null> {
    loseResponse(await this.begin('head', key, signal), key);
    return this.contents.has(key) ? this.describe(key) : null;
  }

  async list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage> {
    loseResponse(await this.begin('list', prefix, signal), prefix);
    const keys = [...this.contents.keys()].filter((key) => key.startsWith(prefix) && key > (after ?? '')).sort();
    const objects = keys.slice(0, this.pageCount).map((key) => this.describe(key));
    return { objects, next: keys.length > this.pageCount ? keys[this.pageCount - 1] : null };
  }

  async delete(key: string, signal?: StopSignal): Promise<void> {
    const fault = await this.begin('delete', key, signal);
    this.contents.delete(key);
    loseResponse(fault, key);
  }

  async *unfinishedUploads(prefix: string): AsyncIterable<UnfinishedUpload> {
    yield* [...this.uploads].filter((upload) => upload.key.startsWith(prefix));
  }

  async abortUpload(upload: UnfinishedUpload): Promise<void> {
    this.uploads.delete(upload);
  }

  close(): void {}

  private describe(key: string): ObjectInfo {
    const { bytes, modifiedMs } = this.contents.get(key)!;
    return { key, sizeBytes: bytes.length, modifiedMs };
  }

  private async begin(call: BucketCall, key: string, signal: StopSignal | undefined): Promise<BucketFault> {
    (call === 'list' ? checkPrefix : checkKey)(key);
    this.counts[call]++;
    const fault = await untilStopped(Promise.resolve(this.fault(call, key)), signal, `${call} ${key}`);
    if (fault === null || fault === 'lost-response' || fault === 'forget') return fault;
    throw new StoreError(fault, `${call} ${this.address}${key}: ${fault}`);
  }
}

function loseResponse(fault: BucketFault, key: string): void {
  if (fault === 'lost-response') throw new StoreError('unreachable', `The response for ${key} was lost`);
}
