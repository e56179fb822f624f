import { errorCode } from '../../protocol/errors.ts';
import { BatchedGroup } from '../batched-group.ts';
import type { GroupUsage } from '../classic-group.ts';
import type { GroupContext } from '../types.ts';
import { deleteShareGroup, forgetTopics } from './deletion.ts';
import { renewSession } from './membership.ts';
import type { ShareRecord } from './records.ts';
import { ShareGroup, type ShareHead } from './share-group.ts';

/** A share group with its transient state. */
export class ServedShareGroup extends BatchedGroup {
  readonly type = 'share';
  readonly group: ShareGroup;
  override readonly hasOffsets = false;
  /**
   * The head at which every subscribed partition was initialized and assigned. While it and `topicsVersion` are
   * current, heartbeats have nothing to do.
   */
  settled: ShareHead | null = null;
  /** The number of state initialization requests in flight. */
  initializations = 0;
  /** The monotonic time after which partitions that are still initializing are retried. */
  retriesFromMs = 0;

  constructor(id: string, usage: GroupUsage) {
    super();
    this.group = new ShareGroup(id, usage);
  }

  /** Writes a record of this group. `of`: the member's id. */
  record<Part extends ShareRecord['part']>(
    part: Part,
    value: Extract<ShareRecord, { part: Part }>['value'],
    of = '',
  ): void {
    this.write({ kind: 'share', part, groupId: this.group.id, of, value });
  }

  apply(record: ShareRecord): void {
    this.group.apply(record);
  }

  beginSessions(context: GroupContext): void {
    for (const id of this.group.members.keys()) renewSession(context, this, id);
    forgetTopics(context, this, { has: (topicId) => context.topics.nameOf(topicId) === null });
  }

  override topicsDeleted(context: GroupContext, ids: ReadonlySet<string>): void {
    forgetTopics(context, this, ids);
  }

  override delete(context: GroupContext, done: (code: number) => void): void {
    deleteShareGroup(context, this, done);
  }

  /** Only a group without members is deleted. */
  writeDeletion(): void {
    for (const part of ['targetEpoch', 'partitions', 'groupEpoch'] as const) this.record(part, null);
  }

  commitError(): number {
    return errorCode.GROUP_ID_NOT_FOUND;
  }

  /** An offset fetch succeeds, but returns no offsets. */
  fetchError(): number {
    return 0;
  }
}
