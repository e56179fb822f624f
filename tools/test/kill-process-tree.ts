import { type ChildProcess, execFileSync } from 'node:child_process';

/** A test process that is not blocked has this long to remove its temporary directories. */
const cleanupMs = 5000;

/**
 * Sends SIGKILL to all descendants of a child, and then ends the child. A process whose parent has already exited is
 * not found.
 */
export function killProcessTree(child: ChildProcess): void {
  // The id of a process that has exited may belong to another one by now.
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const table = execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid='], { encoding: 'utf8' });
  const childrenOf = Map.groupBy(table.matchAll(/(\d+) +(\d+)/g), ([, , parent]) => Number(parent));
  const tree = [child.pid];
  for (const pid of tree) tree.push(...(childrenOf.get(pid) ?? []).map(([, own]) => Number(own)));
  for (const pid of tree.slice(1)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
  child.kill('SIGALRM');
  const timer = setTimeout(() => child.kill('SIGKILL'), cleanupMs);
  child.once('exit', () => clearTimeout(timer));
}
