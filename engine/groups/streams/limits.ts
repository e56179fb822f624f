export const streamsLimits = {
  /** Tasks of one group. The records that give all of them to one member fit a batch of the usual size. */
  tasks: 50_000,
  /** The partitions of repartition topics are found in up to one round for each subtopology. */
  subtopologies: 1000,
  /** The id is part of the name of every task. Kafka Streams uses numbers. */
  subtopologyIdLength: 100,
  /** How often a topology may name a topic. */
  topicMentions: 20_000,
  /** A description shares a record with its topology. */
  descriptionBytes: 512 * 1024,
  /** The pause before members are asked for a description again. It doubles, up to the longest. */
  descriptionPauseMs: 30_000,
  longestDescriptionPauseMs: 3_600_000,
  /** A task moves without a warm replica if the lag of that replica has not shrunk for this long. */
  warmUpTimeoutMs: 600_000,
  /** Approximate memory of a member, a target or a topic of a topology, and of one task in them. */
  objectBytes: 400,
  taskBytes: 100,
} as const;
