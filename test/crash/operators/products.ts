/** Starts and stops the nodes of one cluster at a time, of Millrace or of Apache Kafka. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseStorageArguments } from '#cli/kit/storage-arguments.ts';
import { CommandError } from '#features/common/command-error.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { apacheKafkaClasspath, javaFlags } from '../../support/apache/apache-kafka.ts';
import { javaProgram } from '../../support/apache/java-program.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { waitTimeoutMs } from '../../support/nodes/until.ts';
import type { SiteNode } from './topologies.ts';

export interface Product {
  /** The last words of each node that has exited by itself since the last `discard`. */
  readonly exits: ReadonlyMap<number, string>;
  /** Runs `kafka-storage.sh format --ignore-formatted`. A refusal only appears in the node's output. */
  format(node: SiteNode, clusterId: string, flags: readonly string[]): Promise<void>;
  /** Does not wait until the node is ready. */
  start(node: SiteNode): Promise<void>;
  /** Whether a started node has loaded its code, which takes long on a busy machine. */
  hasBegun(id: number): boolean;
  /** Shuts the node down cleanly. */
  stop(node: SiteNode): Promise<void>;
  /** The processes that run the nodes. */
  pids(): number[];
  /** What the node has logged since the last `discard`. */
  output(id: number): string;
  /** Ends all nodes, in any way. */
  discard(): Promise<void>;
  close(): Promise<void>;
}

const maxOutputLength = 1_000_000;

function formatArguments({ file }: SiteNode, clusterId: string, flags: readonly string[]): string[] {
  return ['format', '--ignore-formatted', '-t', clusterId, '-c', file, ...flags];
}

async function endProcess(child: ChildProcessWithoutNullStreams, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const closed = once(child, 'close', { signal: AbortSignal.timeout(waitTimeoutMs) });
  child.kill(signal);
  await closed;
}

export class MillraceProduct implements Product {
  readonly exits = new Map<number, string>();
  private readonly children = new Map<number, ChildProcessWithoutNullStreams>();
  private readonly outputs = new Map<number, string>();

  async format(node: SiteNode, clusterId: string, flags: readonly string[]): Promise<void> {
    try {
      await formatNode(node.file, clusterId, parseStorageArguments(formatArguments(node, clusterId, flags)));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.append(node.id, `format error: ${error.message}\n`);
    }
  }

  async start({ id, file }: SiteNode): Promise<void> {
    const child = spawn(process.execPath, [join(import.meta.dirname, '../../../bin/millrace.js'), file]);
    killOnExit(child);
    this.children.set(id, child);
    let errors = '';
    child.stdout.on('data', (chunk: Buffer) => this.append(id, String(chunk)));
    child.stderr.on('data', (chunk: Buffer) => {
      errors += String(chunk);
      this.append(id, String(chunk));
    });
    child.once('close', (status, signal) => {
      if (this.children.get(id) !== child) return;
      const logged = this.output(id).match(/^.*"level":"(error|fatal)".*$/gm);
      this.exits.set(id, `status ${status ?? signal}: ${errors.trim() || (logged?.at(-1) ?? '')}`);
    });
    await once(child, 'spawn');
  }

  hasBegun(id: number): boolean {
    return this.output(id).includes('"level":');
  }

  async stop({ id }: SiteNode): Promise<void> {
    const child = this.children.get(id)!;
    this.children.delete(id);
    await endProcess(child, 'SIGTERM');
    if (child.exitCode !== 0) throw new Error(`node ${id} ended with status ${child.exitCode}\n${this.output(id)}`);
  }

  pids(): number[] {
    return [...this.children.values()].map((child) => child.pid!);
  }

  output(id: number): string {
    return this.outputs.get(id) ?? '';
  }

  async discard(): Promise<void> {
    const children = [...this.children.values()];
    this.children.clear();
    await Promise.all(children.map((child) => endProcess(child, 'SIGKILL')));
    this.exits.clear();
    this.outputs.clear();
  }

  close(): Promise<void> {
    return this.discard();
  }

  private append(id: number, text: string): void {
    this.outputs.set(id, (this.output(id) + text).slice(-maxOutputLength));
  }
}

/** After this time, the virtual machine is replaced along with the nodes that have not ended. */
const discardTimeoutMs = 10_000;

/** All nodes share one virtual machine, and therefore one output. */
export class ApacheProduct implements Product {
  readonly exits = new Map<number, string>();
  private host: ChildProcessWithoutNullStreams | undefined;
  /** The commands that wait for a response, oldest first. */
  private pending: (() => void)[] = [];
  private logged = '';

  format(node: SiteNode, clusterId: string, flags: readonly string[]): Promise<void> {
    return this.run(formatArguments(node, clusterId, flags));
  }

  start({ id, file }: SiteNode): Promise<void> {
    return this.run(['start', id, file]);
  }

  hasBegun(): boolean {
    return true;
  }

  stop({ id }: SiteNode): Promise<void> {
    return this.run(['stop', id]);
  }

  pids(): number[] {
    return this.host === undefined ? [] : [this.host.pid!];
  }

  output(): string {
    return this.logged;
  }

  async discard(): Promise<void> {
    const hasEnded = await this.responds(['discard'], discardTimeoutMs);
    if (!hasEnded) await this.close();
    this.exits.clear();
    this.logged = '';
  }

  async close(): Promise<void> {
    if (this.host !== undefined) await endProcess(this.host, 'SIGKILL');
    this.host = undefined;
    this.pending = [];
  }

  private async run(words: readonly (string | number)[]): Promise<void> {
    if (!(await this.responds(words, waitTimeoutMs))) throw new Error(`no response to ${words.join(' ')}`);
  }

  private responds(words: readonly (string | number)[], timeoutMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.pending.push(() => resolve(true));
    this.host ??= this.startHost();
    this.host.stdin.write(`${words.join('\t')}\n`);
    return Promise.race([promise, sleep(timeoutMs, false, { ref: false })]);
  }

  private startHost(): ChildProcessWithoutNullStreams {
    const classpath = apacheKafkaClasspath();
    if (classpath === null) throw new Error('Apache Kafka needs Java and Maven');
    const program = javaProgram(join(import.meta.dirname, '../../support/apache/java/NodeHost.java'), classpath);
    const host = spawn('java', [...javaFlags(2048), '-Xms512m', ...program]);
    killOnExit(host);
    host.stderr.on('data', (chunk: Buffer) => {
      this.logged = (this.logged + String(chunk)).slice(-maxOutputLength);
    });
    createInterface({ input: host.stdout }).on('line', (line) => {
      const [word, id, ...cause] = line.split(' ');
      if (word === 'exited') this.exits.set(Number(id), cause.join(' '));
      else this.pending.shift()?.();
    });
    return host;
  }
}
