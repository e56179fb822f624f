/** Keeps the machine's memory in use between rounds (load/ballast.c says why). */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { compile } from './compile.ts';
import { isInMemory } from './memory-disk.ts';

/** Starts the ballast process if the logs are kept in memory. Returns a function that stops it. */
export async function holdMemory(logRoot: string, gb: number): Promise<() => void> {
  if (gb <= 0 || !isInMemory(logRoot)) return () => {};
  const ballast: ChildProcess = spawn(compile('load/ballast.c'), [String(gb * 2 ** 30)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await Promise.race([once(ballast.stdout!, 'data'), once(ballast, 'exit')]);
  return () => ballast.stdin?.end();
}
