import { closeSync, openSync, readSync } from 'node:fs';

/** Positions in a 64-bit ELF file: its header, then one entry for each segment. */
const elf = { entriesAt: 0x20, entryBytes: 0x36, entryCount: 0x38, headerBytes: 0x40 } as const;
/** PT_INTERP: the segment that names the dynamic loader, which identifies the C library. */
const loaderSegment = 3;

function readAt(file: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  readSync(file, bytes, 0, length, position);
  return bytes;
}

/** The path of the executable's dynamic loader; empty if it has none. */
function loaderOf(program: number): string {
  const header = readAt(program, 0, elf.headerBytes);
  const entryBytes = header.readUInt16LE(elf.entryBytes);
  const entriesAt = Number(header.readBigUInt64LE(elf.entriesAt));
  const entries = readAt(program, entriesAt, entryBytes * header.readUInt16LE(elf.entryCount));
  for (let at = 0; at < entries.length; at += entryBytes) {
    if (entries.readUInt32LE(at) !== loaderSegment) continue;
    return readAt(program, entries.readUIntLE(at + 8, 6), entries.readUIntLE(at + 32, 6)).toString('latin1');
  }
  return '';
}

/** Reading the executable takes 0.1 ms per thread start, whereas `process.report` takes 6 ms. */
function isForMusl(): boolean {
  // Other CPU architectures have no prebuilt folder, and their ELF layout may differ.
  if (process.arch !== 'x64' && process.arch !== 'arm64') return false;
  let program: number;
  try {
    program = openSync('/proc/self/exe', 'r');
  } catch {
    // Without /proc, assume glibc. If that is wrong, loading the addon fails with an error message.
    return false;
  }
  try {
    return loaderOf(program).includes('/ld-musl-');
  } finally {
    closeSync(program);
  }
}

/** The folder with the compiled C files for this system; build.ts says which exist. */
export const prebuiltFolder = [
  process.platform,
  process.arch,
  ...(process.platform === 'linux' ? [isForMusl() ? 'musl' : 'glibc'] : []),
].join('-');
