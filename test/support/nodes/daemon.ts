/** Finds nodes that a script started in the background, through their PID files. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/** Returns the PID of a node whose LOG_DIR is `logs` in `home`, or null if there is no PID file. */
export function pidOf(home: string, nodeId: number): number | null {
  const file = join(home, 'logs', `kafkaServer-${nodeId}.pid`);
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : null;
}

export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** Kills the node if it is still running when the test ends. */
export function killDaemonAfter(t: TestContext, home: string, nodeId: number): void {
  t.after(() => {
    const pid = pidOf(home, nodeId);
    if (pid !== null && isRunning(pid)) process.kill(pid, 'SIGKILL');
  });
}
