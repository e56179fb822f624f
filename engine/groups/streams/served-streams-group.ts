import { errorCode } from '../../protocol/errors.ts';
import type { OffsetFetchRequestGroup } from '../../protocol/generated/offset-fetch-request.js';
import { BatchedGroup, type OffsetCommitCall } from '../batched-group.ts';
import type { GroupUsage } from '../classic-group.ts';
import { minMemberEpochVersion, minTxnMemberEpochVersion } from '../consumer/offset-checks.ts';
import type { GroupContext } from '../types.ts';
import type { StreamsPart, StreamsRecord, ValueOf } from './records.ts';
import { awaitRevocation, renewSession } from './sessions.ts';
import { settingsOf } from './settings.ts';
import { StreamsGroup } from './streams-group.ts';
import type { TasksJob } from './targets.ts';
import { taskOf } from './tasks.ts';
import type { TopicView } from './topic-view.ts';
import type { Stage } from './warm-up.ts';

/** A streams group with its transient state. */
export class ServedStreamsGroup extends BatchedGroup {
  readonly type = 'streams';
  readonly group: StreamsGroup;
  override readonly givesWayToClassic = true;
  override assigning: TasksJob | null = null;
  view: TopicView | null = null;
  stage: Stage | null = null;
  /** The member that asked all others to stop. The request holds until the group is empty. */
  shutdownBy: string | null = null;
  /** Changes whenever members must learn again which endpoint has which partitions. */
  endpointEpoch = 0;
  /**
   * The monotonic time at which a member may next be asked for the topology description, and the number of requests so
   * far.
   */
  descriptionDueMs = Number.NEGATIVE_INFINITY;
  descriptionRequests = 0;

  constructor(id: string, usage: GroupUsage) {
    super();
    this.group = new StreamsGroup(id, usage);
  }

  apply(record: StreamsRecord): void {
    this.group.apply(record);
  }

  record<Part extends StreamsPart>(part: Part, value: ValueOf<Part>, of = ''): void {
    this.write({ kind: 'streams', part, groupId: this.group.id, of, value });
  }

  recordRemoval(memberId: string): void {
    for (const part of ['current', 'target', 'member'] as const) this.record(part, null, memberId);
  }

  beginSessions(context: GroupContext): void {
    const settings = settingsOf(context, this.group.id);
    for (const member of this.group.members.values()) {
      renewSession(context, this, member.id, settings);
      awaitRevocation(context, this, member);
    }
    // Members remember the endpoint epochs of the previous coordinator, so this one must not reuse them.
    this.endpointEpoch = Math.floor(context.now.wallMs) % 2 ** 30;
  }

  writeDeletion(): void {
    for (const part of ['targetEpoch', 'groupEpoch', 'topology'] as const) this.record(part, null);
  }

  commitError({ request, version, producer }: OffsetCommitCall): number {
    const { generationIdOrMemberEpoch: epoch, memberId, groupInstanceId, topics } = request;
    const { members, readers } = this.group;
    const namesNoMember = producer !== undefined && memberId === '' && groupInstanceId === null;
    if (epoch < 0 && (members.size === 0 || namesNoMember)) return 0;
    const member = members.get(memberId);
    if (member === undefined) return errorCode.UNKNOWN_MEMBER_ID;
    if (producer === undefined && version < minMemberEpochVersion) return errorCode.UNSUPPORTED_VERSION;
    // A member that has not heard of its new epoch yet may still commit for the tasks that it had in the old one.
    const had = (topic: string, partition: number): boolean =>
      readers.has(topic) && (member.since.get(taskOf(readers.get(topic)!, partition)) ?? epoch + 1) <= epoch;
    const hadAll = (): boolean =>
      topics.every(({ name, partitions }) => partitions.every(({ partitionIndex }) => had(name, partitionIndex)));
    if (epoch === member.epoch || (epoch < member.epoch && hadAll())) return 0;
    const isKnown = producer === undefined || version >= minTxnMemberEpochVersion;
    return isKnown ? errorCode.STALE_MEMBER_EPOCH : errorCode.ILLEGAL_GENERATION;
  }

  fetchError({ memberId, memberEpoch }: OffsetFetchRequestGroup): number {
    if (memberId === null && memberEpoch < 0) return 0;
    const epoch = this.group.members.get(memberId ?? '')?.epoch;
    if (epoch === undefined) return errorCode.UNKNOWN_MEMBER_ID;
    return epoch === memberEpoch ? 0 : errorCode.STALE_MEMBER_EPOCH;
  }
}
