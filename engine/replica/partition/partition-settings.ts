import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { TopicSettings } from '../common/host.ts';

/** A topic's settings as one of its partitions uses them. */
export interface PartitionSettings extends Omit<TopicSettings, 'allowsUncleanElection'> {
  readonly validation: ValidationConfig;
  /** The restore that fills the log; empty if none is in progress. */
  readonly restoreSource: string;
  /** Only a restore or a mirror may append. */
  readonly isReadOnly: boolean;
}

export function partitionSettings(topic: TopicSettings, topicPartition: string): PartitionSettings {
  const { log, minInsyncReplicas, mirror, restoreSource = '', leaderThrottled, followerThrottled } = topic;
  const validation = { ...topic.validation, topicPartition };
  const isReadOnly = restoreSource !== '' || mirror !== undefined;
  return { log, minInsyncReplicas, mirror, restoreSource, leaderThrottled, followerThrottled, validation, isReadOnly };
}
