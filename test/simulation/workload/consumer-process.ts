import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import type { GroupMember } from '../checkers/group-events.ts';
import { commitOffsets } from './group-commits.ts';
import { MemberProcess, type ProcessOptions } from './member-process.ts';
import { dataTopic } from './records.ts';

const heartbeatVersion = 1;
const joining = 0;
/** The member epochs for leaving. A static member that leaves temporarily keeps its partitions. */
const leaving = { forGood: -1, forAWhile: -2 } as const;
/** How long a member may take to revoke partitions. Some members restart just as this timeout expires. */
const rebalanceTimeouts = [3_000, 300] as const;
/** The brokers' session timeout, as measured by the fastest clock. */
const shortestSessionMs = 1_500 / 2;

/** After these errors, the member has lost its partitions and must rejoin. */
const fencing: readonly (number | null)[] = [
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.FENCED_MEMBER_EPOCH,
  errorCode.GROUP_ID_NOT_FOUND,
];

/** A consumer protocol member (KIP-848), which revokes and takes on partitions as the coordinator assigns them. */
export class ConsumerProcess extends MemberProcess {
  readonly #rebalanceTimeoutMs: number;
  #epoch = joining;
  #owned: readonly number[] = [];
  /** The topic ID from the coordinator's assignment. */
  #topicId = '';
  /** Whether the next heartbeat must include all fields. */
  #sendsAllFields = true;
  /** The partitions revoked since the last heartbeat. */
  #revoked: readonly number[] = [];
  /** Whether the member also subscribes to a nonexistent topic. */
  #hasMoreTopics = false;
  /** When the last heartbeat that got a response was sent. */
  #heardMs = 0;

  constructor(options: ProcessOptions) {
    super(options);
    const { random, clientId } = options;
    this.memberId = `member-of-${clientId}`;
    this.#rebalanceTimeoutMs = rebalanceTimeouts[random.below(2)]!;
  }

  /** The member epoch, or -1 until there is one. */
  get generation(): number {
    return this.#epoch === joining || this.#sendsAllFields ? -1 : this.#epoch;
  }

