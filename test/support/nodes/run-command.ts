import { type ChildProcess, spawn } from 'node:child_process';
import { killProcessTree } from '#tools/test/kill-process-tree.ts';
import { waitTimeoutMs } from './until.ts';

export interface CommandOptions {
  /** Written to standard input, which is then closed. */
  readonly input?: string | Uint8Array | undefined;
  /** After this time the command is killed with its descendants, and the promise rejects. */
  readonly timeoutMs?: number | undefined;
  readonly env?: Readonly<Record<string, string>> | undefined;
  readonly cwd?: string | undefined;
}

export interface CommandResult {
  /** Exit status; -1 when a signal ended it. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The raw standard output, for tools with binary output. */
  readonly stdoutBytes: Buffer;
}

const children = new Set<ChildProcess>();
let watching = false;

/** Makes sure that a child does not outlive this process. */
export function killOnExit(child: ChildProcess): void {
  children.add(child);
  child.once('exit', () => children.delete(child));
  if (watching) return;
  watching = true;
  // Children must end before their directories are removed.
  process.prependListener('exit', () => {
    for (const running of children) running.kill('SIGKILL');
  });
}

/** Runs a command to completion. Rejects only if it cannot be started or times out. */
export function runCommand(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, {
      env: { ...process.env, ...options.env },
      cwd: options.cwd,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    killOnExit(child);
    const out: Buffer[] = [];
    const err: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => out.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => err.push(chunk));
    let late = false;
    const timeoutMs = options.timeoutMs ?? 2 * waitTimeoutMs;
    const timer = setTimeout(() => {
      late = true;
      killProcessTree(child);
      // An orphaned process may still hold the pipes, and `close` waits for them.
      child.stdout.destroy();
      child.stderr.destroy();
    }, timeoutMs);
    child.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.once('close', (code) => {
      clearTimeout(timer);
      const stdoutBytes = Buffer.concat(out);
      const stderr = Buffer.concat(err).toString();
      if (late) {
        reject(new Error(`${file} ${args.join(' ')}: killed after ${timeoutMs} ms\n${stdoutBytes}\n${stderr}`));
      } else {
        resolve({ code: code ?? -1, stdout: stdoutBytes.toString(), stderr, stdoutBytes });
      }
    });
    // A tool may exit without reading all its input. Its exit status is then more informative than the EPIPE.
    child.stdin.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE' && error.code !== 'ECONNRESET') reject(error);
    });
    child.stdin.end(options.input);
  });
}
