// An object store backed by a directory. Each object is written to a temporary file, flushed and renamed.
import { randomBytes } from 'node:crypto';
import { type FileHandle, mkdir, open, readdir, rename, rmdir, stat, unlink } from 'node:fs/promises';
import { dirname, join, resolve, sep } from 'node:path';
import { dataDirectoryMode, dataFileMode } from '../base/file-modes.ts';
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
} from '../base/object-store.ts';
import { FileCalls, hasCode, nullOnCodes } from './file-calls.ts';
import { checkKey, checkPrefix, keyProblem } from './object-keys.ts';
import { boundsOf, sizeOf, split } from './pieces.ts';
import { untilStopped } from './stopping.ts';

const pieceBytes = 1 << 20;
/** Each page reads its directories again, so pages are long. */
const pageCount = 10_000;
/** Files are flushed incrementally, so that no single flush stalls the disk and other writes for long. */
const unflushedBytes = 64 << 20;
/** A deletion removes empty directories, and may do so just before a write creates its file there. */
const createTryCount = 5;
const unfinishedName = /\.([0-9a-f]{16})\.partial$/;

export class DirectoryStore implements ObjectStore {
  readonly address: string;
  private readonly root: string;
  private readonly createsRoot: boolean;
  private readonly reads = new FileCalls(2);
  private readonly writes: FileCalls;

  /**
   * Without `createsRoot`, a missing root is `unreachable`, because it may be an unmounted volume. `writeCount` limits
   * concurrent writes and flushes.
   */
  constructor(root: string, options: { readonly createsRoot?: boolean; readonly writeCount?: number } = {}) {
    this.root = resolve(root);
    this.address = this.root.endsWith(sep) ? this.root : `${this.root}/`;
    this.createsRoot = options.createsRoot ?? false;
    this.writes = new FileCalls(options.writeCount ?? 1);
  }

  async put(key: string, body: Body, signal?: StopSignal): Promise<number> {
    const path = this.pathOf(key);
    const partial = `${path}.${randomBytes(8).toString('hex')}.partial`;
    const what = `Writing ${path}`;
    const call = <T>(work: () => Promise<T>) => this.writes.run(what, signal, work);
    const discard = async (opened: FileHandle) => {
      await opened.close();
      await nullOnCodes(unlink(partial), 'ENOENT');
    };
    const file = await this.writes.run(what, signal, () => this.create(partial), discard);
    let sizeBytes = 0;
    try {
      for await (const pieces of split(body, () => pieceBytes)) {
        await call(() => writeAll(file, pieces));
        sizeBytes += sizeOf(pieces);
        if (sizeBytes % unflushedBytes === 0) await call(() => file.datasync());
      }
      await call(() => file.datasync());
      await call(async () => {
        await file.close();
        await rename(partial, path);
        await syncDirectory(dirname(path));
      });
    } catch (error) {
      // Report the original failure. `unfinishedUploads` lists any leftover file.
      const cleaning = this.writes.run(what, undefined, () => discard(file));
      await Promise.allSettled([untilStopped(cleaning, signal, what)]);
      const isLost = error instanceof StoreError && error.message.startsWith(what) && error.reason === 'missing';
      throw isLost ? new StoreError('damaged', `${what} failed: the file was removed concurrently`) : error;
    }
    const seen = await this.head(key, signal);
    if (seen?.sizeBytes !== sizeBytes)
      throw new StoreError('damaged', `${path} is missing or incomplete after being written`);
    return sizeBytes;
  }

  copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number> {
    return this.put(key, source.get(sourceKey, null, signal), signal);
  }

  async *get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream {
    const path = this.pathOf(key);
    const what = `Reading ${path}`;
    const [start, wantedEnd] = boundsOf(range);
    const opening = async () => (await nullOnCodes(open(path, 'r'), 'ENOENT', 'ENOTDIR')) ?? (await this.checkRoot());
    const file = await this.reads.run(what, signal, opening, async (late) => await late?.close());
    if (file === null) throw new StoreError('missing', `${path} does not exist`);
    try {
      const found = await this.reads.run(what, signal, () => file.stat());
      if (!found.isFile()) throw new StoreError('missing', `${path} is not a file`);
      const end = Math.min(wantedEnd, found.size);
      for (let at = start; at < end; ) {
        const piece = Buffer.allocUnsafeSlow(Math.min(pieceBytes, end - at));
        const { bytesRead } = await this.reads.run(what, signal, () => file.read(piece, 0, piece.length, at));
        if (bytesRead === 0) throw new StoreError('damaged', `${path} was truncated while it was being read`);
        at += bytesRead;
        yield piece.subarray(0, bytesRead);
      }
    } finally {
      // Nothing was written, so a failure to close loses nothing.
      const closing = this.reads.run(what, undefined, () => file.close());
      await Promise.allSettled([untilStopped(closing, signal, what)]);
    }
  }

  async head(key: string, signal?: StopSignal): Promise<ObjectInfo | null> {
    this.pathOf(key);
    return await this.describe(key, signal);
  }

  async list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage> {
    const objects: ObjectInfo[] = [];
    for await (const key of this.walk(prefix, after ?? '', signal)) {
      if (unfinishedName.test(key)) continue;
      if (objects.length === pageCount) return { objects, next: objects[pageCount - 1].key };
      const info = await this.describe(key, signal);
      if (info !== null) objects.push(info);
    }
    return { objects, next: null };
  }

