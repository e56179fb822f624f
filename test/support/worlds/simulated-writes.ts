/** The rules for a SimulatedDisk's appends and synchronous writes. On a real disk, breaking them corrupts data. */
import { assert } from '#engine/base/assert.ts';
import type { Done, FirstFile, SynchronousFile } from '#engine/base/disk.ts';
import { journalLimits } from '#engine/base/io-limits.ts';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { parentOf } from './simulated-files.ts';
import type { StoreStep } from './simulated-store.ts';

const { blockBytes } = journalLimits;
const nothing: never = undefined as never;

interface WritePart {
  readonly positionBytes: number;
  readonly bytes: Uint8Array;
}

type Write = (positionBytes: number, bytes: Uint8Array, done: Done<number>) => void;

export function whole(positionBytes: number, bytes: Uint8Array): WritePart[] {
  return [{ positionBytes, bytes }];
}

/** The blocks of a direct write reach the disk in any order. */
export function blocksOf(positionBytes: number, bytes: Uint8Array): WritePart[] {
  return Array.from({ length: Math.ceil(bytes.length / blockBytes) }, (_, index) => ({
    positionBytes: positionBytes + index * blockBytes,
    bytes: bytes.subarray(index * blockBytes, (index + 1) * blockBytes),
  }));
}

/** The steps that create a directory with its first file. */
export function stepsOfFirstFile(path: string, { name, temporaryName, bytes }: FirstFile): StoreStep[] {
  const temporary = `${path}/${temporaryName}`;
  return [
    { kind: 'makeNames', path },
    { kind: 'write', path: temporary, positionBytes: 0, bytes: Uint8Array.from(bytes) },
    { kind: 'syncDirectory', path: parentOf(path) },
    { kind: 'syncDirectory', path },
    { kind: 'sync', path: temporary },
    { kind: 'move', from: temporary, to: `${path}/${name}` },
  ];
}

/** Wraps `done` to assert that the buffers are unchanged, because a real disk may read them at any time until then. */
export function keepingUnchanged<T>(path: string, buffers: () => readonly Uint8Array[], done: Done<T>): Done<T> {
  const before = joinedBytes(buffers());
  return (error, value) => {
    assert(Buffer.concat(buffers()).equals(before), `the bytes of a write to ${path} changed before it was done`);
    done(error, value);
  };
}

/** With O_DSYNC, the kernel writes and then flushes. Either step can fail, and the power can fail between them. */
export class SimulatedSynchronousFile implements SynchronousFile {
  readonly #path: string;
  readonly #write: Write;
  readonly #sync: (done: Done<void>) => void;
  readonly #allocated = new WeakSet<ArrayBufferLike>();
  #state: 'idle' | 'writing' | 'closed' = 'idle';

  constructor(path: string, write: Write, sync: (done: Done<void>) => void) {
    this.#path = path;
    this.#write = write;
    this.#sync = sync;
  }

  allocate(bytes: number): Uint8Array {
    const memory = new Uint8Array(bytes);
    this.#allocated.add(memory.buffer);
    return memory;
  }

  write(positionBytes: number, bytes: Uint8Array, done: Done<void>): void {
    const path = this.#path;
    assert(this.#state === 'idle', `${path} is written while it is ${this.#state}`);
    assert(positionBytes % blockBytes === 0 && bytes.length % blockBytes === 0, `a write to ${path} is not aligned`);
    assert(this.#allocated.has(bytes.buffer) && bytes.byteOffset === 0, `a write to ${path} is from other memory`);
    this.#state = 'writing';
    const ended = keepingUnchanged<void>(
      path,
      () => [bytes],
      (error) => {
        this.#state = 'idle';
        done(error, nothing);
      },
    );
    this.#write(positionBytes, bytes.slice(), (error) => (error === null ? this.#sync(ended) : ended(error, nothing)));
  }

  /** A real file would close the descriptor under a write in flight. */
  close(done: Done<void>): void {
    assert(this.#state !== 'writing', `${this.#path} is closed during a write`);
    this.#state = 'closed';
    done(null, nothing);
  }
}
