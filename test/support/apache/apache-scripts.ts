import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirFor } from '../nodes/temp-dir.ts';
import { apacheKafkaClasspath, javaFlags } from './apache-kafka.ts';
import { retryingProducer, tool } from './apache-tools.ts';

const classes = {
  'kafka-topics.sh': tool.topics,
  'kafka-console-producer.sh': tool.consoleProducer,
  'kafka-console-consumer.sh': tool.consoleConsumer,
  'kafka-metadata-quorum.sh': tool.metadataQuorum,
  'kafka-dump-log.sh': tool.dumpLogSegments,
  'kafka-metadata-shell.sh': 'org.apache.kafka.shell.MetadataShell',
};

/** Creates a directory with Apache Kafka's scripts, named as in its distribution. Requires Java. */
export function apacheScripts(t: { after(run: () => void): void }): string {
  const directory = tempDirFor(t);
  for (const [name, mainClass] of Object.entries(classes)) {
    const command = ['java', ...javaFlags(128), '-cp', apacheKafkaClasspath()!, mainClass];
    const retryOptions = mainClass === tool.consoleProducer ? retryingProducer : [];
    const [begin, end] = [command, retryOptions].map((words) => words.map((word) => `'${word}'`).join(' '));
    writeFileSync(join(directory, name), `#!/bin/sh\nexec ${begin} "$@" ${end}\n`);
    chmodSync(join(directory, name), 0o755);
  }
  return directory;
}
