// A bucket, or a directory that serves as one. The stores are in engine/buckets.
import { joinedBytes } from './joined-bytes.ts';
import { ReasonedError } from './reasoned-error.ts';

/**
 * - `missing`: the object does not exist. A missing bucket or directory is `refused` or `unreachable` instead.
 * - `forbidden`: the credentials or permissions are insufficient.
 * - `full`: the store is out of space or quota.
 * - `throttled`: the store rate-limited the request, even after retries.
 * - `unreachable`: a timeout, a connection reset or a server error, even after retries.
 * - `damaged`: the data is corrupt, or an acknowledged write was lost.
 * - `refused`: the request can never succeed: a bad key, no such bucket, a wrong region, an unknown encryption key.
 * - `aborted`: the caller's signal cancelled the request.
 */
export type StoreFailure =
  'missing' | 'forbidden' | 'full' | 'throttled' | 'unreachable' | 'damaged' | 'refused' | 'aborted';

/**
 * The error for every store failure. Its message names the object and the cause, but never a secret. Errors thrown by
 * the caller's own body stream propagate unchanged.
 */
export class StoreError extends ReasonedError<StoreFailure> {
  override readonly name = 'StoreError';
}

/** Whether a write failed because the store is read-only, as with a snapshot or read-only credentials. */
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
  /** Exclusive. If absent or too large, the range extends to the end of the object. */
  readonly endBytes?: number | undefined;
}

export interface ObjectInfo {
  readonly key: string;
  readonly sizeBytes: number;
  /** By the store's wall clock. */
  readonly modifiedMs: number;
}

export interface ObjectPage {
  /** Sorted by key. */
  readonly objects: readonly ObjectInfo[];
  /** To be passed as `after` for the next page; null on the last one. */
  readonly next: string | null;
}

/** An incomplete write: a multipart upload or a temporary file. */
export interface UnfinishedUpload {
  readonly key: string;
  readonly id: string;
  /** When the upload began or last received data. */
  readonly activeMs: number;
}

/** Keys are names joined by `/`. A key with an empty name, `.`, `..`, a backslash or a control character is refused. */
export interface ObjectStore {
  /** `s3://bucket/prefix/` or an absolute path, always with `/` at the end: address + key names an object. */
  readonly address: string;
  /** Writes or replaces an object atomically. Resolves with its size once it is durable and verified to exist. */
  put(key: string, body: Body, signal?: StopSignal): Promise<number>;
  /** Copies an object, with the guarantees of `put`. Between buckets on one S3 server, this is a server-side copy. */
  copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number>;
  /**
   * A null range reads the whole object. The stream throws all errors, including `missing`, and is never silently
   * truncated.
   */
  get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream;
  /** Null if there is no such object. */
  head(key: string, signal?: StopSignal): Promise<ObjectInfo | null>;
  /** A page of the keys that begin with `prefix`, at any depth. `after` is null for the first page. */
  list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage>;
  /** Succeeds if the object does not exist. */
  delete(key: string, signal?: StopSignal): Promise<void>;
  unfinishedUploads(prefix: string, signal?: StopSignal): AsyncIterable<UnfinishedUpload>;
  abortUpload(upload: UnfinishedUpload, signal?: StopSignal): Promise<void>;
  /** Closes idle connections. */
  close(): void;
}

/** Iterates over all pages of a listing. */
export async function* listAll(store: ObjectStore, prefix: string, signal?: StopSignal): AsyncIterable<ObjectInfo> {
  let after: string | null = null;
  do {
    const page: ObjectPage = await store.list(prefix, after, signal);
    yield* page.objects;
    after = page.next;
  } while (after !== null);
}

/** Reads a body into one array. Throws a `damaged` error that names `what` if the body exceeds `maxBytes`. */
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
