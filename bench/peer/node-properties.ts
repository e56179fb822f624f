/** Writes the same server.properties for Millrace and for the peer. */
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '#test/support/nodes/free-port.ts';
import { shardProperties } from '../harness/scenarios/scaling.ts';
import type { Options } from '../options.ts';

export interface NodeFiles {
  readonly directory: string;
  readonly data: string;
  /** All log directories; `data` is the first. */
  readonly logDirectories: readonly string[];
  readonly file: string;
  readonly port: number;
}

/** Defaults to an in-memory file system if there is one, so that the disk does not dominate the measurement. */
export function logRoot(asked: string | undefined): string {
  return asked ?? (existsSync('/dev/shm') ? '/dev/shm' : tmpdir());
}

/** Apache Kafka keeps its default number of request threads, whatever `shards` is. */
export function propertiesOf(
  name: 'ours' | 'peer',
  { properties, shards }: Pick<Options, 'properties' | 'shards'>,
): Readonly<Record<string, string>> {
  return name === 'ours' && shards !== undefined ? { ...properties, ...shardProperties(shards) } : properties;
}

export async function writeNodeFiles(
  root: string,
  extra: Readonly<Record<string, string>>,
  directories = 1,
): Promise<NodeFiles> {
  const directory = mkdtempSync(join(root, 'millrace-bench-'));
  const [port, controllerPort] = await freePorts(2);
  const data = join(directory, 'data');
  const logDirectories = Array.from({ length: directories }, (_, index) => (index === 0 ? data : `${data}-${index}`));
  const properties: Record<string, string> = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    'advertised.listeners': `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'log.dirs': logDirectories.join(),
    // Apache Kafka ignores unknown keys. Its directories are formatted by its own tool.
    'millrace.format.new.directories': 'true',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
    // Each round's topic must be deleted quickly to free space for the next round.
    'log.segment.delete.delay.ms': '100',
    'log.initial.task.delay.ms': '100',
    ...extra,
  };
  const file = join(directory, 'server.properties');
  const text = Object.entries(properties).map(([key, value]) => `${key}=${value}\n`);
  writeFileSync(file, text.join(''));
  return { directory, data, logDirectories, file, port };
}
