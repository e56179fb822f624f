/** A client that runs as a child process and communicates in lines of text. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { killOnExit } from '../../support/nodes/run-command.ts';

const keptCharacters = 4000;

export interface ClientProcessOptions {
  readonly file: string;
  readonly args: readonly string[];
  /** Called for each line of standard output or standard error. */
  line(text: string): void;
  /** Called with the last output if the process exits unexpectedly. */
  died(lastWords: string): void;
}

export class ClientProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #isExitExpected = false;
  #outputTail = '';

  constructor({ file, args, line, died }: ClientProcessOptions) {
    this.#child = spawn(file, args);
    killOnExit(this.#child);
    for (const stream of [this.#child.stdout, this.#child.stderr]) createInterface({ input: stream }).on('line', line);
    this.#child.stderr.on('data', (chunk: Buffer) => {
      this.#outputTail = (this.#outputTail + chunk.toString()).slice(-keptCharacters);
    });
    // A write fails if the process has exited, which the close handler already reports.
    this.#child.stdin.on('error', () => {});
    this.#ended = new Promise((resolve) => {
      this.#child.once('close', (code, signal) => {
        if (!this.#isExitExpected) died(`ended with ${code ?? signal}: ${this.#outputTail}`);
        resolve();
      });
    });
  }

  write(text: string): void {
    this.#child.stdin.write(text);
  }

  /** Closes the process's standard input and waits for it to exit. */
  finish(): Promise<void> {
    this.#isExitExpected = true;
    this.#child.stdin.end();
    return this.#ended;
  }

  kill(): Promise<void> {
    this.#isExitExpected = true;
    this.#child.kill('SIGKILL');
    return this.#ended;
  }
}
