/** The runner's side of a process that runs test files. ./host.ts is the other side. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { repositoryRoot } from '../source-files.ts';
import { killProcessTree } from './kill-process-tree.ts';
import { channelFd, decodeMessage, type FileEnd, type TestMessage } from './messages.ts';

/** The threads of an embedded node would inherit the flags, so other files run without them. */
const runsInMemory = /^test\/(?:simulation|unit)\/|crash-states\.test\.ts$/;
const throughputFlags = [
  // These tests allocate quickly, and every core is busy.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--single-threaded-gc',
  // Otherwise the buffers of each simulated node, which are mostly untouched, cause a collection of the whole heap.
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=256',
];

export class TestProcess {
  /** The files that this process has started, in order. */
  readonly files: string[] = [];
  /** The events and output of the latest file. */
  events: TestMessage[] = [];
  /** The failure for which the process was killed, null if it was not at fault, and undefined if it was not killed. */
  killedBecause: string | null | undefined;
  private readonly child: ChildProcess;
  private readonly channel: Duplex;
  /** Resolves to the exit status or the signal. */
  private readonly closed: Promise<number | string | null>;
  private onFileEnd: (end: FileEnd) => void = () => {};

  /** `firstFile` determines the flags of V8. `onFailure` is called as soon as a test fails. */
  constructor(firstFile: string, variables: NodeJS.ProcessEnv, onFailure: () => void, node = process.execPath) {
    const flags = runsInMemory.test(firstFile) ? throughputFlags : [];
    const parameters = [...flags, '--disable-warning=ExperimentalWarning', join(import.meta.dirname, 'host.ts')];
    this.child = spawn(node, parameters, {
      cwd: repositoryRoot,
      env: { ...process.env, ...variables },
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    });
    this.channel = this.child.stdio[channelFd] as Duplex;
    this.closed = new Promise((resolve) => this.child.once('close', (code, signal) => resolve(code ?? signal)));
    for (const name of ['stdout', 'stderr'] as const) {
      this.child[name]!.setEncoding('utf8').on('data', (message: string) => {
        this.events.push({ type: `test:${name}`, data: { message } });
      });
    }
    let isCutOff = false;
    // The last line of a killed process may be incomplete. This listener runs before readline emits that line.
    this.channel.once('end', () => (isCutOff = true));
    createInterface({ input: this.channel })
      .on('line', (line) => {
        if (isCutOff || this.killedBecause !== undefined) return;
        const message = decodeMessage(line);
        if (message.type === 'end') this.onFileEnd(message);
        else this.events.push(message);
        if (message.type === 'test:fail') onFailure();
      })
      .on('error', (error: NodeJS.ErrnoException) => {
        // The process has died, which `closed` reports.
        if (error.code !== 'EPIPE' && error.code !== 'ECONNRESET') throw error;
      });
  }

  /** Resolves when the file has ended, or the process has. */
  run(file: string): Promise<FileEnd> {
    this.files.push(file);
    this.events = [];
    this.channel.write(`${join(repositoryRoot, file)}\n`);
    return new Promise((resolve) => {
      this.onFileEnd = resolve;
      void this.closed.then((status) => {
        const problem = `did not finish, because its process ended with ${status}`;
        resolve({ type: 'end', problem, isReusable: false, cpuSeconds: 0 });
      });
    });
  }

  /** Lets the process exit. Resolves to a problem if that fails, for example in an `exit` listener. */
  async end(): Promise<string | null> {
    if (this.channel.writable) this.channel.end();
    const status = await this.closed;
    return status === 0 ? null : `finished, but its process then ended with ${status}`;
  }

  /** Kills the process and its descendants. The test events that this causes are ignored. */
  kill(reason: string | null): void {
    if (this.killedBecause !== undefined) return;
    this.killedBecause = reason;
    killProcessTree(this.child);
    // An orphaned process may still hold the pipes.
    for (const stream of this.child.stdio) stream?.destroy();
  }
}
