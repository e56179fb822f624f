import type { TopicSummary } from './assign/types.ts';

export interface GroupTopic extends TopicSummary {
  /** The racks of those replicas that have one, possibly with duplicates. */
  replicaRacks(partition: number): readonly string[];
}

/** The cluster's topics, as groups need them. */
export interface GroupTopics {
  /** The offset of the metadata. It changes whenever a topic may have changed. */
  readonly version: number;
  /** The version in which the newest topic was created. */
  readonly newestTopicVersion: number;
  /** Returns the same object as long as the topic does not change; null if there is no such topic. */
  find(name: string): GroupTopic | null;
  /** Null if the topic was deleted. */
  nameOf(topicId: string): string | null;
}
