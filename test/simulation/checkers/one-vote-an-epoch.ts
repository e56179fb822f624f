import type { RaftRequest, RaftResponse } from '#engine/raft/types.ts';
import { type Checker, InvariantViolated, nameOf, type ObservedNode } from './checker.ts';

/** A node casts at most one vote per epoch, even across restarts. */
export class OneVoteAnEpoch implements Checker {
  readonly #votes = new Map<string, number>();

  onResponse(node: ObservedNode, request: RaftRequest, response: RaftResponse): void {
    if (request.kind !== 'vote' || response.kind !== 'vote' || request.preVote || !response.granted) return;
    this.#vote(node, request.epoch, request.candidate.id);
  }

  sent(node: ObservedNode, message: RaftRequest | RaftResponse): void {
    // A candidate has voted for itself.
    if (message.kind === 'vote' && 'candidate' in message && !message.preVote) {
      this.#vote(node, message.epoch, node.nodeId);
    }
  }

  #vote(node: ObservedNode, epoch: number, candidate: number): void {
    const name = `${node.nodeId}@${epoch}`;
    const before = this.#votes.get(name);
    if (before !== undefined && before !== candidate) {
      const detail = `${nameOf(node)} votes for ${candidate} in epoch ${epoch}, in which it voted for ${before}`;
      throw new InvariantViolated('one vote an epoch', detail);
    }
    this.#votes.set(name, candidate);
  }
}
