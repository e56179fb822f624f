import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import { findProgram } from './find-program.ts';
import { type CommandOptions, killOnExit } from './run-command.ts';
import { until } from './until.ts';

/** The terminals come from this program of util-linux. */
const script = findProgram('script');
export const hasPseudoTerminals = script !== null;

/** Runs shell commands on a terminal of their own, which closes when they end. The first failure ends them. */
export class PseudoTerminal implements AsyncDisposable {
  /** The exit status, which is 128 plus the signal's number if one ended the commands. */
  readonly ended: Promise<number | null>;
  private readonly child: ChildProcessWithoutNullStreams;
  private printed = '';
  private hasEnded = false;

  constructor(commands: string, { cwd, env }: Pick<CommandOptions, 'cwd' | 'env'> = {}) {
    const args = ['-qfec', `set -e; stty cols 200 rows 50\n${commands}`, '/dev/null'];
    this.child = spawn(script!, args, { cwd, env: { ...process.env, SHELL: '/bin/sh', TERM: 'xterm', ...env } });
    killOnExit(this.child);
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.printed += text;
      });
    }
    this.ended = new Promise((resolve, reject) => {
      this.child.once('error', reject).once('close', (status) => {
        this.hasEnded = true;
        resolve(status);
      });
    });
  }

  /** Standard output and standard error, without control sequences and the lines that were overwritten. */
  get output(): string {
    return stripVTControlCharacters(this.printed)
      .replace(/\r+\n/g, '\n')
      .replace(/(?<=^|\n)[^\n]*\r/g, '');
  }

  async shows(words: string): Promise<void> {
    await until(() => this.hasEnded || this.output.includes(words), `the terminal shows "${words}"`);
    if (!this.output.includes(words)) throw new Error(`the commands ended without "${words}":\n${this.output}`);
  }

  /** The terminal sends SIGINT to all its foreground processes. */
  pressCtrlC(): void {
    this.child.stdin.write('\x03');
  }

  /** Closes the terminal, which sends SIGHUP to commands that still run. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGKILL');
    await this.ended;
  }
}
