/** Runs a single Apache Kafka node, as broker and controller, for the duration of a test. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../nodes/free-port.ts';
import { makeTempDir, removeTempDir } from '../nodes/temp-dir.ts';
import { apacheKafkaClasspath, javaFlags, type KafkaRelease } from './apache-kafka.ts';
import { javaProgram } from './java-program.ts';
import { startJavaServer, writeProperties } from './java-server.ts';
import { plainNode } from './plain-node.ts';

const formattedBroker = join(import.meta.dirname, 'java/FormattedBroker.java');

export interface ApacheKafkaOptions {
  /** Defaults to the newest release. */
  readonly release?: KafkaRelease;
  /** Extends and overrides the default single-node properties. */
  readonly properties?: Readonly<Record<string, string>>;
  /** `log.dirs`. Defaults to a temporary directory. */
  readonly logDirectory?: string;
  /** The client and controller ports. Defaults to free ports. */
  readonly ports?: readonly [number, number];
  /** Default properties to omit. */
  readonly without?: readonly string[];
  /** False for a directory that holds data already. */
  readonly format?: boolean;
  /** Flags for the storage tool. By default, it formats a single voter that others can join. */
  readonly formatFlags?: readonly string[];
  /** Additional flags for `kafka-storage.sh format`. */
  readonly moreFormatFlags?: readonly string[];
  readonly clusterId?: string;
  readonly heapMb?: number;
  readonly jvmFlags?: readonly string[];
  /** The port that the node listens on, if that is not the client port. */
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
  /** Sends SIGTERM, waits for the process to exit, and removes temporary directories. */
  stop(): Promise<void>;
  /** Sends SIGKILL and waits for the process to exit. The log directory is kept. */
  kill(): Promise<void>;
}

/** Optionally formats a node, and starts it. Resolves when its client listener accepts connections. */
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
  writeProperties(file, properties);
  const classpath = apacheKafkaClasspath(release);
  if (classpath === null) throw new Error('Apache Kafka is not at hand');
  const flags = [...javaFlags(options.heapMb ?? 320, release), ...(options.jvmFlags ?? [])];
  const formatFlags = [...(options.formatFlags ?? ['--standalone']), ...(options.moreFormatFlags ?? [])];
  const format = ['format', ...formatFlags, '-t', options.clusterId ?? 'bWlsbHJhY2UtdGVzdC0wMQ', '-c', file];
  const program =
    options.format === false
      ? ['-cp', classpath, 'kafka.Kafka', file]
      : [...javaProgram(formattedBroker, classpath), file, ...format];
  const server = await startJavaServer('Apache Kafka', [...flags, ...program], options.listensOn ?? port);
  return {
    port,
    controllerPort,
    bootstrap: `127.0.0.1:${port}`,
    logDirectory,
    pid: server.pid,
    output: server.output,
    async stop() {
      await server.end('SIGTERM');
      removeTempDir(home);
    },
    kill: () => server.end('SIGKILL'),
  };
}
