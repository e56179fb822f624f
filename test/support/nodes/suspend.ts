import { readdirSync, readFileSync } from 'node:fs';
import { eventually } from './until.ts';

/**
 * Sends SIGSTOP, and on Linux waits until every thread has stopped. The other threads run until the one that receives
 * the signal is scheduled, so on a busy machine a follower could otherwise still replicate the next record.
 */
export async function suspend(pid: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  if (process.platform !== 'linux') return;
  const tasks = `/proc/${pid}/task`;
  const isStopped = (task: string) => /^State:\s+T/m.test(readFileSync(`${tasks}/${task}/status`, 'utf8'));
  await eventually(() => readdirSync(tasks).every(isStopped), `process ${pid} is suspended`);
}
