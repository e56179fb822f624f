import { Deadline } from '../base/deadlines.ts';
import type { OffsetFetchRequestGroup } from '../protocol/generated/offset-fetch-request.js';
import type { GroupCall } from '../protocol/group-calls.ts';
import type { ClassicGroup } from './classic-group.ts';
import { deleteBatchedGroup } from './deletion.ts';
import type { GroupRecord } from './group-records.ts';
import type { RecordedGroup } from './recorded-group.ts';
import type { GroupContext } from './types.ts';

/** The group types as ListGroups reports them. Each is also the group's protocol type. */
export type BatchedType = 'consumer' | 'share' | 'streams';

export type OffsetCommitCall = Extract<GroupCall, { api: 'offsetCommit' }>;

/** An operation, triggered by a request or a timer, that produces records for a group. */
export interface GroupDecision {
  /**
   * Writes records with `BatchedGroup.write`, and returns the callback for their commit. Returning null rejects the
   * decision and rolls back its records. It may run again if its batch could not be written.
   */
  run(): (() => void) | null;
  /** Called with the client's error code if the records could not be written. */
  refuse(errorCode: number): void;
}

/** A non-classic group with its transient state. Its decisions are written in batches (`decisions.ts`). */
export abstract class BatchedGroup {
  abstract readonly type: BatchedType;
  abstract readonly group: RecordedGroup;
  /** Whether the group can have offsets in `__consumer_offsets`, and is deleted when they have expired. */
  readonly hasOffsets: boolean = true;
  /** Whether a classic client may take over the group ID while the group is empty. */
  readonly givesWayToClassic: boolean = false;
  /** The classic group that this one replaces, until that is committed. */
  replaces: ClassicGroup | null = null;
  /** Whether one of its records was committed. Otherwise the group does not exist yet. */
  isRecorded = false;
  /**
   * Set while the group's last records are written, because it is deleted or becomes a classic group. Runs when they
   * are committed, even if the caller no longer waits.
   */
  ended: (() => void) | null = null;
  /** The topics version at which the metadata hash was last computed. */
  topicsVersion = -1;
  /** Records are being written, so further decisions wait. */
  isWriting = false;
  /** Set while another thread computes a new target assignment. */
  assigning: object | null = null;
  /** The write has timed out, and its callers are no longer waiting. */
  isLate = false;
  readonly waiting: GroupDecision[] = [];
  /** How many of the next decisions are written one by one, because together their records were too large. */
  alone = 0;
  /** The records of the next batch. */
  readonly records: GroupRecord[] = [];
  private readonly timers = new Map<string, Map<string, Deadline>>();

  /** Applies a record of this group type to the persistent state. */
  abstract apply(record: GroupRecord): void;
  /** Starts all members' sessions once the partition has loaded. */
  abstract beginSessions(context: GroupContext): void;
  /** Writes the tombstones of the group. */
  abstract writeDeletion(): void;
  /** Validates an offset commit, and returns 0 or an error code. */
  abstract commitError(call: OffsetCommitCall): number;
  /** Validates an offset fetch, and returns 0 or an error code. */
  abstract fetchError(request: OffsetFetchRequestGroup): number;

  /** Whether the group is deleted once it has neither members nor offsets. */
  get mayExpire(): boolean {
    return this.hasOffsets;
  }

  /** Deletes the group if it has no members. `done` gets an error code, or 0. */
  delete(context: GroupContext, done: (code: number) => void): void {
    deleteBatchedGroup(context, this, done);
  }

  /** Topics with these ids were deleted. The machine deletes the group's offsets in them. */
  topicsDeleted(_context: GroupContext, _ids: ReadonlySet<string>): void {}

  write(record: GroupRecord): void {
    if (record.kind !== 'group' && record.kind !== 'offset') this.apply(record);
    this.records.push(record);
  }

  /** Returns the named timer, creating it if necessary. */
  timer(memberId: string, name: string, fire: () => void): Deadline {
    let timers = this.timers.get(memberId);
    if (timers === undefined) this.timers.set(memberId, (timers = new Map()));
    let timer = timers.get(name);
    if (timer === undefined) timers.set(name, (timer = new Deadline(fire)));
    return timer;
  }

  findTimer(memberId: string, name: string): Deadline | undefined {
    return this.timers.get(memberId)?.get(name);
  }

  /** Removes and returns a timer, which the caller must cancel. */
  takeTimer(memberId: string, name: string): Deadline | undefined {
    const timer = this.findTimer(memberId, name);
    this.timers.get(memberId)?.delete(name);
    return timer;
  }

  /** Removes and returns the timers of a member, which the caller must cancel. */
  takeTimers(memberId: string): Deadline[] {
    const timers = [...(this.timers.get(memberId)?.values() ?? [])];
    this.timers.delete(memberId);
    return timers;
  }

  get timedMembers(): string[] {
    return [...this.timers.keys()];
  }
}
