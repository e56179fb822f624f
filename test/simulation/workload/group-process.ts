import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { SyncGroupResponse } from '#engine/protocol/generated/sync-group-response.js';
import { assign, assignmentBytes, readAssignment, subscription } from './assignments.ts';
import { commitOffsets } from './group-commits.ts';
import { ClassicMember, type ProcessOptions } from './member-process.ts';

const rebalanceTimeoutMs = 3_000;
/** A join completes when all members have joined or timed out. */
const joinResponseMs = 3 * rebalanceTimeoutMs;

/** A classic protocol member that joins, commits offsets for its assigned partitions, and rejoins. */
export class GroupProcess extends ClassicMember {
  readonly #sessionTimeoutMs: number;
  readonly #joinVersion: number;
  /** When the member first sent JoinGroup with its current ID, and when that join completed. */
  #joinSentMs = -1;
  #joinedMs = -1;
  #partitions: readonly number[] = [];

  constructor(options: ProcessOptions) {
    super(options);
    const { random } = options;
    this.#sessionTimeoutMs = 1_000 + random.below(2_000);
    this.#joinVersion = 8 + random.below(2);
  }

  async run(): Promise<void> {
    await this.client.find();
    while (!this.isOver) {
      if (this.generation < 0) await this.#join();
      else if (this.isLeaving) await this.sendLeaveGroup();
      else await this.#work();
    }
  }

  get #nowMs(): number {
    return this.options.cluster.world.scheduler.nowMs;
  }

  async #join(): Promise<void> {
    const sentMs = this.#nowMs;
    const timeouts = { sessionTimeoutMs: this.#sessionTimeoutMs, rebalanceTimeoutMs };
    const protocols = [{ name: 'range', metadata: subscription }];
    const message = { ...this.identity, ...timeouts, protocolType: 'consumer', protocols, reason: null };
    const { response } = await this.client.ask<JoinGroupResponse>(
      apiKey.JoinGroup,
      this.#joinVersion,
      message,
      joinResponseMs,
    );
    if (response?.errorCode === errorCode.MEMBER_ID_REQUIRED) this.memberId = response.memberId;
    else if (response === null || response.errorCode !== 0) await this.#handleError(response?.errorCode ?? null, true);
    else {
      if (response.memberId !== this.memberId || this.#joinedMs < 0) {
        this.#joinSentMs = sentMs;
        this.#joinedMs = this.#nowMs;
      }
      this.memberId = response.memberId;
      await this.#sync(response);
    }
  }

  async #sync(joined: JoinGroupResponse): Promise<void> {
    const { cluster, group, instanceId } = this.options;
    const { checkers, coverage, trace } = cluster.world;
    const { generationId, leader, protocolName, skipAssignment } = joined;
    const member = { ...this.member, generation: generationId };
    const assignments = [];
    if (leader === this.memberId && !skipAssignment) {
      const assignment = assign(group.next(), joined, group.partitions);
      checkers.tell((checker) => checker.assigned?.(member, assignment));
      assignments.push(...assignmentBytes(assignment, joined));
    }
    const message = { ...this.identity, generationId, protocolType: 'consumer', protocolName, assignments };
    const { response, isFresh } = await this.client.ask<SyncGroupResponse>(
      apiKey.SyncGroup,
      5,
      message,
      joinResponseMs,
    );
    if (response === null || response.errorCode !== 0) {
      await this.#handleError(response?.errorCode ?? null, true);
      return;
    }
    const { serial, partitions } = readAssignment(response.assignment);
    this.generation = generationId;
    this.#partitions = partitions;
    trace.note(`${this.memberId} has ${partitions} in generation ${generationId} of ${group.id}`);
    coverage.count('a member has its assignment');
    if (isFresh) {
      const [joinSentMs, joinedMs] = [this.#joinSentMs, this.#joinedMs];
      const synced = { member, leaderId: leader, serial, partitions, joinSentMs, joinedMs };
      checkers.tell((checker) => checker.synced?.(synced));
    }
    if (instanceId !== null) {
      const before = group.instances.get(instanceId);
      const isReplaced = before?.generation === generationId && before.memberId !== this.memberId;
      if (isReplaced) coverage.count('a static member is replaced in its generation');
      group.instances.set(instanceId, member);
    }
    const code = await this.client.readOffsets(partitions);
    if (code !== 0) await this.#handleError(code, false);
  }

  async #work(): Promise<void> {
    const { random } = this.options;
    await this.client.sleep(20 + random.below(400));
    const isCommitting = this.#partitions.length > 0 && !random.oneIn(3);
    const code = isCommitting ? await this.#commit() : await this.#sendHeartbeat();
    if (code !== 0) await this.#handleError(code, false);
  }

  async #sendHeartbeat(): Promise<number | null> {
    const code = await this.heartbeat();
    // Commit the consumed offsets before revoking the partitions.
    if (code === errorCode.REBALANCE_IN_PROGRESS && this.#partitions.length > 0) await this.#commit();
    return code;
  }

  #commit(): Promise<number | null> {
    return commitOffsets(this.options, this.client, this.member, this.#partitions);
  }

  /** Handles an error as a real consumer would. */
  async #handleError(code: number | null, isRebalancing: boolean): Promise<void> {
    const { cluster, random, group } = this.options;
    switch (code) {
      case null:
      case errorCode.NOT_COORDINATOR:
      case errorCode.COORDINATOR_NOT_AVAILABLE: {
        const before = this.client.coordinator;
        await this.client.find();
        const hasMoved = this.client.coordinator !== before;
        if (hasMoved && isRebalancing) cluster.world.coverage.count('a coordinator moves while a group is rebalanced');
        return;
      }
      case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
      // The broker's metadata does not include the topic yet.
      case errorCode.UNKNOWN_TOPIC_OR_PARTITION:
        await this.client.sleep(20 + random.below(100));
        return;
      case errorCode.REBALANCE_IN_PROGRESS:
      case errorCode.ILLEGAL_GENERATION:
        this.generation = -1;
        return;
      case errorCode.UNKNOWN_MEMBER_ID:
        this.generation = -1;
        this.memberId = '';
        return;
      case errorCode.FENCED_INSTANCE_ID:
        this.end();
        return;
      default:
        throw new Error(`${this.memberId} of ${group.id} is told ${errorName(code)}`);
    }
  }
}
