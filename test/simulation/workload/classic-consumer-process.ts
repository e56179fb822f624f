import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import {
  decodeConsumerProtocolAssignment,
  encodeConsumerProtocolAssignment,
} from '#engine/protocol/generated/consumer-protocol-assignment.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { SyncGroupResponse } from '#engine/protocol/generated/sync-group-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { GroupMember } from '../checkers/group-events.ts';
import { subscription } from './assignments.ts';
import { commitOffsets } from './group-commits.ts';
import { ClassicMember } from './member-process.ts';
import { dataTopic } from './records.ts';

const times = { sessionTimeoutMs: 2_000, rebalanceTimeoutMs: 3_000 };
const responseMs = 3 * times.rebalanceTimeoutMs;

/**
 * A classic consumer in a group that also has consumer protocol members. It revokes all partitions before rejoining,
 * and some of its commits arrive after that.
 */
export class ClassicConsumerProcess extends ClassicMember {
  #owned: readonly number[] = [];
  /** The last generation in which the member received an assignment. */
  #generationBefore = -1;

  async run(): Promise<void> {
    const { random } = this.options;
    await this.client.find();
    while (!this.isOver) {
      if (this.generation < 0) await this.#join();
      else if (this.isLeaving) await this.sendLeaveGroup();
      else {
        await this.client.sleep(20 + random.below(300));
        this.#handleError(this.#owned.length > 0 && !random.oneIn(3) ? await this.#commit() : await this.heartbeat());
      }
      if (this.generation < 0) await this.client.find();
    }
  }

  async #join(): Promise<void> {
    const before = { ...this.member, generation: this.#generationBefore };
    const ownedBefore = this.#owned;
    if (ownedBefore.length > 0) await commitOffsets(this.options, this.client, before, ownedBefore);
    this.#owns([]);
    const protocols = [{ name: 'range', metadata: subscription }];
    const message = { ...this.identity, ...times, protocolType: 'consumer', protocols, reason: null };
    const { response } = await this.client.ask<JoinGroupResponse>(apiKey.JoinGroup, 9, message, responseMs);
    if (response?.errorCode === errorCode.MEMBER_ID_REQUIRED) this.memberId = response.memberId;
    else if (response === null || response.errorCode !== 0) this.#handleError(response?.errorCode ?? null);
    else {
      this.memberId = response.memberId;
      await this.#sync(response);
      const kept = this.#owned.filter((partition) => ownedBefore.includes(partition));
      const isLate = this.generation > before.generation && before.memberId === this.memberId && kept.length > 0;
      if (isLate) await this.#commitLate(before, kept);
    }
  }

  /** Simulates a commit that is sent before a rebalance and arrives after it. */
  async #commitLate(before: GroupMember, kept: readonly number[]): Promise<void> {
    const code = await commitOffsets(this.options, this.client, before, kept);
    if (code === 0) this.options.cluster.world.coverage.count('a commit crosses a rebalance of a migrating group');
  }

  async #sync({ generationId, leader, protocolName, skipAssignment, members }: JoinGroupResponse): Promise<void> {
    const isLeader = leader === this.memberId && !skipAssignment;
    const assignments = isLeader ? this.#assign(members.map(({ memberId }) => memberId)) : [];
    const message = { ...this.identity, generationId, protocolType: 'consumer', protocolName, assignments };
    const { response } = await this.client.ask<SyncGroupResponse>(apiKey.SyncGroup, 5, message, responseMs);
    if (response === null || response.errorCode !== 0) {
      this.#handleError(response?.errorCode ?? null);
      return;
    }
    this.generation = generationId;
    this.#generationBefore = generationId;
    this.#owns(partitionsIn(response.assignment));
    this.options.cluster.world.coverage.count('a classic member of a migrating group has its assignment');
    if (this.#owned.length > 0) this.#handleError(await this.client.readOffsets(this.#owned));
  }

  /** Assigns the partitions round-robin. */
  #assign(memberIds: readonly string[]): object[] {
    const all = Array.from({ length: this.options.group.partitions }, (_, partition) => partition);
    return memberIds.map((memberId, index) => {
      const partitions = all.filter((partition) => partition % memberIds.length === index);
      return { memberId, assignment: assignmentOf(partitions) };
    });
  }

  #owns(partitions: readonly number[]): void {
    this.#owned = partitions;
    const { groupId, memberId, generation } = this.member;
    this.options.cluster.world.trace.note(`${memberId} has ${partitions} in generation ${generation} of ${groupId}`);
  }

  #commit(): Promise<number | null> {
    return commitOffsets(this.options, this.client, this.member, this.#owned);
  }

  /** Rejoins after an error, with a new member ID if the old one is unknown. */
  #handleError(code: number | null): void {
    switch (code) {
      case 0:
      case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
      case errorCode.UNKNOWN_TOPIC_OR_PARTITION:
        return;
      case errorCode.UNKNOWN_MEMBER_ID:
        this.memberId = '';
        this.generation = -1;
        return;
      case null:
      case errorCode.NOT_COORDINATOR:
      case errorCode.COORDINATOR_NOT_AVAILABLE:
      case errorCode.REBALANCE_IN_PROGRESS:
      case errorCode.ILLEGAL_GENERATION:
        this.generation = -1;
        return;
      default:
        throw new Error(`${this.memberId} of ${this.options.group.id} is told ${errorName(code)}`);
    }
  }
}

function assignmentOf(partitions: readonly number[]): Uint8Array {
  const writer = new Writer();
  writer.int16(0);
  const assignedPartitions = [{ topic: dataTopic, partitions }];
  encodeConsumerProtocolAssignment(writer, { assignedPartitions, userData: null }, 0);
  return writer.toBytes().slice();
}

function partitionsIn(assignment: Uint8Array): readonly number[] {
  if (assignment.length === 0) return [];
  const reader = new Reader(assignment);
  const version = reader.int16();
  return decodeConsumerProtocolAssignment(reader, version).assignedPartitions.flatMap(({ partitions }) => partitions);
}
