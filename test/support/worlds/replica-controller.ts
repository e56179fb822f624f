import assert from 'node:assert/strict';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeAlterPartitionRequest } from '#engine/protocol/generated/alter-partition-request.js';
import { encodeAlterPartitionResponse } from '#engine/protocol/generated/alter-partition-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { directoryId } from '#engine/protocol/uuid.ts';
import { Writer } from '#engine/protocol/writer.ts';

const version = 3;

export interface ModelTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: PartitionState[];
}

export interface ModelBroker {
  epoch: number;
  fenced: boolean;
}

/** A minimal model of the controller, which decides the leaders and ISRs of a few partitions. */
export class ReplicaController {
  readonly topics: ModelTopic[] = [];
  readonly brokers = new Map<number, ModelBroker>();
  /** Incremented on every change. */
  offset = 1;
  private nextBrokerEpoch = 100;
  /** Replicas in directories that have failed, as `broker/partition`. */
  private readonly lost = new Set<string>();
  /** How often a leader tried to add a lost replica to the ISR. */
  lostWanted = 0;
  /** False models Apache Kafka's controller, which ignores the epoch of a leader's log. */
  raisesEpochs = true;

  register(id: number): void {
    this.nextBrokerEpoch += 1;
    for (const replica of this.lost) if (replica.startsWith(`${id}/`)) this.lost.delete(replica);
    this.brokers.set(id, { epoch: this.nextBrokerEpoch, fenced: true });
    this.offset += 1;
  }

  unfence(id: number): void {
    this.brokers.get(id)!.fenced = false;
    this.changeEach((state) => {
      if (state.leader !== -1 || !state.isr.includes(id)) return {};
      return { leader: id };
    });
  }

  /** Removes the broker from every ISR in which it is not the last member, and moves its leaderships. */
  fence(id: number): void {
    this.brokers.get(id)!.fenced = true;
    this.changeEach((state) => {
      const isr = state.isr.length > 1 ? state.isr.filter((each) => each !== id) : state.isr;
      if (state.leader !== id) return isr === state.isr || isr.length === state.isr.length ? {} : { isr };
      return { isr, leader: state.replicas.find((each) => each !== id && this.mayLead(each, isr)) ?? -1 };
    });
  }

  /** Models a failed directory: these replicas of the first topic leave their ISRs as if the broker were fenced. */
  loseReplicas(id: number, partitions: readonly number[]): void {
    for (const partition of partitions) {
      this.lost.add(`${id}/${partition}`);
      const state = this.topics[0]!.partitions[partition]!;
      const isr = state.isr.length > 1 ? state.isr.filter((each) => each !== id) : state.isr;
      const next = state.replicas.find((each) => each !== id && this.mayLead(each, isr)) ?? -1;
      this.change(this.topics[0]!, partition, state.leader === id ? { isr, leader: next } : { isr });
    }
  }

  /** AssignReplicasToDirs, for the first topic. */
  assignDirectory(id: number, partition: number, directory: string): void {
    if (directory === directoryId.lost) this.loseReplicas(id, [partition]);
    else this.lost.delete(`${id}/${partition}`);
    const { directories, replicas } = this.topics[0]!.partitions[partition]!;
    this.change(this.topics[0]!, partition, { directories: directories.with(replicas.indexOf(id), directory) });
  }

  /** Replaces the replicas. Retained ISR members stay in sync, and one takes over if the leader was removed. */
  reassign(topic: ModelTopic, partition: number, replicas: readonly number[]): void {
    const state = topic.partitions[partition]!;
    const isr = state.isr.filter((id) => replicas.includes(id));
    const leader = isr.includes(state.leader) ? state.leader : (isr[0] ?? -1);
    this.change(topic, partition, { replicas, isr, leader });
  }

  /** Begins a reassignment of the first partition that only removes this replica. */
  beginRemoval(id: number): void {
    this.change(this.topics[0]!, 0, { removingReplicas: [id] });
  }

  /** Moves leadership to another in-sync replica. */
  moveLeader(topic: ModelTopic, partition: number): void {
    const state = topic.partitions[partition]!;
    const next = state.isr.find((id) => id !== state.leader && this.mayLead(id, state.isr));
    if (next !== undefined) this.change(topic, partition, { leader: next });
  }

  elect(leader: number): void {
    this.change(this.topics[0]!, 0, { leader });
  }

