import { loadPrebuilt } from './load-native.ts';

/**
 * The functions of durable-names.c, each a single libuv pool task. The result is 0, an errno, or a negated errno if an
 * fsync failed.
 */
export interface DurableNames {
  /** Creates missing parents too. All names are durable afterwards, even if the directory existed. */
  makeDirectory(path: string): Promise<number>;
  syncDirectory(path: string): Promise<number>;
  syncFile(path: string): Promise<number>;
  /** Evicts the directory's files, except hidden ones, from the page cache. A missing directory has none. */
  evictFiles(path: string): Promise<number>;
  /** Removes the directory and its contents; a missing one counts as removed. */
  removeDirectory(path: string): Promise<number>;
  /** `names` has a zero byte after each name. Missing files count as removed, and the result is the first failure. */
  removeFiles(directory: string, names: Uint8Array): Promise<number>;
  /**
   * Uses a temporary file named `path` plus `.tmp`. The bytes are copied before the function returns. The new name is
   * durable only with `syncsDirectory`.
   */
  replaceFile(path: string, bytes: Uint8Array, syncsDirectory: boolean): Promise<number>;
  /** Writes the files of a `packFiles` result into the directory, whose names are durable only with `syncsDirectory`. */
  writeFiles(path: string, packed: Uint8Array, syncsDirectory: boolean): Promise<number>;
  /**
   * Runs the steps of a `packFiles` result, whose names are relative to `path`, and makes all of them durable by flushing
   * the whole file system. It ends at the first failure. That of `syncfs` is not negated, because it may be another file's.
   * Without `flushes`, steps that sync a file only check that an earlier flush has reached it.
   */
  runBatch(path: string, packed: Uint8Array, flushes: boolean): Promise<number>;
}

export const stepKind = { write: 0, makeDirectory: 1, syncFile: 2, syncDirectory: 3 } as const;

/** By default, a step replaces its file. */
export interface BatchStep {
  readonly name: string;
  /** Only `runBatch` knows other kinds than `write`. */
  readonly kind?: (typeof stepKind)[keyof typeof stepKind];
  /** -1 replaces the file. */
  readonly positionBytes?: number;
  readonly bytes?: Uint8Array;
  readonly isDurable?: boolean;
}

const headBytes = 24;
const noBytes = new Uint8Array(0);

export function packFiles(files: readonly BatchStep[]): Uint8Array {
  const names = files.map(({ name }) => Buffer.from(name));
  const packed = new Uint8Array(
    files.reduce((sum, { bytes = noBytes }, i) => sum + headBytes + names[i]!.length + bytes.length, 0),
  );
  const view = new DataView(packed.buffer);
  let at = 0;
  for (const [index, file] of files.entries()) {
    const { kind = stepKind.write, positionBytes = -1, bytes = noBytes, isDurable } = file;
    const name = names[index]!;
    view.setFloat64(at, positionBytes, true);
    view.setUint32(at + 8, name.length, true);
    view.setUint32(at + 12, bytes.length, true);
    view.setUint32(at + 16, isDurable ? 1 : 0, true);
    view.setUint32(at + 20, kind, true);
    packed.set(name, at + headBytes);
    packed.set(bytes, at + headBytes + name.length);
    at += headBytes + name.length + bytes.length;
  }
  return packed;
}

/** Null if there is no binary for this platform: see build.ts. */
export const durableNames = loadPrebuilt<DurableNames>('durable-names');
