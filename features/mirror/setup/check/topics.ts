/** The topics that match, and their configs. */

import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { copiedConfigs } from '../../../common/copied-configs.ts';
import { inChunks } from '../../../common/in-chunks.ts';
import { countText } from '../../../common/text/count-text.ts';
import { deadLetterKey } from '../../../dead-letters/group-configs.ts';
import { definitionsIn, surveyBrokers } from '../../admin/brokers.ts';
import { recordsAfterCutover } from '../../admin/cutover-offsets.ts';
import { configValue, describeEach, listTopics, resourcesPerRequest } from '../../sync/described-topics.ts';
import { topicSelection } from '../../sync/selection.ts';
import { planTopic, type TopicWithConfigs } from '../../sync/topic-plan.ts';
import {
  type CheckFinding,
  type DryRun,
  factorOf,
  finding,
  findingIfAny,
  type Level,
  sourceFactorOf,
} from './findings.ts';

type Remark = readonly [level: Level, text: string];

export async function* checkSelection(dryRun: DryRun): AsyncIterable<CheckFinding> {
  const { options, topics } = dryRun;
  const namesWhere = (test: (topic: (typeof topics)[number]) => boolean) => topics.filter(test).map(({ name }) => name);
  const names = namesWhere(() => true);
  if (names.length === 0)
    return yield finding('blocker', "No topic matches, or the source's user is not authorized to describe any.");
  const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  yield finding('ok', `${countText(names.length, 'topic')} with ${countText(partitionCount, 'partition')}`, names);
  const isUnused = (pattern: string) => !names.some(topicSelection({ topicsInclude: [pattern], topicsExclude: [] }));
  yield* findingIfAny(options.topicsInclude.filter(isUnused), 'warning', 'Patterns that select no topic');
  if (topics.some(({ id }) => id === zeroUuid)) {
    yield finding('warning', 'The source has no topic IDs, so a recreated topic is recognized only by its records.');
  } else yield finding('ok', 'The source has topic IDs.');
  const shrinking = namesWhere((topic) => factorOf(topic, dryRun) < sourceFactorOf(topic));
  yield* findingIfAny(shrinking, 'warning', 'The replication factor is lower here');
  const offline = namesWhere(({ partitions }) => partitions.some(({ leader }) => leader < 0));
  yield* findingIfAny(offline, 'warning', 'Partitions have no leader in the source');
  yield* checkEach(dryRun, names);
}

/** Runs the coordinator's own plan for each topic. Topics with the same remark become one finding. */
async function* checkEach(dryRun: DryRun, names: readonly string[]): AsyncIterable<CheckFinding> {
  const { own, source, options } = dryRun;
  const found = new Map<string, { level: Level; names: string[] }>();
  for (const piece of inChunks(names, resourcesPerRequest)) {
    const [theirs, ours] = [await describe(source.client, piece), await describe(own, piece)];
    const isMirrored = (each: TopicWithConfigs | KafkaError) =>
      'configs' in each && configValue(each.configs, mirrorNameKey);
    const opposingMirrors = new Set(theirs.values().some(isMirrored) ? await mirrorsOfThisCluster(dryRun) : []);
    const promoted: TopicWithConfigs[] = [];
    const remarksOn = (topic: TopicWithConfigs | KafkaError, local?: TopicWithConfigs | KafkaError): Remark[] => {
      if (topic instanceof KafkaError) return [['blocker', `The source refuses DescribeConfigs (${topic.text})`]];
      if (local instanceof KafkaError) return [['unknown', `This cluster refuses DescribeConfigs (${local.text})`]];
      const plan = planTopic({ name: '', isReverse: options.isReverse, opposingMirrors }, topic, local ?? null);
      if ('reason' in plan) {
        const text = plan.reason.replace(`Topic ${topic.name} is not`, 'Not').replace(/\.$/, '');
        return [[plan.action === 'skip' ? 'warning' : 'blocker', text]];
      }
      if (plan.action === 'promoted') {
        promoted.push(topic);
        return [];
      }
      const adoption: Remark[] = plan.action === 'adopt' ? [['warning', 'Existing topics become read-only']] : [];
      return [...adoption, ...configRemarks(dryRun, topic)];
    };
    const add = (name: string, [level, text]: Remark): void => {
      if (found.get(text)?.names.push(name) === undefined) found.set(text, { level, names: [name] });
    };
    for (const [name, topic] of theirs) for (const remark of remarksOn(topic, ours.get(name))) add(name, remark);
    const newer = await recordsAfterCutover(own, source.client, promoted);
    for (const { name } of promoted) add(name, promotedRemark(newer.get(name)));
  }
  for (const [text, { level, names }] of found) yield finding(level, text, names.sort());
}

function promotedRemark(newer: string | Error | undefined): Remark {
  const text = 'Not mirrored, because an earlier mirror has promoted it';
  if (newer === undefined) return ['warning', text];
  if (newer instanceof Error) return ['unknown', `${text}. The source may have newer records (${newer.message})`];
  return ['blocker', `${text}, but the source has newer records. With --reverse, it is continued`];
}

/** Omits topics that do not exist. */
async function describe(client: Client, names: readonly string[]): Promise<Map<string, TopicWithConfigs | KafkaError>> {
  const listed = [...(await listTopics(client, names)).topics.values()];
  const existing = listed.filter((topic) => topic.errorCode !== errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const described = await describeEach(
    client,
    resourceType.topic,
    existing.map(({ name }) => name),
  );
  return new Map(
    existing.map((topic) => {
      const configs = described.get(topic.name)!;
      return [topic.name, configs instanceof KafkaError ? configs : { ...topic, configs }];
    }),
  );
}

async function mirrorsOfThisCluster({ own, source }: DryRun): Promise<string[]> {
  const { clusterId } = await listTopics(own, []);
  const definitions = [...definitionsIn(await surveyBrokers(source.client))];
  return definitions.filter(([, { sourceClusterId }]) => sourceClusterId === clusterId).map(([name]) => name);
}

function configRemarks({ options }: DryRun, { configs }: TopicWithConfigs): Remark[] {
  const isSelected = topicSelection(options);
  const remarks = copiedConfigs(options, configs).leftOut.map(({ key, reason, isUnsupported }): Remark => {
    return [
      isUnsupported || (key === 'min.insync.replicas' && configValue(configs, key) !== '1') ? 'warning' : 'ok',
      `${key} is not copied, because ${reason}`,
    ];
  });
  if (!options.localRetentionBytes && isTrue(configValue(configs, 'remote.storage.enable') ?? undefined)) {
    remarks.push([
      'warning',
      'Tiered data stays on local disks without --local-retention, and is missing from the size below',
    ]);
  }
  const deadLetterTopic = configValue(configs, deadLetterKey);
  if (deadLetterTopic !== null && !isSelected(deadLetterTopic)) {
    remarks.push([
      'warning',
      `The dead-letter topic ${deadLetterTopic} is not mirrored, and must exist here after the cutover`,
    ]);
  }
  const isValidated = ['key', 'value'].some((part) =>
    isTrue(configValue(configs, `confluent.${part}.schema.validation`) ?? undefined),
  );
  if (isValidated && options.schemaRegistryUrl === null && !isSelected(schemasTopic)) {
    remarks.push(['warning', 'Without --schemas, schema validation rejects all records after the cutover']);
  }
  return remarks;
}