  async delete(key: string, signal?: StopSignal): Promise<void> {
    await this.remove(this.pathOf(key), signal);
  }

  async *unfinishedUploads(prefix: string, signal?: StopSignal): AsyncIterable<UnfinishedUpload> {
    for await (const name of this.walk(prefix, '', signal)) {
      const match = unfinishedName.exec(name);
      const info = match === null ? null : await this.describe(name, signal);
      if (match !== null && info !== null) {
        yield { key: name.slice(0, match.index), id: match[1], activeMs: info.modifiedMs };
      }
    }
  }

  async abortUpload(upload: UnfinishedUpload, signal?: StopSignal): Promise<void> {
    if (!/^[0-9a-f]{16}$/.test(upload.id)) throw new StoreError('refused', `${upload.id} is not the id of an upload`);
    await this.remove(`${this.pathOf(upload.key)}.${upload.id}.partial`, signal);
  }

  /** No file stays open between calls. */
  close(): void {}

  private pathOf(key: string): string {
    checkKey(key);
    if (unfinishedName.test(key)) throw new StoreError('refused', `${key} is the name of an unfinished file`);
    return join(this.root, key);
  }

  /** Distinguishes a missing object from a missing root directory. */
  private async checkRoot(): Promise<null> {
    const found = await nullOnCodes(stat(this.root), 'ENOENT');
    if (found === null ? this.createsRoot : found.isDirectory()) return null;
    if (found === null) throw new StoreError('unreachable', `The directory ${this.root} does not exist`);
    throw new StoreError('refused', `${this.root} is not a directory`);
  }

  private async create(path: string): Promise<FileHandle> {
    for (let tryCount = 1; ; tryCount++) {
      const file = await nullOnCodes(open(path, 'wx', dataFileMode), 'ENOENT');
      if (file !== null) return file;
      if (tryCount === createTryCount) throw new StoreError('unreachable', `${dirname(path)} does not stay`);
      await this.checkRoot();
      await nullOnCodes(makeDirectories(dirname(path)), 'ENOENT');
    }
  }

  private describe(key: string, signal: StopSignal | undefined): Promise<ObjectInfo | null> {
    const path = join(this.root, key);
    return this.reads.run(`Checking ${path}`, signal, async () => {
      const found = (await nullOnCodes(stat(path), 'ENOENT', 'ENOTDIR')) ?? (await this.checkRoot());
      return found?.isFile() ? { key, sizeBytes: found.size, modifiedMs: Math.floor(found.mtimeMs) } : null;
    });
  }

  private remove(path: string, signal: StopSignal | undefined): Promise<void> {
    return this.writes.run(`Deleting ${path}`, signal, async () => {
      if ((await nullOnCodes(unlink(path), 'ENOENT', 'ENOTDIR')) === null) await this.checkRoot();
      let directory = dirname(path);
      const stays = ['ENOTEMPTY', 'EEXIST', 'ENOENT', 'ENOTDIR', 'EBUSY', 'EACCES'];
      while (directory !== this.root && (await nullOnCodes(rmdir(directory), ...stays)) !== null) {
        directory = dirname(directory);
      }
      await nullOnCodes(syncDirectory(directory), 'ENOENT', 'ENOTDIR');
    });
  }

  /** The names of the files that begin with `prefix` and sort after `after`, in order. Links are left out. */
  private async *walk(
    prefix: string,
    after: string,
    signal: StopSignal | undefined,
    directory = prefix.slice(0, prefix.lastIndexOf('/') + 1),
  ): AsyncIterable<string> {
    checkPrefix(prefix);
    const path = join(this.root, directory);
    const entries = await this.reads.run(`Listing ${path}`, signal, async () => {
      return (
        (await nullOnCodes(readdir(path, { withFileTypes: true }), 'ENOENT', 'ENOTDIR')) ?? (await this.checkRoot())
      );
    });
    const names = (entries ?? [])
      // The root of a volume has lost+found, which only the superuser may read.
      .filter((entry) => (entry.isFile() || entry.isDirectory()) && entry.name !== 'lost+found')
      .filter((entry) => keyProblem(directory + entry.name) === null)
      .map((entry) => `${directory}${entry.name}${entry.isDirectory() ? '/' : ''}`);
    for (const name of names.filter((each) => each.startsWith(prefix)).sort()) {
      if (!name.endsWith('/')) {
        if (name > after) yield name;
      } else if (name > after || after.startsWith(name)) yield* this.walk(prefix, after, signal, name);
    }
  }
}

async function writeAll(file: FileHandle, pieces: Uint8Array[]): Promise<void> {
  const { bytesWritten } = await file.writev(pieces);
  // After a short write, `writeFile` writes the rest or reports the cause.
  if (bytesWritten < sizeOf(pieces)) await file.writeFile(Buffer.concat(pieces).subarray(bytesWritten));
}

async function makeDirectories(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: dataDirectoryMode });
  if (first === undefined) return;
  for (let made = path; made.length >= first.length; made = dirname(made)) await syncDirectory(dirname(made));
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    // Some file systems do not support fsync on a directory, so nothing more can be done for durability.
    if (!hasCode(error, 'EINVAL', 'ENOTSUP', 'EPERM')) throw error;
  } finally {
    await directory.close();
  }
}
