import assert from 'node:assert/strict';
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { until } from '../../support/nodes/until.ts';

export interface CleanupScope {
  after(run: () => unknown): void;
}

/** A program and its children, in a process group that is killed when the test ends. */
export class StartedProgram {
  /** Standard output and standard error so far. */
  printed = '';
  /** The exit status; null after a signal. */
  readonly ended: Promise<number | null>;
  readonly child: ChildProcess;
  private hasEnded = false;

  constructor(t: CleanupScope, program: string, parameters: readonly string[], options: SpawnOptions) {
    this.child = spawn(program, parameters, { ...options, detached: true });
    for (const stream of [this.child.stdout, this.child.stderr]) stream!.on('data', (chunk) => (this.printed += chunk));
    const kill = () => this.signal('SIGKILL');
    process.on('exit', kill);
    this.ended = new Promise((resolve) =>
      this.child.once('close', (code) => {
        this.hasEnded = true;
        process.off('exit', kill);
        resolve(code);
      }),
    );
    t.after(() => this.stop('SIGKILL'));
  }

  /** Waits for this output, and fails if the program exits first. */
  async prints(expected: RegExp): Promise<RegExpExecArray> {
    await this.until(() => expected.test(this.printed), `a line like ${expected} comes`);
    return expected.exec(this.printed)!;
  }

  /** Waits for the condition, and fails with the program's output if it exits first. */
  async until(isSo: () => boolean | Promise<boolean>, what: string): Promise<void> {
    const isOver = async () => (await isSo()) || (this.hasEnded && assert.fail('the program has ended'));
    await until(isOver, what).catch((cause) => assert.fail(`${what}: ${cause.message}\n${this.printed}`));
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.signal(signal);
    return this.ended;
  }

  private signal(signal: NodeJS.Signals): void {
    try {
      if (!this.hasEnded) process.kill(-this.child.pid!, signal);
    } catch (error) {
      // ESRCH means that the whole process group has exited.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}
