// A bucket, or a directory that serves as one. The stores are in engine/buckets.
import { joinedBytes } from './joined-bytes.ts';
import { ReasonedError } from './reasoned-error.ts';

/**
 * - `missing`: there is no such object. A bucket or directory that is not there is `refused` or `unreachable`.
 * - `forbidden`: credentials or permissions do not allow it.
 * - `full`: no space, or a quota is used up.
 * - `throttled`: the store asked for fewer requests, also after retries.
 * - `unreachable`: a timeout, a reset connection or a server error, also after retries.
 * - `damaged`: bytes are not what they should be, or a write that was confirmed did not arrive.
 * - `refused`: the request can never succeed: a bad key, no such bucket, a wrong region, an unknown encryption key.
 * - `aborted`: the caller's signal ended it.
 */
export type StoreFailure =
  | 'missing'
  | 'forbidden'
  | 'full'
  | 'throttled'
  | 'unreachable'
  | 'damaged'
  | 'refused'
  | 'aborted';

/**
 * Every failure of a store is one of these. Its message names the object and the cause, and never a secret. An error
 * that the caller's own body throws is passed on as it is.
 */
export class StoreError extends ReasonedError<StoreFailure> {
  override readonly name = 'StoreError';
}

/** Whether a write failed because the store takes none, as a snapshot or with the keys of a reader. */
export function isReadOnlyError(error: unknown): error is StoreError {
  return error instanceof StoreError && (error.reason === 'forbidden' || error.reason === 'full');
}

/** The part of an AbortSignal that stores use. */
export interface StopSignal {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/**
 * A stream of byte chunks. A chunk belongs to its reader: the writer does not change it later. Leaving the loop ends
 * the stream.
 */
export type ByteStream = AsyncIterable<Uint8Array>;

/** A stream is read once, with bounded memory. */
export type Body = Uint8Array | ByteStream;

export interface ByteRange {
  readonly startBytes: number;
  /** Exclusive. Absent, or beyond the end: to the end. */
  readonly endBytes?: number | undefined;
}

export interface ObjectInfo {
  readonly key: string;
  readonly sizeBytes: number;
  /** By the store's wall clock. */
  readonly modifiedMs: number;
}

export interface ObjectPage {
  /** In the order of their keys. */
  readonly objects: readonly ObjectInfo[];
  /** To be passed as `after` for the next page; null on the last one. */
  readonly next: string | null;
}

/** A write that has begun and not ended: a multipart upload, or a temporary file. */
export interface UnfinishedUpload {
  readonly key: string;
  readonly id: string;
  /** When it began, or later got bytes. */
  readonly activeMs: number;
}

/** Keys are names joined by `/`. A key with an empty name, `.`, `..`, a backslash or a control character is refused. */
export interface ObjectStore {
  /** `s3://bucket/prefix/` or an absolute path, always with `/` at the end: address + key names an object. */
  readonly address: string;
  /** Writes or replaces the whole object, or nothing. Resolves with its size when it is durable and was seen there. */
  put(key: string, body: Body, signal?: StopSignal): Promise<number>;
  /** As `put` of another object's bytes. Between buckets of one S3 server they do not pass through this process. */
  copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number>;
  /** Failures, `missing` too, come while it is read. It never ends early without one. Null: the whole object. */
  get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream;
  /** Null if there is no such object. */
  head(key: string, signal?: StopSignal): Promise<ObjectInfo | null>;
  /** A page of the keys that begin with `prefix`, at any depth. `after` is null for the first page. */
  list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage>;
  /** A missing object is no error. */
  delete(key: string, signal?: StopSignal): Promise<void>;
  unfinishedUploads(prefix: string, signal?: StopSignal): AsyncIterable<UnfinishedUpload>;
  abortUpload(upload: UnfinishedUpload, signal?: StopSignal): Promise<void>;
  /** Closes idle connections. */
  close(): void;
}

/** All pages of a list. */
export async function* listAll(store: ObjectStore, prefix: string, signal?: StopSignal): AsyncIterable<ObjectInfo> {
  let after: string | null = null;
  do {
    const page: ObjectPage = await store.list(prefix, after, signal);
    yield* page.objects;
    after = page.next;
  } while (after !== null);
}

/** A body as one array; `damaged` if it is longer than `maxBytes`. `what` names it in that error. */
export async function readAll(body: Body, maxBytes: number, what: string): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const piece of body instanceof Uint8Array ? [body] : body) {
    sizeBytes += piece.length;
    if (sizeBytes > maxBytes) throw new StoreError('damaged', `${what} is longer than ${maxBytes} bytes`);
    pieces.push(piece);
  }
  return pieces.length === 1 ? pieces[0] : joinedBytes(pieces);
}
