/** Kills the harness's child processes when it exits, and removes their in-memory directories. */
import type { ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';

/** Maps each running process to the directory to remove if the harness exits first. */
const running = new Map<ChildProcess, string | null>();

export function endWithUs(child: ChildProcess, directory: string | null = null): void {
  if (running.size === 0) process.once('exit', killAll);
  running.set(child, directory);
  child.once('close', () => {
    running.delete(child);
    if (running.size === 0) process.off('exit', killAll);
  });
}

function killAll(): void {
  for (const child of running.keys()) child.kill('SIGKILL');
  for (const directory of running.values()) {
    // The process may still create files for a moment before it dies.
    if (directory !== null) rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
  }
}

/** Ensures that the exit listeners run on Ctrl-C and SIGTERM. */
export function exitOnSignals(): void {
  // The listeners stay, or the copy of the signal that npm forwards would end the process during its cleanup.
  process.on('SIGINT', () => process.exit(130));
  process.on('SIGTERM', () => process.exit(143));
}