  /** Elects a replica from outside the ISR. */
  electUnclean(topic: ModelTopic, partition: number, leader: number): void {
    this.change(topic, partition, { leader, isr: [leader] });
  }

  /** Like `electUnclean`, but the leader is marked as recovering, and always gets a new epoch. */
  electRecovering(leader: number): void {
    this.change(this.topics[0]!, 0, { leader: -1 });
    this.change(this.topics[0]!, 0, { leader, isr: [leader], leaderRecoveryState: 1 });
  }

  private mayLead(id: number, isr: readonly number[]): boolean {
    return isr.includes(id) && this.brokers.get(id)?.fenced === false;
  }

  private changeEach(changeOf: (state: PartitionState) => Partial<PartitionState>): void {
    for (const topic of this.topics) {
      topic.partitions.forEach((state, index) => {
        this.change(topic, index, changeOf(state));
      });
    }
    this.offset += 1;
  }

  private change(topic: ModelTopic, index: number, change: Partial<PartitionState>): void {
    if (Object.keys(change).length === 0) return;
    const state = topic.partitions[index]!;
    const hasNewLeader = change.leader !== undefined && change.leader !== state.leader;
    topic.partitions[index] = {
      ...state,
      ...change,
      leaderEpoch: state.leaderEpoch + (hasNewLeader ? 1 : 0),
      partitionEpoch: state.partitionEpoch + 1,
    };
    this.offset += 1;
  }

  alterPartition(body: Uint8Array): Uint8Array {
    const request = decodeAlterPartitionRequest(new Reader(body), version);
    const broker = this.brokers.get(request.brokerId);
    const isStale = broker === undefined || BigInt(broker.epoch) !== request.brokerEpoch;
    const topics = isStale
      ? []
      : request.topics.map(({ topicId, partitions }) => ({
          topicId,
          partitions: partitions.map((wanted) => this.alterOne(request.brokerId, topicId, wanted)),
        }));
    const writer = new Writer();
    const response = { throttleTimeMs: 0, errorCode: isStale ? errorCode.STALE_BROKER_EPOCH : 0, topics };
    encodeAlterPartitionResponse(writer, response, version);
    return writer.toBytes();
  }

  private alterOne(
    leader: number,
    topicId: string,
    wanted: ReturnType<typeof decodeAlterPartitionRequest>['topics'][number]['partitions'][number],
  ) {
    const { partitionIndex } = wanted;
    const topic = this.topics.find(({ id }) => id === topicId);
    assert.notEqual(topic, undefined);
    const state = topic!.partitions[partitionIndex]!;
    const failed = (code: number) => ({ partitionIndex, errorCode: code });
    if (wanted.leaderEpoch !== state.leaderEpoch || state.leader !== leader) {
      return failed(errorCode.FENCED_LEADER_EPOCH);
    }
    if (wanted.partitionEpoch !== state.partitionEpoch) return failed(errorCode.INVALID_UPDATE_VERSION);
    const isr = wanted.newIsrWithEpochs.map(({ brokerId }) => brokerId);
    assert.ok(isr.includes(leader) && isr.every((id) => state.replicas.includes(id)), 'an ISR that makes no sense');
    const isEligible = wanted.newIsrWithEpochs.every(({ brokerId, brokerEpoch }) => {
      const broker = this.brokers.get(brokerId);
      return broker !== undefined && !broker.fenced && (brokerEpoch === -1n || BigInt(broker.epoch) === brokerEpoch);
    });
    const isLost = isr.some((id) => this.lost.has(`${id}/${partitionIndex}`));
    if (isLost) this.lostWanted += 1;
    if (!isEligible || isLost) return failed(errorCode.INELIGIBLE_REPLICA);
    this.change(topic!, partitionIndex, { isr, leaderRecoveryState: 0 });
    const { logEpoch } = wanted;
    if (logEpoch !== undefined && this.raisesEpochs)
      topic!.partitions[partitionIndex] = { ...topic!.partitions[partitionIndex]!, leaderEpoch: logEpoch + 1 };
    const after = topic!.partitions[partitionIndex]!;
    return {
      partitionIndex,
      errorCode: 0,
      leaderId: leader,
      leaderEpoch: after.leaderEpoch,
      isr,
      leaderRecoveryState: 0,
      partitionEpoch: after.partitionEpoch,
    };
  }
}
