/** One node of a local cluster as a process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

export interface ChildEvents {
  line(text: string): void;
  /** `status` is null if a signal killed the process. */
  ended(status: number | null): void;
}

export class NodeChild {
  private readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  isRunning = true;

  /**
   * The node has a process group of its own, so that keys typed at the terminal (Ctrl-C) reach it only through this
   * process.
   */
  constructor(command: readonly string[], events: ChildEvents, env = process.env) {
    const child = spawn(command[0], command.slice(1), { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.child = child;
    for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', events.line);
    this.ended = new Promise((resolve) => {
      const end = (status: number | null) => {
        if (!this.isRunning) return;
        this.isRunning = false;
        events.ended(status);
        resolve(status);
      };
      child.once('error', (error) => {
        events.line(String(error));
        end(1);
      });
      child.once('close', end);
    });
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.isRunning) this.child.kill(signal);
  }
}
