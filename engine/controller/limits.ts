/** The controller's limits. Those on the size of one admin request are Kafka's own. */
export const controllerLimits = {
  /** Records that one request may cause; partitions that one CreateTopics may name. */
  recordsPerRequest: 10_000,
  /** Records in one batch of a decision that need not be atomic. */
  recordsPerBatch: 2000,
  /**
   * The maximum number of partition changes in one part of a decision about a broker. The next part follows their
   * commit.
   */
  changesPerPart: 10_000,
  /** Requests that wait for the commit of their records, or for their codec. Beyond this limit new ones are refused. */
  waitingRequests: 4096,
  /** The longest config value that APPEND may create, in bytes. */
  configValueLength: 32_767,
  /** Log directories that one heartbeat may report as not healthy. */
  impairedLogDirs: 1000,
  /** How often all partitions are checked again while a log directory is full or hung. */
  demotionIntervalMs: 10_000,
  /** How long a node counts as asked to stop after its last request. */
  stopRequestMs: 5000,
  /** How long a command has to stop a node after it was allowed to. */
  stopPermissionMs: 60_000,
  /** When a node asks to stop, another counts as down unless it has fetched within this time, which is three fetches. */
  liveVoterMs: 1500,
  /** How long after an election the creation of a topic waits for voters to register as brokers. */
  voterWaitMs: 25_000,
  /** How often such a request is checked again. */
  voterCheckMs: 50,
  /** How long a node with both roles may take from registering as a controller to registering as a broker. */
  brokerStartMs: 60_000,
  /** Producer ids handed to a broker at a time. */
  producerIdBlock: 1000,
} as const;
