import { createRequire } from 'node:module';
import type { Piscina } from 'piscina';
import { idleMs } from './job-scheduler.ts';
import { threadModuleUrl } from './thread-module-url.ts';

const require = createRequire(import.meta.url);

export type PoolOptions = ConstructorParameters<typeof Piscina>[0];

/** The `filename` of a job, from its path relative to this folder. */
export function jobFile(job: string): string {
  return threadModuleUrl(job, import.meta.url).href;
}

/** Threads start when they are needed, and end when they are idle. Each task must name its `jobFile`. */
export function poolOf(maxThreads: number, options: PoolOptions = {}): Piscina {
  // Loaded lazily, because most shards never need it.
  const { Piscina: Pool } = require('piscina') as typeof import('piscina');
  const filename = jobFile('./thread-start.ts');
  return new Pool({ filename, minThreads: 0, maxThreads, idleTimeout: idleMs, atomics: 'async', ...options });
}
