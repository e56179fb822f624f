import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

/** Runs one of Apache Kafka's tools against the node. */
type Run = (mainClass: string, args: readonly string[], input?: string) => Promise<void>;

/** @param directories the log directories of the node, whose ID is 1. */
export async function apacheSession(bootstrap: string, directories: readonly string[]): Promise<void> {
  const tools = new ApacheTools();
  const run: Run = async (mainClass, args, input = '') => {
    const to = ['--bootstrap-server', bootstrap];
    const all = mainClass === tool.cluster ? [...args, ...to] : [...to, ...args];
    const { code, stderr } = await tools.run(mainClass, all, { input });
    if (code !== 0) process.stdout.write(`${mainClass} ${args.join(' ')}: status ${code} ${stderr.slice(0, 200)}\n`);
  };
  await askAboutTopics(run);
  await readInGroup(run);
  await administerCluster(run, directories);
  await run(tool.topics, ['--delete', '--topic', 'late']);
  tools.close();
}

async function askAboutTopics(run: Run): Promise<void> {
  const ofLate = ['--entity-type', 'topics', '--entity-name', 'late'];
  await run(tool.topics, ['--create', '--topic', 'late', '--partitions', '3', '--config', 'retention.ms=1000']);
  await run(tool.topics, ['--alter', '--topic', 'late', '--partitions', '4']);
  await run(tool.topics, ['--describe']);
  await run(tool.configs, ['--alter', ...ofLate, '--add-config', 'retention.ms=9']);
  await run(tool.configs, ['--describe', '--entity-type', 'brokers', '--entity-name', '1', '--all']);
  await run(tool.configs, ['--describe', '--entity-type', 'client-metrics']);
  await run(tool.consoleProducer, ['--topic', 't0'], 'x\ny\n');
  await run(tool.getOffsets, ['--topic', 't0']);
  await run(tool.transactions, ['describe-producers', '--topic', 't0', '--partition', '0']);
  const consume = ['--topic', 't0', '--partition', '0', '--offset', 'earliest', '--timeout-ms', '3000'];
  await run(tool.consoleConsumer, consume);
}

async function readInGroup(run: Run): Promise<void> {
  const group = ['--group', 'readers'];
  const consume = ['--topic', 't0', ...group, '--max-messages', '2', '--timeout-ms', '60000'];
  await run(tool.consoleConsumer, [...consume, '--from-beginning']);
  // Resumes from the committed offsets, which the consumer validates against the leader epoch.
  await run(tool.consoleConsumer, [...consume, '--command-property', 'group.instance.id=instance-0']);
  await run(tool.consumerGroups, ['--list', '--state']);
  for (const what of ['--offsets', '--members', '--state']) {
    await run(tool.consumerGroups, ['--describe', ...group, what]);
  }
  await run(tool.consumerGroups, ['--reset-offsets', ...group, '--topic', 't0', '--to-earliest', '--execute']);
  await run(tool.consumerGroups, ['--delete-offsets', ...group, '--topic', 't0']);
  await run(tool.consumerGroups, ['--delete', ...group]);
}

async function administerCluster(run: Run, directories: readonly string[]): Promise<void> {
  const file = join(makeTempDir('millrace-record-'), 'plan.json');
  for (const path of directories) {
    const partitions = [{ topic: 't0', partition: 0, replicas: [1], log_dirs: [path] }];
    writeFileSync(file, JSON.stringify({ version: 1, partitions }));
    await run(tool.reassignPartitions, ['--reassignment-json-file', file, '--execute']);
    await run(tool.logDirs, ['--describe']);
  }
  await run(tool.reassignPartitions, ['--list']);
  await run(tool.leaderElection, ['--election-type', 'preferred', '--all-topic-partitions']);
  await run(tool.metadataQuorum, ['describe', '--status']);
  const removed = ['--controller-id', '9', '--controller-directory-id', 'AAAAAAAAAAAAAAAAAAAAAQ'];
  await run(tool.metadataQuorum, ['remove-controller', ...removed]);
  await run(tool.features, ['describe']);
  await run(tool.features, ['upgrade', '--release-version', '4.3', '--dry-run']);
  await run(tool.cluster, ['cluster-id']);
  await run(tool.cluster, ['unregister', '--id', '9']);
}
