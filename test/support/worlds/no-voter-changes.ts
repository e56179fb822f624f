import type { VoterChangeServices } from '#engine/quorum/network/voter-changes.ts';

/** A stub for tests that never change voters. It redirects such requests to the leader. */
export function noVoterChanges(clusterId: string): VoterChangeServices {
  const receive = (): never => {
    throw new Error('the voters of this replica are fixed');
  };
  const raft = { role: 'follower', voters: [], kraftVersion: 1, receive };
  return { clusterId, listenerName: 'CONTROLLER', raft, kraftVersionsAt: () => Promise.resolve(null) };
}
