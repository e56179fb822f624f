export const streamsLimits = {
  /** Tasks per group. Even if one member gets them all, the records fit in a batch of the usual size. */
  tasks: 50_000,
  /** Computing the partition counts of repartition topics takes up to one round per subtopology. */
  subtopologies: 1000,
  /** The id is part of the name of every task. Kafka Streams uses numbers. */
  subtopologyIdLength: 100,
  /** The maximum number of topic references in a topology. */
  topicMentions: 20_000,
  /** A description shares a record with its topology. */
  descriptionBytes: 512 * 1024,
  /** The initial and maximum exponential backoff between requests for a description. */
  descriptionPauseMs: 30_000,
  longestDescriptionPauseMs: 3_600_000,
  /** A task moves without a warm replica if the lag of that replica has not shrunk for this long. */
  warmUpTimeoutMs: 600_000,
  /** Approximate memory of a member, a target or a topic of a topology, and of one task in them. */
  objectBytes: 400,
  taskBytes: 100,
} as const;
