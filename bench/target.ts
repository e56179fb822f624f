/** A measured broker or sink, which runs in its own process. */

import { type ChildProcess, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import { endWithUs } from './children.ts';

export type TargetName = 'ours' | 'peer' | 'sink';

export interface Target {
  readonly name: TargetName;
  readonly port: number;
  readonly pid: number;
  /** Milliseconds from the start of the process to its first response to ApiVersions; null for the sink. */
  readonly startMs: number | null;
  /** Stops the process, by default with SIGTERM, and returns its output. Removes its directory unless `keepFiles`. */
  stop(keepFiles?: boolean, signal?: NodeJS.Signals): Promise<string>;
}

const keptOutputBytes = 4 * 1024 * 1024;
const startTimeoutMs = 300_000;
const stopTimeoutMs = 300_000;

export interface Launch {
  readonly name: TargetName;
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly port: number;
  readonly directory: string;
  /** Called with the process id before the first response. */
  readonly spawned?: ((pid: number) => void) | undefined;
}

/** Starts a broker and waits for its first response. */
export async function launch(options: Launch): Promise<Target> {
  const startedAt = performance.now();
  const child = spawn(options.command, options.args, {
    env: { ...process.env, ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  endWithUs(child, options.directory);
  if (child.pid !== undefined) options.spawned?.(child.pid);
  const output = collect(child);
  await untilResponse(child, options.port, output);
  const startMs = performance.now() - startedAt;
  return target(options, child, output, startMs);
}

export function target(options: Launch, child: ChildProcess, output: () => string, startMs: number | null): Target {
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return {
    name: options.name,
    port: options.port,
    pid: child.pid ?? -1,
    startMs,
    async stop(keepFiles = false, signal = 'SIGTERM') {
      const giveUp = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs);
      child.kill(signal);
      await ended;
      clearTimeout(giveUp);
      if (!keepFiles) rmSync(options.directory, { recursive: true, force: true });
      return output();
    },
  };
}

/** Keeps the tail of a process's output. */
export function collect(child: ChildProcess): () => string {
  let text = '';
  const keep = (chunk: Buffer) => {
    text = (text + chunk.toString()).slice(-keptOutputBytes);
  };
  child.stdout?.on('data', keep);
  child.stderr?.on('data', keep);
  return () => text;
}

/** Polls with ApiVersions v0, which every broker supports, until there is a response. */
async function untilResponse(child: ChildProcess, port: number, output: () => string): Promise<void> {
  const giveUpAt = performance.now() + startTimeoutMs;
  while (performance.now() < giveUpAt) {
    if (child.exitCode !== null || child.signalCode !== null) {
      throw new Error(`the broker ended with status ${child.exitCode}:\n${output().slice(-4000)}`);
    }
    if (await respondsTo(port)) return;
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  child.kill('SIGKILL');
  throw new Error(`no response on port ${port} within ${startTimeoutMs} ms:\n${output().slice(-4000)}`);
}

async function respondsTo(port: number): Promise<boolean> {
  let client: TestConnection | undefined;
  try {
    client = await TestConnection.connect(port);
    await client.call(18, 0, {});
    return true;
  } catch (error) {
    if (error instanceof Error) return false;
    throw error;
  } finally {
    client?.close();
  }
}
