import { type Checker, InvariantViolated } from './checker.ts';
import { type Assignment, type GroupMember, type Synced, stableIdOf } from './group-events.ts';

const invariant = 'one assignment a generation';

/** All members of a generation get their assignment from the same leader, and none returns to an earlier generation. */
export class OneAssignmentAGeneration implements Checker {
  readonly #assigned = new Map<string, { readonly by: GroupMember; readonly assignment: Assignment }>();
  readonly #ofGeneration = new Map<string, number>();
  readonly #lastOfMember = new Map<string, number>();

  assigned(by: GroupMember, assignment: Assignment): void {
    this.#assigned.set(`${by.groupId}/${assignment.serial}`, { by, assignment });
  }

  synced({ member, leaderId, serial, partitions }: Synced): void {
    const { groupId, memberId, generation } = member;
    const who = `${memberId} in generation ${generation} of ${groupId}`;
    const found = this.#assigned.get(`${groupId}/${serial}`);
    if (found === undefined || found.by.generation !== generation) {
      throw new InvariantViolated(invariant, `${who} has assignment ${serial}, which nobody made for it`);
    }
    const name = `${groupId}@${generation}`;
    const first = this.#ofGeneration.get(name) ?? serial;
    this.#ofGeneration.set(name, first);
    if (first !== serial) {
      throw new InvariantViolated(invariant, `${who} has assignment ${serial}, others have ${first}`);
    }
    const given = found.assignment.partitions.get(stableIdOf(member));
    if (String(given) !== String(partitions)) {
      throw new InvariantViolated(invariant, `${who} has partitions ${partitions}, and was assigned ${given}`);
    }
    if (instanceOf(leaderId) !== instanceOf(found.assignment.leaderId)) {
      const detail = `${who} follows ${leaderId}, and ${found.assignment.leaderId} assigned`;
      throw new InvariantViolated('one leader a generation', detail);
    }
    const before = this.#lastOfMember.get(memberId) ?? -1;
    if (generation < before) throw new InvariantViolated('generations rise', `${who} was in ${before}`);
    this.#lastOfMember.set(memberId, generation);
  }
}

/** A restarted static member remains the leader. Only the UUID at the end of its member ID changes. */
function instanceOf(memberId: string): string {
  return memberId.slice(0, -uuidLength);
}

const uuidLength = 36;
