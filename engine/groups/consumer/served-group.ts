import type { OffsetFetchRequestGroup } from '../../protocol/generated/offset-fetch-request.js';
import type { GroupCaller } from '../../protocol/group-calls.ts';
import { BatchedGroup, type OffsetCommitCall } from '../batched-group.ts';
import type { AssignmentJob, GroupContext } from '../types.ts';
import { ConsumerGroup, type ConsumerUsage } from './consumer-group.ts';
import { consumerCommitError, consumerFetchError } from './offset-checks.ts';
import type { ConsumerGroupRecord } from './records.ts';
import { writeTombstones } from './removal.ts';
import { awaitRevocation, renewSession } from './steps.ts';

/** The timeouts that remove a member. */
export type TimerName =
  /** The member sent no heartbeat. */
  | 'session'
  /** The member did not revoke its partitions. */
  | 'revocation'
  /** A member of the classic protocol did not join again. */
  | 'join'
  /** A classic protocol member did not send SyncGroup. */
  | 'sync';

/** A consumer group with its transient state. */
export class ServedGroup extends BatchedGroup {
  readonly type = 'consumer';
  readonly group: ConsumerGroup;
  override readonly givesWayToClassic = true;
  /** The most recent caller. Regex subscriptions match only topics that it is authorized to describe. */
  caller: GroupCaller | null = null;
  /** Whether the group's regex subscriptions are being resolved. */
  isResolving = false;
  override assigning: AssignmentJob | null = null;

  constructor(id: string, usage: ConsumerUsage) {
    super();
    this.group = new ConsumerGroup(id, usage);
  }

  apply(record: ConsumerGroupRecord): void {
    this.group.apply(record);
  }

  beginSessions(context: GroupContext): void {
    for (const member of this.group.members.values()) {
      renewSession(context, this, member.id);
      awaitRevocation(context, this, member);
    }
  }

  writeDeletion(): void {
    writeTombstones(this);
  }

  commitError(call: OffsetCommitCall): number {
    return consumerCommitError(this, call);
  }

  fetchError(request: OffsetFetchRequestGroup): number {
    return consumerFetchError(this, request);
  }
}
