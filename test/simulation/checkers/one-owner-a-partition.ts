import { type Checker, InvariantViolated } from './checker.ts';
import type { CommitOutcome, GroupCommit, GroupMember } from './group-events.ts';

/**
 * In the consumer protocol, a member is only assigned a partition after its previous owner has revoked it or left the
 * group. The previous owner can then no longer commit offsets for it.
 */
export class OneOwnerAPartition implements Checker {
  readonly #owners = new Map<string, GroupMember>();
  readonly #late = new Map<GroupCommit, string>();

  owned(member: GroupMember, partitions: readonly number[]): void {
    for (const [name, { memberId }] of this.#owners) {
      const isOwn = memberId === member.memberId && name.startsWith(`${member.groupId}/`);
      if (isOwn) this.#owners.delete(name);
    }
    for (const partition of partitions) {
      const name = `${member.groupId}/${partition}`;
      const other = this.#owners.get(name);
      // A delayed response or a stale coordinator may assign a partition that already has a newer owner.
      if (other === undefined || other.generation <= member.generation) this.#owners.set(name, member);
    }
  }

  commitSent(commit: GroupCommit): void {
    const { groupId, memberId } = commit.member;
    for (const partition of commit.offsets.keys()) {
      const owner = this.#owners.get(`${groupId}/${partition}`);
      if (owner === undefined || owner.memberId === memberId) continue;
      this.#late.set(commit, `${owner.memberId} had partition ${partition} in epoch ${owner.generation}`);
    }
  }

  onCommitResponse(commit: GroupCommit, outcome: CommitOutcome): void {
    const reason = this.#late.get(commit);
    if (outcome !== 'acknowledged' || reason === undefined) return;
    const { groupId, memberId, generation } = commit.member;
    const detail = `${memberId} of epoch ${generation} of ${groupId} commits, and ${reason}`;
    throw new InvariantViolated('one owner a partition', detail);
  }
}
