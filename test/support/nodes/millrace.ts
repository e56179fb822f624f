/** Runs a Millrace node in its own process, as `npm start` does, for the duration of a test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from './free-port.ts';
import { killOnExit } from './run-command.ts';
import { makeTempDir, removeTempDir } from './temp-dir.ts';
import { waitTimeoutMs } from './until.ts';

const root = join(import.meta.dirname, '../../..');

export interface MillraceOptions {
  /** Extends and overrides the default single-node properties. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Default properties to omit. */
  readonly without?: readonly string[];
  /** Given as `--override key=value`. */
  readonly overrides?: Readonly<Record<string, string>>;
  /** `log.dirs`. Defaults to a temporary directory that is removed with the node. */
  readonly directory?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The process's limit on open files, including sockets. */
  readonly openFiles?: number;
  /** Run in place of `bin/millrace.js`, with the same arguments. */
  readonly program?: string;
  /** A wrapper command that execs the node. The node's command line is appended to its arguments. */
  readonly behind?: readonly string[];
}

export interface EndedNode {
  /** Exit status; null when a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The node exited before it was ready. `ended` has its exit status and output. */
export class MillraceDidNotServe extends Error {
  override readonly name = 'MillraceDidNotServe';
  readonly ended: EndedNode;

  constructor(ended: EndedNode) {
    super(`the node ended with status ${ended.code} before it served\n${ended.stdout}${ended.stderr}`);
    this.ended = ended;
  }
}

class NodeProcess {
  readonly child: ChildProcess;
  readonly lines: string[] = [];
  readonly serving: Promise<void>;
  readonly ended: Promise<EndedNode>;
  stderr = '';

  constructor(
    args: readonly string[],
    env: Readonly<Record<string, string>>,
    program = join(root, 'bin/millrace.js'),
    openFiles?: number,
    behind: readonly string[] = [],
  ) {
    const command = [...behind, process.execPath, program, ...args];
    if (openFiles !== undefined) command.unshift('/bin/sh', '-c', 'ulimit -n "$0"; exec "$@"', String(openFiles));
    const child = spawn(command[0]!, command.slice(1), {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.child = child;
    killOnExit(child);
    child.stderr.on('data', (chunk: Buffer) => {
      this.stderr = (this.stderr + chunk.toString()).slice(-1_000_000);
    });
    this.ended = new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code) => resolve({ code, stdout: this.stdout, stderr: this.stderr }));
    });
    this.serving = new Promise((resolve, reject) => {
      createInterface({ input: child.stdout }).on('line', (line) => {
        this.lines.push(line);
        if (line.includes('"serving on ')) resolve();
      });
      this.ended.then((ended) => reject(new MillraceDidNotServe(ended)), reject);
    });
    // Avoid an unhandled rejection if the test never waits for the node to be ready.
    this.serving.catch(() => {});
  }

  get stdout(): string {
    return this.lines.map((line) => `${line}\n`).join('');
  }

  /** Waits for the process to exit, and kills it after the timeout. */
  async end(timeoutMs: number): Promise<EndedNode> {
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      this.child.kill('SIGKILL');
    }, timeoutMs);
    const ended = await this.ended;
    clearTimeout(timer);
    if (late) throw new Error(`the node did not end within ${timeoutMs} ms\n${ended.stdout}${ended.stderr}`);
    return ended;
  }
}

/** A running node. It keeps its ports and directory across `restart`. */
export class Millrace {
  readonly port: number;
  readonly controllerPort: number;
  /** `127.0.0.1:<port>` */
  readonly bootstrap: string;
  /** The first of `log.dirs`. */
  readonly directory: string;
  readonly #home: string;
  readonly #args: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  readonly #program: string | undefined;
  readonly #openFiles: number | undefined;
  readonly #commandPrefix: readonly string[] | undefined;
  #process: NodeProcess;

