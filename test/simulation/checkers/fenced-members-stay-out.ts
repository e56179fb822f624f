import { type Checker, InvariantViolated } from './checker.ts';
import type { CommitOutcome, GroupCommit, Synced } from './group-events.ts';

/** A member that was fenced by a newer generation, or by another process with its instance ID, can no longer commit. */
export class FencedMembersStayOut implements Checker {
  readonly #newest = new Map<string, number>();
  /** The members that have received an assignment, by instance ID. */
  readonly #instances = new Map<string, Map<string, Synced>>();
  readonly #late = new Map<GroupCommit, string>();

  synced(synced: Synced): void {
    const { groupId, instanceId, memberId, generation } = synced.member;
    this.#newest.set(groupId, Math.max(generation, this.#newest.get(groupId) ?? -1));
    if (instanceId === null) return;
    const name = `${groupId}/${instanceId}`;
    const known = this.#instances.get(name) ?? new Map<string, Synced>();
    this.#instances.set(name, known);
    if (!known.has(memberId)) known.set(memberId, synced);
  }

  commitSent(commit: GroupCommit): void {
    const { groupId, instanceId, memberId, generation } = commit.member;
    const newest = this.#newest.get(groupId) ?? -1;
    if (generation < newest) this.#late.set(commit, `generation ${newest} was stable`);
    const members = this.#instances.get(`${groupId}/${instanceId}`);
    const own = members?.get(memberId);
    if (members === undefined || own === undefined) return;
    for (const other of members.values()) {
      if (other.joinSentMs > own.joinedMs) this.#late.set(commit, `${other.member.memberId} had taken its place`);
    }
  }

  onCommitResponse(commit: GroupCommit, outcome: CommitOutcome): void {
    const reason = this.#late.get(commit);
    if (outcome !== 'acknowledged' || reason === undefined) return;
    const { groupId, memberId, generation } = commit.member;
    const detail = `${memberId} of generation ${generation} of ${groupId} commits, and ${reason}`;
    throw new InvariantViolated('fenced members stay out', detail);
  }
}
