import { configSource } from '#client/describe-configs.ts';
import { defaultReplicaCount } from '#engine/base/replication-factor.ts';

interface BrokerConfigEntry {
  readonly name: string;
  readonly value: string | null;
  readonly configSource: number;
}

/** The replicas of a new topic. Brokers describe Apache Kafka's default of 1, which applies only if somebody has set it. */
export function defaultReplicasOf(configs: readonly BrokerConfigEntry[], brokerCount: number): number {
  const entry = configs.find(({ name }) => name === 'default.replication.factor');
  const isSet = entry !== undefined && entry.configSource !== configSource.default;
  return isSet ? Number(entry.value) : defaultReplicaCount(brokerCount);
}
