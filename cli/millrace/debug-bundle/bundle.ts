import { gzipSync } from 'node:zlib';
import { createTar } from 'nanotar';
import { Secrets } from './secrets.ts';

/** The timeout per part. Parts are collected concurrently. */
const partMs = 45_000;
const folder = 'millrace-debug';

/**
 * The files of a debug bundle. A failed part is recorded rather than fatal, because bundles are collected during
 * outages.
 */
export class Bundle {
  readonly secrets = new Secrets();
  /** The reason for each missing part. */
  readonly missing = new Map<string, string>();
  private readonly files = new Map<string, string>();

  /** Adds a text as it is, and anything else as JSON. Returns what was added. */
  async add<T>(name: string, collect: () => T | Promise<T>): Promise<T | undefined> {
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(new Error(`no response within ${partMs / 1000} seconds`)), partMs);
    try {
      const content = await Promise.race([collect(), late.promise]);
      this.files.set(name, typeof content === 'string' ? content : `${JSON.stringify(content, withoutBytes, 1)}\n`);
      return content;
    } catch (error) {
      const { message, cause } = error as Error;
      this.missing.set(name, cause instanceof Error ? `${message}: ${cause.message}` : message);
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }

  get fileCount(): number {
    return this.files.size;
  }

  /** A line for each part that is missing. */
  missingLines(): string[] {
    return [...this.missing].sort().map(([name, reason]) => this.secrets.clean(`${name}: ${reason}`));
  }

  toArchive(timeMs: number): Buffer {
    const files = [...this.files]
      .sort()
      .map(([name, text]) => ({ name: `${folder}/${name}`, data: this.secrets.clean(text) }));
    const missing = {
      name: `${folder}/missing.txt`,
      data: this.missingLines()
        .map((line) => `${line}\n`)
        .join(''),
    };
    const tar = createTar([...files, missing], { attrs: { mode: '600', uid: 0, gid: 0, mtime: timeMs } });
    // An archive ends with two empty blocks, which the library writes only if its padding has room for them.
    return gzipSync(Buffer.concat([tar, Buffer.alloc(1024)]));
  }
}

/** Byte fields are omitted, because they contain arbitrary client data. */
function withoutBytes(this: Record<string, unknown>, key: string, value: unknown): unknown {
  if (key === 'unknownTaggedFields' || this[key] instanceof Uint8Array) return undefined;
  return typeof value === 'bigint' ? Number(value) : value;
}
