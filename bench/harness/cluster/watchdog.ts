/** A process that kills the benchmark's nodes and removes their directory if the benchmark itself is killed. */
import { spawn } from 'node:child_process';

/** Each input line lists the running nodes. The input closes when the benchmark exits. */
const program = `
let pids = [];
require('node:readline').createInterface({ input: process.stdin })
  .on('line', (line) => { pids = JSON.parse(line); })
  .on('close', () => {
    for (const pid of pids) {
      try { process.kill(pid, 'SIGKILL'); } catch (error) { if (error.code !== 'ESRCH') throw error; }
    }
    if (process.argv[1] === undefined) return;
    setTimeout(() => require('node:fs').rmSync(process.argv[1], { recursive: true, force: true, maxRetries: 10 }), 500);
  });`;

export interface NodeWatchdog {
  watch(pids: readonly number[]): void;
  stop(): void;
}

/** Without a directory, it only kills the nodes. */
export function startWatchdog(directory?: string): NodeWatchdog {
  const child = spawn(process.execPath, ['-e', program, ...(directory === undefined ? [] : [directory])], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const warn = ({ message }: Error): void => {
    if (!child.killed) process.emitWarning(`The nodes would outlive a kill -9 of the benchmark: ${message}`);
  };
  child.on('error', warn).stdin.on('error', warn);
  return {
    watch: (pids) => void child.stdin.write(`${JSON.stringify(pids)}\n`),
    stop: () => void child.kill('SIGKILL'),
  };
}
