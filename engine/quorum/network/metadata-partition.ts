import { metadataTopicName } from '../partition-raft-log.ts';

/** The only entry of a message about `__cluster_metadata-0`; undefined if the message is about anything else. */
export function onlyPartition<P>(
  topics: readonly { readonly partitions: readonly P[] }[],
  isMetadata: (topic: number) => boolean,
  indexOf: (partition: P) => number,
): P | undefined {
  const [topic] = topics;
  const [partition] = topic?.partitions ?? [];
  if (topics.length !== 1 || topic?.partitions.length !== 1 || partition === undefined) return undefined;
  return isMetadata(0) && indexOf(partition) === 0 ? partition : undefined;
}

/** `onlyPartition` for messages with `topicName` and `partitionIndex` fields. */
export function onlyNamedPartition<P extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicName: string; readonly partitions: readonly P[] }[],
): P | undefined {
  return onlyPartition(
    topics,
    (at) => topics[at]!.topicName === metadataTopicName,
    ({ partitionIndex }) => partitionIndex,
  );
}
