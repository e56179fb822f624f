import { readdirSync, readFileSync } from 'node:fs';
import { extname, join, sep } from 'node:path';
import { gzipSync } from 'node:zlib';

export interface ServedFile {
  readonly contentType: string;
  readonly gzipped: Uint8Array;
}

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
};

/** The files of a folder, compressed, by their paths in it. Undefined if the folder has not been built. */
export function readFiles(folder: string): ReadonlyMap<string, ServedFile> | undefined {
  let names: string[];
  try {
    names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const files = names.flatMap((name) => {
    const contentType = contentTypes[extname(name)];
    return contentType === undefined
      ? []
      : [[name.replaceAll(sep, '/'), { contentType, gzipped: gzipSync(readFileSync(join(folder, name))) }] as const];
  });
  return new Map(files);
}