  async run(): Promise<void> {
    const { cluster, random } = this.options;
    await this.client.find();
    while (!this.isOver) {
      if (this.isLeaving) {
        await this.#sendHeartbeat(random.oneIn(2) ? leaving.forGood : this.#leavingEpoch);
        this.end();
        return;
      }
      const code = await this.#sendHeartbeat(this.#epoch);
      if (code !== 0) await this.#handleError(code);
      else if (!this.#sendsAllFields && this.#owned.length > 0 && !random.oneIn(3))
        await this.#handleError(await this.#commit());
      if (this.#revoked.length > 0) await this.#stall();
      else if (!cluster.world.isCalm && random.oneIn(10)) await this.#change();
      await this.client.sleep(this.#sendsAllFields ? 20 : 50 + random.below(300));
    }
  }

  get #leavingEpoch(): number {
    return this.options.instanceId === null ? leaving.forGood : leaving.forAWhile;
  }

  get #member(): GroupMember {
    return this.memberIn(this.#epoch);
  }

  /** Bumps the group epoch, either by changing the subscription or by leaving and rejoining. */
  async #change(): Promise<void> {
    const { instanceId, random } = this.options;
    if (instanceId !== null || random.oneIn(2)) {
      this.#hasMoreTopics = !this.#hasMoreTopics;
      this.#sendsAllFields = true;
      return;
    }
    await this.#sendHeartbeat(leaving.forGood);
    await this.client.sleep(random.below(500));
    this.memberId += '+';
    this.#rejoin();
  }

  /** Delays acknowledging a revocation. Meanwhile, another member may leave or this one may restart. */
  async #stall(): Promise<void> {
    const { cluster, group, instanceId, random } = this.options;
    const { checkers, coverage, isCalm, scheduler } = cluster.world;
    if (isCalm) return;
    if (instanceId === null || random.oneIn(2)) {
      if (this.#rebalanceTimeoutMs < 1_000) return;
      group.processes.find((other) => other !== this && !other.isOver && !other.isLeaving)?.leave();
      await this.client.sleep(500 + random.below(1_000));
      return;
    }
    const member = this.#member;
    const owned = this.#owned;
    const heardMs = this.#heardMs;
    if ((await this.#sendHeartbeat(leaving.forAWhile)) !== 0) return;
    coverage.count('a member restarts while it gives partitions up');
    checkers.tell((checker) => checker.restarts?.(member, owned, scheduler.nowMs, heardMs + shortestSessionMs));
    await this.client.sleep(random.below(1_000));
    this.memberId += '+';
    this.#rejoin();
  }

  #rejoin(): void {
    this.#epoch = joining;
    this.#owned = [];
    this.#revoked = [];
    this.#sendsAllFields = true;
  }

  /** @returns the error code of the response, null for no response. */
  async #sendHeartbeat(memberEpoch: number): Promise<number | null> {
    const { cluster, group, instanceId } = this.options;
    const { checkers, scheduler } = cluster.world;
    const sentMs = scheduler.nowMs;
    const member = this.#member;
    if (memberEpoch === joining && instanceId !== null) checkers.tell((checker) => checker.joins?.(member, sentMs));
    const owned = this.#owned.length === 0 ? [] : [{ topicId: this.#topicId, partitions: this.#owned }];
    const topics = this.#hasMoreTopics ? [dataTopic, 'another topic'] : [dataTopic];
    const full = {
      rebalanceTimeoutMs: this.#rebalanceTimeoutMs,
      subscribedTopicNames: topics,
      topicPartitions: owned,
    };
    const message = { groupId: group.id, memberId: this.memberId, memberEpoch, instanceId };
    const { response } = await this.client.ask<ConsumerGroupHeartbeatResponse>(
      apiKey.ConsumerGroupHeartbeat,
      heartbeatVersion,
      this.#sendsAllFields ? { ...message, ...full } : message,
    );
    if (response === null || response.errorCode !== 0) return response?.errorCode ?? null;
    if (memberEpoch < 0) return 0;
    this.#epoch = response.memberEpoch;
    this.#sendsAllFields = false;
    this.#heardMs = sentMs;
    const givenUp = this.#revoked;
    this.#revoked = [];
    const { assignment } = response;
    if (assignment === null) return 0;
    this.#topicId = assignment.topicPartitions[0]?.topicId ?? this.#topicId;
    const assigned = assignment.topicPartitions.flatMap(({ partitions }) => partitions);
    const isBack = assigned.some((partition) => givenUp.includes(partition));
    if (isBack) cluster.world.coverage.count('a partition comes back as soon as it is given up');
    return this.#reconcile(assigned);
  }

  /** Commits and revokes partitions and acknowledges that, before taking on any new ones. */
  async #reconcile(assigned: readonly number[]): Promise<number | null> {
    const { cluster, group } = this.options;
    const { checkers, coverage, scheduler, trace } = cluster.world;
    const isSame = assigned.length === this.#owned.length && assigned.every((each) => this.#owned.includes(each));
    if (isSame) return 0;
    this.#revoked = this.#owned.filter((each) => !assigned.includes(each));
    if (this.#revoked.length > 0) await this.#commit();
    const added = assigned.filter((each) => !this.#owned.includes(each));
    this.#owned = assigned;
    this.#sendsAllFields = true;
    trace.note(`${this.memberId} has ${assigned} in epoch ${this.#epoch} of ${group.id}`);
    coverage.count('a member of the consumer protocol has its assignment');
    const member = this.#member;
    if (!group.isMigrating) checkers.tell((checker) => checker.owned?.(member, assigned, scheduler.nowMs));
    return added.length === 0 ? 0 : this.client.readOffsets(added);
  }

  #commit(): Promise<number | null> {
    return commitOffsets(this.options, this.client, this.#member, this.#owned);
  }

  async #handleError(code: number | null): Promise<void> {
    switch (code) {
      case 0:
        return;
      case null:
      case errorCode.NOT_COORDINATOR:
      case errorCode.COORDINATOR_NOT_AVAILABLE:
        await this.client.find();
        this.#sendsAllFields = true;
        return;
      case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
      case errorCode.UNKNOWN_TOPIC_OR_PARTITION:
      // The coordinator may not know yet that the earlier process is gone.
      case errorCode.UNRELEASED_INSTANCE_ID:
      // The next heartbeat returns the new epoch.
      case errorCode.STALE_MEMBER_EPOCH:
        await this.client.sleep(20 + this.options.random.below(100));
        return;
      case errorCode.FENCED_INSTANCE_ID:
        this.end();
        return;
      default:
        if (!fencing.includes(code)) throw new Error(`${this.memberId} is told ${errorName(code)}`);
        this.#rejoin();
    }
  }
}
