/** An OpenMessaging benchmark that the user has installed. */
import { existsSync, globSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

export interface Benchmark {
  /** Contains the workload, driver and payload files. */
  readonly directory: string;
  readonly classpath: string;
}

/** `path` is the benchmark's unpacked binary distribution. */
export function findBenchmark(path: string | undefined): Benchmark {
  if (path === undefined) throw new Error('--source DIR must name an installed OpenMessaging benchmark');
  const directory = resolve(path);
  const jars = globSync('lib/*.jar', { cwd: directory }).sort();
  const missing = ['workloads', 'driver-kafka'].find((folder) => !existsSync(join(directory, folder)));
  if (missing !== undefined || jars.length === 0) {
    throw new Error(`${path} is not an installed OpenMessaging benchmark: it has no ${missing ?? 'jars in lib'}/`);
  }
  return { directory, classpath: jars.map((jar) => join(directory, jar)).join(delimiter) };
}
