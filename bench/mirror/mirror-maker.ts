/** MirrorMaker 2 in its dedicated mode, tuned for throughput. It copies only records, at least once. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { requireJars } from '#test/support/apache/maven-jars.ts';
import { propertiesText } from '#test/support/nodes/millrace.ts';
import { endWithUs } from '../children.ts';
import { flags, quietLog } from '../peer/apache.ts';
import { collect } from '../target.ts';

export const mirrorMakerVersion = '4.3.1';
const artifacts = [
  ...['runtime', 'mirror', 'file', 'json'].map((name) => `org.apache.kafka:connect-${name}:${mirrorMakerVersion}`),
  'org.apache.logging.log4j:log4j-slf4j-impl:2.24.3',
  'org.apache.logging.log4j:log4j-core:2.24.3',
];

export const mirrorMakerTuning = {
  'tasks.max': '2',
  'offset.lag.max': '100000',
  'source.consumer.max.poll.records': '5000',
  'source.consumer.max.partition.fetch.bytes': '4194304',
  'source.consumer.receive.buffer.bytes': '-1',
  'target.producer.batch.size': '262144',
  'target.producer.send.buffer.bytes': '-1',
};

export function startMirrorMaker(source: string, target: string, topics: string) {
  const classpath = requireJars({ skip: () => {} }, `connect-${mirrorMakerVersion}`, artifacts);
  if (classpath === null) throw new Error('MirrorMaker 2 needs Java and Maven');
  const directory = mkdtempSync(join(tmpdir(), 'millrace-mirror-maker-'));
  const internalTopics = [
    'offset.storage',
    'status.storage',
    'config.storage',
    'offset-syncs.topic',
    'heartbeats.topic',
    'checkpoints.topic',
  ];
  const properties = {
    clusters: 'source,target',
    'source.bootstrap.servers': source,
    'target.bootstrap.servers': target,
    'source->target.enabled': 'true',
    'source->target.topics': topics,
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'replication.factor': '1',
    ...Object.fromEntries(internalTopics.map((name) => [`${name}.replication.factor`, '1'])),
    'emit.heartbeats.enabled': 'false',
    'emit.checkpoints.enabled': 'false',
    'sync.topic.acls.enabled': 'false',
    'plugin.discovery': 'service_load',
    ...mirrorMakerTuning,
  };
  writeFileSync(join(directory, 'mm2.properties'), propertiesText(properties));
  writeFileSync(join(directory, 'log4j2.properties'), quietLog);
  const program = ['-cp', classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', 'mm2.properties'];
  const jvm = ['-Xms1G', '-Xmx1G', ...flags, '-Dlog4j2.configurationFile=log4j2.properties'];
  const child = spawn('java', [...jvm, ...program], { cwd: directory });
  endWithUs(child, directory);
  const ended = once(child, 'close');
  return {
    pid: child.pid!,
    output: collect(child),
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill('SIGKILL');
      await ended;
      rmSync(directory, { recursive: true });
    },
  };
}
