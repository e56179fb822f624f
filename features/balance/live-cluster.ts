/** Implements `ReassignableCluster` over the Kafka protocol. */
import assert from 'node:assert/strict';
import { byTopic, isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { alterReassignments, listReassignments, type RejectedReassignment } from '#client/reassignments.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { LeaseDenied, type WithLease } from '../common/lease/cluster-lease.ts';
import type { Lease } from '../common/lease/lease.ts';
import { pause } from '../common/pause.ts';
import { MarkedThrottle } from './marked-throttle.ts';
import { addingBrokers, type BalancedBroker, type PlannedReassignment, sumOf, type WeighedCluster } from './model.ts';
import type { ClusterProgress, ReassignableCluster } from './reassignable-cluster.ts';
import {
  askTimeoutMs,
  type BrokerDisks,
  type ClusterSurvey,
  readDisks,
  readMinIsr,
  Surveyor,
  topicsOf,
} from './survey.ts';
import { beginMeasuring } from './traffic.ts';

const electionsPerRequest = 1000;
/** Errors that mean that the partition has changed, which the next poll will show. */
const harmlessInElections: ReadonlySet<number> = new Set([
  errorCode.ELECTION_NOT_NEEDED,
  errorCode.PREFERRED_LEADER_NOT_AVAILABLE,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);
const noTraffic = { inBytesPerSecond: 0, outBytesPerSecond: 0 };
const noDisks = { isCordoned: false, capacityBytes: null, roomBytes: 0 };

export class LiveCluster implements ReassignableCluster {
  private readonly client: Client;
  private readonly signal: AbortSignal;
  private readonly surveyor: Surveyor;
  private readonly marked: MarkedThrottle;
  private readonly holdLease: WithLease;
  private lease: Pick<Lease, 'confirm'> | null = null;

  constructor(client: Client, signal: AbortSignal, holdLease: WithLease) {
    this.holdLease = holdLease;
    this.client = client;
    this.signal = signal;
    this.surveyor = new Surveyor(client);
    this.marked = new MarkedThrottle(client);
  }

  nowMs(): number {
    return performance.now();
  }

  sleep(ms: number): Promise<void> {
    return pause(ms, this.signal);
  }

  withLease(work: () => Promise<void>): Promise<void> {
    return this.holdLease((lease) => this.runUnder(lease, work));
  }

  /** Runs the work without the lease if the user may not take it. Stopping a node needs no AlterConfigs otherwise. */
  async withLeaseIfAuthorized(work: () => Promise<void>, warn: (line: string) => void): Promise<void> {
    try {
      await this.withLease(work);
    } catch (error) {
      if (!(error instanceof LeaseDenied)) throw error;
      warn(`Note: continuing without the cluster's lease, so run only one such command at a time: ${error.text}`);
      await this.runUnder({ confirm: () => Promise.resolve() }, work);
    }
  }

  private async runUnder(lease: Pick<Lease, 'confirm'>, work: () => Promise<void>): Promise<void> {
    this.lease = lease;
    try {
      await work();
    } finally {
      this.lease = null;
    }
  }

  /** Call this before each change to the cluster. Throws LeaseLost. */
  confirmLease(): Promise<void> {
    assert(this.lease !== null, 'a change to the cluster needs the lease');
    return this.lease.confirm();
  }

  survey(): Promise<ClusterSurvey> {
    return this.surveyor.survey();
  }

  async weigh(sampleMs: number): Promise<WeighedCluster> {
    const { client } = this;
    let survey = await this.survey();
    const endMeasuring =
      sampleMs > 0 ? await beginMeasuring(client, liveBrokerIds(survey), [...survey.partitions.values()]) : null;
    if (endMeasuring !== null) {
      await this.sleep(sampleMs);
      survey = await this.survey();
    }
    const disks = await this.disksOf(liveBrokerIds(survey));
    const sizes = new Map<string, number>();
    for (const [name, { replicas, leader }] of survey.partitions) {
      // The leader's log is what gets copied.
      const sizeOn = (id: number): number | undefined => disks.get(id)?.sizeBytes.get(name);
      sizes.set(name, sizeOn(leader) ?? Math.max(0, ...replicas.map((id) => sizeOn(id) ?? 0)));
    }
    const traffic = await endMeasuring?.(sizes);
    const minimumOf = await readMinIsr(client, survey);
    const partitions = [...survey.partitions].map(([name, placement]) => ({
      ...placement,
      ...(traffic?.get(name) ?? noTraffic),
      sizeBytes: sizes.get(name)!,
      minInSync: minimumOf(placement),
    }));
    return { brokers: brokersIn(survey, disks), partitions };
  }

  private async disksOf(brokers: readonly number[]): Promise<Map<number, BrokerDisks>> {
    return new Map(await Promise.all(brokers.map(async (id) => [id, await readDisks(this.client, id, null)] as const)));
  }

  async readProgress(moves: readonly PlannedReassignment[]): Promise<ClusterProgress> {
    // In this order, a move that just finished is not mistaken for a cancelled one.
    const moving = await listReassignments(this.client);
    const survey = await this.survey();
    const up = liveBrokerIds(survey);
    const responses = await Promise.all(up.map(async (broker) => ({ broker, ms: await this.responseTimeMs(broker) })));
    const slowest = responses.reduce((a, b) => (b.ms > a.ms ? b : a), { broker: -1, ms: 0 });
    const copying = moves.filter(({ of }) => moving.has(partitionName(of)));
    const lackingBytes = await this.remainingBytes(copying, survey);
    return { up: new Set(up), partitions: survey.partitions, moving, lackingBytes, slowest };
  }

  /** The request waits in the same queues as those of clients. */
  private async responseTimeMs(node: number): Promise<number> {
    const startMs = performance.now();
    try {
      await this.client.call(apiKey.Metadata, { topics: [] }, { node, timeoutMs: askTimeoutMs });
      return performance.now() - startMs;
    } catch (error) {
      if (!isError(error)) throw error;
      return askTimeoutMs;
    }
  }

  private async remainingBytes(
    moves: readonly PlannedReassignment[],
    survey: ClusterSurvey,
  ): Promise<Map<string, number>> {
    const leaderOf = ({ of }: PlannedReassignment): number => survey.partitions.get(partitionName(of))?.leader ?? -1;
    const sizes = new Map<number, ReadonlyMap<string, number>>();
    const read = async (node: number): Promise<void> => {
      const own = moves
        .filter((move) => leaderOf(move) === node || addingBrokers(move).includes(node))
        .map(({ of }) => of);
      try {
        if (own.length > 0) sizes.set(node, (await readDisks(this.client, node, own)).sizeBytes);
      } catch (error) {
        // Only the progress is unknown. `responseTimeMs` reports an unresponsive broker.
        if (!isError(error)) throw error;
      }
    };
    await Promise.all(liveBrokerIds(survey).map(read));
    return new Map(
      moves.map((move) => {
        const name = partitionName(move.of);
        const whole = sizes.get(leaderOf(move))?.get(name) ?? move.of.sizeBytes;
        return [name, sumOf(addingBrokers(move), (id) => Math.max(0, whole - (sizes.get(id)?.get(name) ?? 0)))];
      }),
    );
  }

  async reassign(partitions: Parameters<ReassignableCluster['reassign']>[0]): Promise<RejectedReassignment[]> {
    if (partitions.length === 0) return [];
    await this.confirmLease();
    return alterReassignments(this.client, partitions, true);
  }

  async elect(partitions: readonly TopicPartition[]): Promise<void> {
    for (let start = 0; start < partitions.length; start += electionsPerRequest) {
      const topicPartitions = [...byTopic(partitions.slice(start, start + electionsPerRequest))].map(([topic, own]) => {
        return { topic, partitions: own.map(({ partition }) => partition) };
      });
      const options = { controller: true, isRepeatable: true } as const;
      const response = await this.client.call(apiKey.ElectLeaders, { topicPartitions }, options);
      throwIfError(response.errorCode, 'ElectLeaders');
      for (const { topic, partitionResult } of response.replicaElectionResults) {
        for (const { partitionId, errorCode: code, errorMessage } of partitionResult) {
          if (!harmlessInElections.has(code)) throwIfError(code, `the leader of ${topic}-${partitionId}`, errorMessage);
        }
      }
    }
  }

  async throttled(): Promise<ReadonlySet<string>> {
    return this.marked.find(topicsOf(await this.survey()));
  }

  async throttle(moves: readonly PlannedReassignment[], bytesPerSecond: number): Promise<void> {
    await this.confirmLease();
    return this.marked.set(moves, bytesPerSecond);
  }

  /** The brokers on which an operator's throttle rate overrides the run's. */
  async ownThrottles(): Promise<number[]> {
    return this.marked.overriddenOn(await this.client.admin.nodes());
  }
}

function liveBrokerIds({ brokers }: ClusterSurvey): number[] {
  return brokers.filter(({ isUp }) => isUp).map(({ id }) => id);
}

/** Includes brokers that were unregistered while partitions still reference them. */
function brokersIn({ brokers, partitions }: ClusterSurvey, disks: ReadonlyMap<number, BrokerDisks>): BalancedBroker[] {
  const ids = new Set(brokers.map(({ id }) => id));
  for (const { replicas } of partitions.values()) for (const id of replicas) ids.add(id);
  return [...ids].map((id) => {
    const { rack = null, isUp = false } = brokers.find((each) => each.id === id) ?? {};
    const { isCordoned, capacityBytes, roomBytes } = disks.get(id) ?? noDisks;
    return { id, rack, isUp, isCordoned, capacityBytes, roomBytes };
  });
}
