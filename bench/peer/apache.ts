/** Apache Kafka as the peer: its jars from Maven Central, with the flags that its own start script gives the JVM. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apacheKafkaClasspath } from '#test/support/apache/apache-kafka.ts';
import { launch, type Target } from '../target.ts';
import type { NodeFiles } from './node-properties.ts';

const heap = ['-Xmx1G', '-Xms1G'];
export const flags = [
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
  '-Djava.awt.headless=true',
];

export const quietLog = `status = off
appender.out.type = Console
appender.out.name = out
appender.out.layout.type = PatternLayout
appender.out.layout.pattern = [%d] %p %m (%c)%n
rootLogger.level = warn
rootLogger.appenderRef.out.ref = out
`;

export function classpath(): string {
  const path = apacheKafkaClasspath();
  if (path === null)
    throw new Error('the peer needs java, and Maven to fetch Apache Kafka: use --no-peer without them');
  return path;
}

/** Formats the peer's log directory, as users do before the first start. */
export function formatApache(files: NodeFiles): void {
  const args = [
    '-cp',
    classpath(),
    'kafka.tools.StorageTool',
    'format',
    '--standalone',
    '-t',
    'bWlsbHJhY2UtYmVuY2gtMQ',
  ];
  const done = spawnSync('java', [logFlag(files.directory), ...args, '-c', files.file], { encoding: 'utf8' });
  if (done.status !== 0) throw new Error(`formatting failed: ${done.stdout}${done.stderr}`);
}

export function startApache(
  files: NodeFiles,
  env: Readonly<Record<string, string>> = {},
  spawned?: (pid: number) => void,
  memory: readonly string[] = heap,
): Promise<Target> {
  return launch({
    name: 'peer',
    command: 'java',
    args: [...brokerArgs(files.directory, memory), files.file],
    env,
    port: files.port,
    directory: files.directory,
    spawned,
  });
}

/** Writes an installation for `millrace bench --against-home` into the directory. */
export function writeApacheHome(directory: string, memory: readonly string[] = heap): void {
  mkdirSync(join(directory, 'bin'), { recursive: true });
  const quoted = brokerArgs(directory, memory)
    .map((word) => `'${word.replaceAll("'", "'\\''")}'`)
    .join(' ');
  writeFileSync(join(directory, 'bin/kafka-server-start.sh'), `#!/bin/sh\nexec java ${quoted} "$@"\n`, { mode: 0o755 });
}

/** The arguments of `java` before the properties file, where `memory` overrides `flags`. It writes the logging configuration into the directory. */
function brokerArgs(directory: string, memory: readonly string[] = heap): string[] {
  return [...flags, ...memory, logFlag(directory), '-cp', classpath(), 'kafka.Kafka'];
}

function logFlag(directory: string): string {
  const config = join(directory, 'log4j2.properties');
  // This logger reports when the node has started.
  const text = `${quietLog}logger.server.name = kafka.server.KafkaRaftServer\nlogger.server.level = info\n`;
  if (!existsSync(config)) writeFileSync(config, text);
  return `-Dlog4j2.configurationFile=${config}`;
}
