/** Finds the settings of internal topics that were changed after the topic had been created from them. */
import { configSource } from '#client/describe-configs.ts';
import { remoteMetadataTopic } from '#engine/metadata/image/states.ts';
import { alterCommand, type BrokerSettings, type UnappliedSetting } from './unapplied.ts';

/** The prefix of each topic's keys in the properties file. */
export const prefixOfTopic: ReadonlyMap<string, string> = new Map([
  ['__consumer_offsets', 'offsets.topic'],
  ['__transaction_state', 'transaction.state.log'],
  ['__share_group_state', 'share.coordinator.state.topic'],
  [remoteMetadataTopic, 'remote.log.metadata.topic'],
]);

export interface CreatedTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** That of the partition with the fewest replicas, because a reassignment adds replicas before it removes any. */
  readonly replicationFactor: number;
  readonly configs: ReadonlyMap<string, string | null>;
}

const copiedConfigs = [
  ['min.isr', 'min.insync.replicas'],
  ['segment.bytes', 'segment.bytes'],
] as const;

export function fixedAtCreation(broker: BrokerSettings, topic: CreatedTopic, server: string): UnappliedSetting[] {
  const { node, settings } = broker;
  const found: UnappliedSetting[] = [];
  const compare = (suffix: string, actual: number, has: string, remedy: (wanted: number) => readonly string[]) => {
    const setting = settings.find(({ name }) => name === `${prefixOfTopic.get(topic.name)}.${suffix}`);
    if (setting?.value == null) return;
    const wanted = Number(setting.value);
    const isDefault = setting.configSource === configSource.default;
    // A cluster that grows drops the line that lowered a min ISR. Other defaults say nothing of what the operator wants.
    const isRaised = suffix === 'min.isr' && wanted > actual && wanted < topic.replicationFactor;
    // More replicas than the file asks for are the result of a deliberate reassignment, which another warning advises.
    const isMet = suffix === 'replication.factor' ? wanted <= actual : wanted === actual;
    if (isMet || (isDefault && !isRaised)) return;
    const [advice, ...commands] = remedy(wanted);
    const source = isDefault ? 'the default ' : '';
    const what = `${source}${setting.name}=${wanted} does not apply, because ${topic.name} already exists with ${has}`;
    found.push({ node, what, advice, commands, ...(isDefault && { isUnsafe: true }) });
  };
  compare('num.partitions', topic.partitionCount, `a partition count of ${topic.partitionCount}`, () => [
    `Set it back to ${topic.partitionCount}. Do not add partitions, because the stored keys would no longer be found.`,
  ]);
  compare(
    'replication.factor',
    topic.replicationFactor,
    `a replication factor of ${topic.replicationFactor}`,
    (wanted) => [
      `Correct the file, or write a plan.json that gives each partition ${wanted} replicas, and run:`,
      `kafka-reassign-partitions.sh --bootstrap-server ${server} --execute --reassignment-json-file plan.json`,
    ],
  );
  for (const [suffix, key] of copiedConfigs) {
    const actual = topic.configs.get(key);
    if (actual == null) continue;
    compare(suffix, Number(actual), `${key}=${actual}`, (wanted) => [
      'If the topic is right, put its value into the file. Otherwise run:',
      alterCommand(server, { topic: topic.name }, `--add-config ${key}=${wanted}`),
    ]);
  }
  return found;
}
