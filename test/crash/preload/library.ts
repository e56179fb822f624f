/** The LD_PRELOAD libraries that delay, fail or observe a node's system calls. */
import { join } from 'node:path';
import { compileCached } from '#bench/compile.ts';

/** Returns the path of the compiled library. */
export function preloadLibrary(name: 'hold' | 'stall' | 'syncs'): string {
  return compileCached(join(import.meta.dirname, `${name}.c`), '.so', ['-shared', '-fPIC', '-ldl']);
}
