/**
 * The topics in which features keep their state (docs/reference/internal-topics.md). A feature writes its topic as an
 * ordinary client, and an operator, another registry or an older release may have created it. Brokers therefore know
 * these topics by their names, and not by a config.
 */

/** The schema registry's topic, unless a standalone gateway is given another one. */
export const schemasTopic = '_schemas';

/** The topic that records which dead letters were replayed. */
export const replaysTopic = '_millrace_replays';

/** Whether a feature keeps its state in the topic, so that records in other topics depend on it. */
export function isFeatureTopic(name: string): boolean {
  return name === schemasTopic || name === replaysTopic;
}
