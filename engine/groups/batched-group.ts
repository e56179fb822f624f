import { Deadline } from '../base/deadlines.ts';
import type { OffsetFetchRequestGroup } from '../protocol/generated/offset-fetch-request.js';
import type { GroupCall } from '../protocol/group-calls.ts';
import type { ClassicGroup } from './classic-group.ts';
import { deleteBatchedGroup } from './deletion.ts';
import type { GroupRecord } from './group-records.ts';
import type { RecordedGroup } from './recorded-group.ts';
import type { GroupContext } from './types.ts';

/** As ListGroups names them; each is also the group's protocol type. */
export type BatchedType = 'consumer' | 'share' | 'streams';

export type OffsetCommitCall = Extract<GroupCall, { api: 'offsetCommit' }>;

/** A call, or the end of a timer, that decides on records of a group. */
export interface GroupDecision {
  /**
   * Writes records (`BatchedGroup.write`), and returns what to do when they are committed. Null: it refused, and its
   * records are undone. It may run again if its records could not be written together with others.
   */
  run(): (() => void) | null;
  /** The records could not be written: an error code for clients. */
  refuse(errorCode: number): void;
}

/**
 * A group that is not a classic one, with all state that is not recorded. Its decisions are written in batches
 * (`decisions.ts`).
 */
export abstract class BatchedGroup {
  abstract readonly type: BatchedType;
  abstract readonly group: RecordedGroup;
  /** Whether the group can have offsets in `__consumer_offsets`, and ends when they have expired. */
  readonly hasOffsets: boolean = true;
  /** Whether a client of the classic protocol may take the name when the group has no members. */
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
  /** The version of the topics in the metadata hash. */
  topicsVersion = -1;
  /** Records are being written, so further decisions wait. */
  isWriting = false;
  /** New targets are being computed by another thread. */
  assigning: object | null = null;
  /** The write takes too long, and no caller waits for it any more. */
  isLate = false;
  readonly waiting: GroupDecision[] = [];
  /** How many of the next decisions are written one by one, because together their records were too large. */
  alone = 0;
  /** The records of the next batch. */
  readonly records: GroupRecord[] = [];
  private readonly timers = new Map<string, Map<string, Deadline>>();

  /** Changes the recorded state. The record is one of this kind of group. */
  abstract apply(record: GroupRecord): void;
  /** The partition was read to its end. The sessions of all members begin now. */
  abstract beginSessions(context: GroupContext): void;
  /** Writes the tombstones of the group. */
  abstract writeDeletion(): void;
  /** The error code for a commit of offsets that is refused; 0 if it is accepted. */
  abstract commitError(call: OffsetCommitCall): number;
  /** The error code for a client that gets no offsets; 0 if it gets them. */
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

  /** The timer with this name. It is made if it does not exist. */
  timer(memberId: string, name: string, fire: () => void): Deadline {
    let timers = this.timers.get(memberId);
    if (timers === undefined) this.timers.set(memberId, (timers = new Map()));
    let timer = timers.get(name);
    if (timer === undefined) timers.set(name, (timer = new Deadline(fire)));
    return timer;
  }

  knownTimer(memberId: string, name: string): Deadline | undefined {
    return this.timers.get(memberId)?.get(name);
  }

  /** Removes and returns a timer, which the caller must cancel. */
  takeTimer(memberId: string, name: string): Deadline | undefined {
    const timer = this.knownTimer(memberId, name);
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