  constructor(options: MillraceOptions, ports: readonly number[], home: string) {
    [this.port, this.controllerPort] = ports;
    this.bootstrap = `127.0.0.1:${this.port}`;
    const properties: Record<string, string> = {
      ...plainProperties(this.port, this.controllerPort, options.directory ?? join(home, 'data')),
      ...options.properties,
    };
    for (const key of options.without ?? []) delete properties[key];
    this.directory = properties['log.dirs'].split(',')[0];
    const file = join(home, 'server.properties');
    writeFileSync(file, propertiesText(properties));
    const overrides = Object.entries(options.overrides ?? {});
    this.#home = home;
    this.#args = [file, ...overrides.flatMap(([key, value]) => ['--override', `${key}=${value}`])];
    this.#env = options.env ?? {};
    this.#program = options.program;
    this.#openFiles = options.openFiles;
    this.#commandPrefix = options.behind;
    this.#process = new NodeProcess(this.#args, this.#env, this.#program, this.#openFiles, this.#commandPrefix);
  }

  get pid(): number {
    return this.#process.child.pid ?? -1;
  }

  /** Log lines of the running process, or of the last one. */
  get lines(): readonly string[] {
    return this.#process.lines;
  }

  get isRunning(): boolean {
    const { exitCode, signalCode } = this.#process.child;
    return exitCode === null && signalCode === null;
  }

  /** Resolves when the process exits for any reason. */
  get ended(): Promise<EndedNode> {
    return this.#process.ended;
  }

  /** Waits for the process to end by itself. If it does not, it is killed, and this throws. */
  untilEnded(): Promise<EndedNode> {
    return this.#process.end(waitTimeoutMs);
  }

  /** Resolves when the node is ready. Throws MillraceDidNotServe. */
  async serving(): Promise<this> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no service in ${waitTimeoutMs} ms\n${this.output()}`)), waitTimeoutMs);
    });
    try {
      await Promise.race([this.#process.serving, late]);
    } catch (error) {
      await this.kill();
      throw error;
    } finally {
      clearTimeout(timer);
    }
    return this;
  }

  output(): string {
    return this.#process.stdout + this.#process.stderr;
  }

  /** Sends SIGTERM. Throws unless the process exits with status 0. */
  async stop(): Promise<void> {
    this.#process.child.kill('SIGTERM');
    const { code } = await this.#process.end(waitTimeoutMs);
    if (code !== 0) throw new Error(`the node ended with status ${code}\n${this.output()}`);
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    this.#process.child.kill('SIGKILL');
    await this.#process.end(waitTimeoutMs);
  }

  /** Starts the process again with the same files. The previous process must have exited. */
  async restart(): Promise<void> {
    if (this.isRunning) throw new Error('the node is still running');
    this.#process = new NodeProcess(this.#args, this.#env, this.#program, this.#openFiles, this.#commandPrefix);
    await this.serving();
  }

  /** Kills the node if it is running, and removes its files. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      if (this.isRunning) await this.kill();
    } finally {
      removeTempDir(this.#home);
    }
  }
}

/**
 * Starts a node and waits until it is ready. With `t`, the node and its files are cleaned up after that test. It never
 * outlives this process. Throws MillraceDidNotServe.
 */
export async function startMillrace(
  options: MillraceOptions = {},
  t?: { after(run: () => Promise<void>): void },
): Promise<Millrace> {
  const home = makeTempDir('millrace-node-');
  const node = new Millrace(options, await freePorts(2), home);
  t?.after(() => node[Symbol.asyncDispose]());
  return node.serving();
}

/** Runs a node whose startup is expected to fail, and waits for it to exit. */
export async function runRefusedMillrace(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<EndedNode> {
  return new NodeProcess(args, env).end(waitTimeoutMs);
}

export function propertiesText(properties: Readonly<Record<string, string>>): string {
  return Object.entries(properties)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
}

export function plainProperties(port: number, controllerPort: number, directory: string): Record<string, string> {
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`;
  return {
    'process.roles': 'broker,controller',
    'node.id': '1',
    listeners,
    'advertised.listeners': listeners,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    'log.dirs': directory,
    'millrace.format.new.directories': 'true',
    'millrace.http.listeners': '',
    'millrace.metrics.listener': '',
    // On any machine, most partitions then belong to a different shard than the connection.
    'num.io.threads': '2',
    'millrace.shards.max': '8',
    'millrace.shards.min': '8',
  };
}
