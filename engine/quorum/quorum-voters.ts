import { type NodeId, zeroUuid } from '../base/brands.ts';
import type { Voter } from '../raft/types.ts';

/** An entry of controller.quorum.voters. */
export interface NamedVoter {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/**
 * The voters of controller.quorum.voters, whose directory IDs are unknown. For a duplicate ID, the last entry wins.
 *
 * @param listenerName the first of controller.listener.names, on which the voters are reached.
 */
export function staticVoters(named: readonly NamedVoter[], listenerName: string): Voter[] {
  const voters = new Map<number, Voter>();
  for (const { nodeId, host, port } of named) {
    const endpoints = [{ name: listenerName, host, port }];
    const id = nodeId as NodeId;
    voters.set(id, { id, directoryId: zeroUuid, endpoints, minKraftVersion: 0, maxKraftVersion: 0 });
  }
  return [...voters.values()];
}
