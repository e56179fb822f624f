import { type Checker, InvariantViolated } from './checker.ts';
import type { GroupMember } from './group-events.ts';

/** The maximum delivery delay of a join request. */
const longestWayMs = 10_000;

interface AbsentMember {
  readonly member: GroupMember;
  readonly partitions: readonly number[];
  readonly untilMs: number;
}

/**
 * A static member that leaves for a restart keeps its partitions until its session expires, even if the coordinator had
 * just asked it to revoke other partitions.
 */
export class RestartsKeepTheirPlace implements Checker {
  readonly #absent = new Map<string, AbsentMember>();
  /** When each member last asked to join, by group and instance. */
  readonly #joins = new Map<string, Map<string, number>>();

  joins(member: GroupMember, atMs: number): void {
    const name = nameOf(member);
    const joins = this.#joins.get(name) ?? new Map<string, number>();
    this.#joins.set(name, joins.set(member.memberId, atMs));
    this.#absent.delete(name);
  }

  restarts(member: GroupMember, partitions: readonly number[], atMs: number, untilMs: number): void {
    const name = nameOf(member);
    const others = [...(this.#joins.get(name) ?? [])].filter(([memberId]) => memberId !== member.memberId);
    // Another process with the same instance ID may replace the member before the checker sees its response.
    if (others.some(([, joinedMs]) => joinedMs + longestWayMs > atMs)) return;
    this.#absent.set(name, { member, partitions, untilMs });
  }

  owned(member: GroupMember, partitions: readonly number[], atMs: number): void {
    for (const { member: other, partitions: kept, untilMs } of this.#absent.values()) {
      // A member may receive an earlier assignment late.
      if (other.groupId !== member.groupId || member.generation <= other.generation || atMs > untilMs) continue;
      const taken = kept.filter((partition) => partitions.includes(partition));
      if (taken.length === 0) continue;
      const detail = `${member.memberId} of ${member.groupId} has partitions ${taken} of ${other.memberId}, which restarts`;
      throw new InvariantViolated('restarts keep their place', detail);
    }
  }
}

function nameOf({ groupId, instanceId }: GroupMember): string {
  return `${groupId}/${instanceId}`;
}
