/** A single-node Apache Kafka broker and controller for the time of a test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '../nodes/free-port.ts';
import { dieWithUs } from '../nodes/run-command.ts';
import { makeTempDir, removeTempDir } from '../nodes/temp-dir.ts';
import { waitTimeoutMs } from '../nodes/until.ts';
import { apacheKafkaClasspath, javaFlags, type KafkaRelease } from './apache-kafka.ts';
import { javaProgram } from './java-program.ts';
import { plainNode } from './plain-node.ts';

const formattedBroker = join(import.meta.dirname, 'java/FormattedBroker.java');

export interface ApacheKafkaOptions {
  /** The newest one otherwise. */
  readonly release?: KafkaRelease;
  /** Added to, and winning over, the properties of a plain single node. */
  readonly properties?: Readonly<Record<string, string>>;
  /** `log.dirs`; a temporary directory otherwise. */
  readonly logDirectory?: string;
  /** Of the client's listener and the controller's; free ones otherwise. */
  readonly ports?: readonly [number, number];
  /** Keys of a plain single node that are left out. */
  readonly without?: readonly string[];
  /** False for a directory that holds data already. */
  readonly format?: boolean;
  /** Of the storage tool; one voter that others may join otherwise. */
  readonly formatFlags?: readonly string[];
  /** Flags of `kafka-storage.sh format` besides. */
  readonly moreFormatFlags?: readonly string[];
  readonly clusterId?: string;
  readonly heapMb?: number;
  readonly jvmFlags?: readonly string[];
  /** The port that it is to listen on, where that is not the one for clients. */
  readonly listensOn?: number;
}

export interface ApacheKafka {
  readonly port: number;
  readonly controllerPort: number;
  /** `127.0.0.1:<port>` */
  readonly bootstrap: string;
  readonly logDirectory: string;
  readonly pid: number;
  /** Both standard streams so far. */
  output(): string;
  /** SIGTERM, and waits for the end. Temporary directories are removed. */
  stop(): Promise<void>;
  /** SIGKILL, and waits for the end. The log directory stays. */
  kill(): Promise<void>;
}

/** Formats (unless told not to) and starts a node; resolves when its client listener takes connections. */
export async function startApacheKafka(options: ApacheKafkaOptions = {}): Promise<ApacheKafka> {
  const { release = 'newest' } = options;
  const [port, controllerPort] = options.ports ?? (await freePorts(2));
  const home = makeTempDir('millrace-apache-');
  const logDirectory = options.logDirectory ?? join(home, 'data');
  mkdirSync(logDirectory, { recursive: true });
  const file = join(home, 'server.properties');
  const properties: Record<string, string> = {
    ...plainNode(port, controllerPort, logDirectory),
    ...options.properties,
  };
  for (const key of options.without ?? []) delete properties[key];
  writeFileSync(
    file,
    Object.entries(properties)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  const classpath = apacheKafkaClasspath(release);
  if (classpath === null) throw new Error('Apache Kafka is not at hand');
  const flags = [...javaFlags(options.heapMb ?? 320, release), ...(options.jvmFlags ?? [])];
  const formatFlags = [...(options.formatFlags ?? ['--standalone']), ...(options.moreFormatFlags ?? [])];
  const format = ['format', ...formatFlags, '-t', options.clusterId ?? 'bWlsbHJhY2UtdGVzdC0wMQ', '-c', file];
  const program =
    options.format === false
      ? ['-cp', classpath, 'kafka.Kafka', file]
      : [...javaProgram(formattedBroker, classpath), file, ...format];
  const child = spawn('java', [...flags, ...program], { stdio: ['ignore', 'pipe', 'pipe'] });
  dieWithUs(child);
  let output = '';
  const keep = (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-1_000_000);
  };
  child.stdout.on('data', keep);
  child.stderr.on('data', keep);
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  try {
    await listening(child, options.listensOn ?? port, 2 * waitTimeoutMs);
  } catch (error) {
    child.kill('SIGKILL');
    throw new Error(`${(error as Error).message}\n${output}`);
  }
  return {
    port,
    controllerPort,
    bootstrap: `127.0.0.1:${port}`,
    logDirectory,
    pid: child.pid ?? -1,
    output: () => output,
    async stop() {
      child.kill('SIGTERM');
      await ended;
      removeTempDir(home);
    },
    async kill() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}

async function listening(child: ChildProcess, port: number, timeoutMs: number): Promise<void> {
  const giveUpAtMs = Date.now() + timeoutMs;
  while (!(await accepts(port))) {
    if (child.exitCode !== null) throw new Error(`Apache Kafka ended with status ${child.exitCode}`);
    if (Date.now() > giveUpAtMs) throw new Error(`Apache Kafka did not listen on ${port} within ${timeoutMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => {
      socket.destroy();
      resolve(false);
    });
  });
}
