/** The configs of replication throttles (KIP-73): the rates of a broker, and the throttled replicas of a topic. */
export const throttledRates = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const;
export const throttledLists = {
  from: 'leader.replication.throttled.replicas',
  to: 'follower.replication.throttled.replicas',
} as const;
