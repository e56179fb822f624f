/** The source's topics, and whether they are still those that the mirror has copied. */
import { isError } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { sourceTopicIdKey } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import { type ListedCluster, type ListedTopic, listTopics } from './described-topics.ts';
import type { Findings } from './findings.ts';
import { FatalSyncError, type SyncContext } from './sync-context.ts';

/** Like `listTopics`, and checks that the cluster is the mirror's source. Throws FatalSyncError if it is not. */
export async function listSource(context: SyncContext, names: readonly string[] | null): Promise<ListedCluster> {
  const { sourceClusterId, bootstrapServers } = context.definition;
  const cluster = await context.fromSource((source) => listTopics(source, names));
  // A broker without metadata reports that no topics exist.
  if (cluster.brokerIds.length === 0) throw new Error('a broker of the source has not loaded its metadata yet');
  if ((cluster.clusterId ?? '') === sourceClusterId) return cluster;
  await context.fromSource((source) => source.rebootstrap());
  throw new FatalSyncError(
    `the cluster at ${bootstrapServers} has the ID ${cluster.clusterId}, not ${sourceClusterId}`,
  );
}

export function partitionsOf({ name: topic, partitionCount }: MirroredTopic): TopicPartition[] {
  return Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }));
}

/** Whether `source` is still the topic that `topic` mirrors, by its metadata. If not, the findings say why. Pure. */
export function isOriginal(topic: MirroredTopic, source: ListedTopic | undefined, all: Findings): boolean {
  const { name, configs, partitionCount } = topic;
  const findings = all.about({ topic: name });
  if (source === undefined || source.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    findings.wait(`The source does not list topic ${name}.`);
  } else if (source.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED) {
    findings.block(
      `The source denies access to topic ${name}. Allow the mirror's user Read and DescribeConfigs on it: ` +
        'allow.everyone.if.no.acl.found does not apply to a topic with an ACL, such as the fence of a promotion.',
    );
  } else if (source.errorCode !== errorCode.NONE) {
    findings.block(`The source cannot describe ${new KafkaError(source.errorCode, `topic ${name}`).message}`);
  } else {
    const copiedId = configs.get(sourceTopicIdKey);
    const hasOtherId = copiedId !== undefined && source.id !== null && source.id !== copiedId;
    if (!hasOtherId && source.partitionCount >= partitionCount) return true;
    const sentence = `Topic ${name} was deleted and created again at the source. Its old records are kept here.`;
    if (hasOtherId || source.id === null) findings.refuse(sentence);
    else findings.wait(`A broker of the source does not know all partitions of topic ${name} yet.`);
  }
  return false;
}

/**
 * The topics whose original still exists. Call it after reading from the source, to prove that the data did not come
 * from a recreated topic. Without topic IDs, recreation is detected by lower end offsets.
 */
export async function withOriginals(
  context: SyncContext,
  topics: readonly MirroredTopic[],
  findings: Findings,
): Promise<Set<string>> {
  if (topics.length === 0) return new Set();
  const { topics: listed } = await listSource(
    context,
    topics.map(({ name }) => name),
  );
  const same = topics.filter((topic) => isOriginal(topic, listed.get(topic.name), findings));
  const names = new Set(same.map(({ name }) => name));
  const withoutIds = same.filter(
    ({ name, configs }) => listed.get(name)!.id === null || !configs.has(sourceTopicIdKey),
  );
  const ends = withoutIds.flatMap(partitionsOf).map((partition) => ({ ...partition, at: 'latest' as const }));
  const localEnds = await context.local.admin.tryOffsets(ends);
  const sourceEnds = await context.fromSource((source) => source.admin.tryOffsets(ends));
  for (const [index, { topic }] of ends.entries()) {
    const [here, there] = [localEnds[index]!, sourceEnds[index]!];
    if (isError(here) || isError(there)) {
      if (names.delete(topic)) findings.about({ topic }).block(`The end offsets of topic ${topic} cannot be read.`);
    } else if (there.offset < here.offset && names.delete(topic)) {
      findings.about({ topic }).block(`Topic ${topic} has lost records at the source, or was created again there.`);
    }
  }
  return names;
}
