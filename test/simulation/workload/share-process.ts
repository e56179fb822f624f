import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { PartitionData, ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { recordsIn } from '../../support/clients/messages.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Lock, QueueLedger } from '../checkers/queue-ledger.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { PartitionLeaders } from './partition-leaders.ts';
import { keyTypes, ProcessConnections } from './process-connections.ts';
import { dataTopic } from './records.ts';

export const shareGroup = 'queue';
const { accept, release, reject } = acknowledgeType;

/** Errors after which a consumer retries, possibly on another broker. */
const passing: ReadonlySet<number> = new Set([
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.KAFKA_STORAGE_ERROR,
]);

interface Session {
  epoch: number;
  /** The locks acquired in the last response. */
  locks: Lock[];
  /** The locks that the consumer will never acknowledge. */
  readonly forgotten: Lock[];
}

/** A share consumer that always fails on some records, randomly fails on others, and never acknowledges a few. */
export class ShareProcess {
  readonly life: ProcessLife;
  readonly memberId: string;
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly ledger: QueueLedger;
  private readonly connections: ProcessConnections;
  private readonly leaders: PartitionLeaders;
  private readonly sessions = new Map<number, Session>();
  private assignment = { topicId: '', partitions: [] as readonly number[] };

  constructor(cluster: Cluster, life: ProcessLife, random: SeededRandom, ledger: QueueLedger) {
    this.cluster = cluster;
    this.life = life;
    this.random = random;
    this.ledger = ledger;
    this.memberId = `member${life.number}`;
    this.connections = new ProcessConnections(cluster, life, random, this.memberId);
    this.leaders = new PartitionLeaders(cluster, random);
  }

  async run(): Promise<void> {
    await Promise.all([this.heartbeatLoop(), this.consume()]);
  }

  private async heartbeatLoop(): Promise<never> {
    const connections = new ProcessConnections(this.cluster, this.life, this.random, this.memberId);
    for (let memberEpoch = 0, coordinator = -1; ; await connections.sleep(300)) {
      if (coordinator === -1) coordinator = await connections.findCoordinator(keyTypes.group, shareGroup);
      const request = { groupId: shareGroup, memberId: this.memberId, memberEpoch, subscribedTopicNames: [dataTopic] };
      const response = await connections.send<ShareGroupHeartbeatResponse>(
        coordinator,
        apiKey.ShareGroupHeartbeat,
        1,
        request,
      );
      memberEpoch = response?.errorCode === 0 ? response.memberEpoch : 0;
      if (memberEpoch === 0) coordinator = -1;
      this.assignment = response?.assignment?.topicPartitions[0] ?? this.assignment;
    }
  }

  private async consume(): Promise<never> {
    for (;;) {
      await this.connections.sleep(1 + this.random.below(40));
      const { partitions } = this.assignment;
      for (const [node, led] of Map.groupBy(partitions, (partition) => this.leaders.of(partition)))
        await this.fetch(node, led);
    }
  }

  /** Sends the acknowledgements for the last response of a broker, and fetches again or closes the session. */
  private async fetch(node: number, partitions: readonly number[]): Promise<void> {
    const { random, ledger } = this;
    const { scheduler, coverage, isCalm } = this.cluster.world;
    const session = this.sessions.get(node) ?? { epoch: 0, locks: [], forgotten: [] };
    const { locks } = session;
    const isClosing = session.epoch > 0 && random.oneIn(30);
    const types = new Map(
      locks.filter(() => isCalm || !random.oneIn(8)).map((lock) => [lock, this.acknowledgeTypeFor(lock)]),
    );
    const named = [...new Set([...partitions, ...locks.map(({ partition }) => partition)])];
    const request = {
      groupId: shareGroup,
      memberId: this.memberId,
      shareSessionEpoch: isClosing ? -1 : session.epoch,
      maxWaitMs: 100,
      minBytes: 1,
      maxRecords: 1 + random.below(12),
      batchSize: 5,
      shareAcquireMode: random.below(2),
      topics: [{ topicId: this.assignment.topicId, partitions: named.map((index) => partitionOf(index, types)) }],
    };
    session.forgotten.push(...locks.filter((lock) => !types.has(lock)));
    for (const lock of [...types.keys(), ...(isClosing ? session.forgotten : [])]) lock.isHeld = false;
    const terms = new Map(
      Array.from({ length: this.cluster.setup.dataPartitions }, (_, index) => [index, this.termOf(index, node)]),
    );
    const sentMs = scheduler.nowMs;
    const response = await this.connections.send<ShareFetchResponse>(node, apiKey.ShareFetch, 2, request);
    this.sessions.delete(node);
    if (response === null || response.errorCode !== 0) {
      for (const partition of partitions) this.leaders.forget(partition);
      return;
    }
    for (const lock of [...types.keys(), ...session.forgotten]) ledger.sessionLasted(lock, sentMs);
    session.epoch += 1;
    session.locks = [];
    if (!isClosing) this.sessions.set(node, session);
    for (const data of response.responses.flatMap((topic) => topic.partitions)) {
      const { partitionIndex: partition, acknowledgeErrorCode } = data;
      const own = [...types].filter(([lock]) => lock.partition === partition);
      if (own.length > 0) coverage.count(`acknowledgement: ${errorName(acknowledgeErrorCode)}`);
      for (const [lock, type] of acknowledgeErrorCode === 0 ? own : []) ledger.confirmed(lock, type, scheduler.nowMs);
      const term = this.termOf(partition, node);
      this.take(data, session, sentMs, term === terms.get(partition) ? term : null);
    }
  }

  private take(data: PartitionData, session: Session, sentMs: number, term: string | null): void {
    const { scheduler, coverage, trace } = this.cluster.world;
    const { partitionIndex: partition, errorCode: code, acquiredRecords, records } = data;
    const { memberId } = this;
    if (code !== 0) this.leaders.forget(partition);
    if (code !== 0 && !passing.has(code)) trace.note(`${memberId} is told ${errorName(code)}: ${data.errorMessage}`);
    const sent = new Set(recordsIn(records!).map(({ offset }) => offset));
    for (const { firstOffset, lastOffset, deliveryCount: count } of acquiredRecords) {
      trace.note(`${memberId} locks ${firstOffset} to ${lastOffset} of ${partition}, count ${count}, in ${term}`);
      coverage.count(count === 1 ? 'a record is delivered' : 'a record is delivered again');
      for (let offset = Number(firstOffset); offset <= lastOffset; offset++) {
        if (!sent.has(offset)) throw new InvariantViolated('a locked record is sent', `${offset} of ${partition}`);
        const lock = { partition, offset, count, memberId, sentMs, term, isHeld: true };
        this.ledger.locked(lock, scheduler.nowMs);
        session.locks.push(lock);
      }
    }
  }

  private acknowledgeTypeFor(lock: Lock): number {
    if (lock.offset % 13 === 5 || this.random.oneIn(8)) return release;
    if (lock.offset % 17 === 3) return reject;
    this.ledger.handled(lock);
    return accept;
  }

  /** Returns null unless the node is the leader in both the latest metadata and its own. */
  private termOf(partition: number, nodeId: number): string | null {
    const { data, life } = this.cluster.node(nodeId);
    const epoch = this.leaders.termOf(partition, nodeId);
    const topicRow = data?.columns.topics.findByNameString(dataTopic) ?? -1;
    const row = topicRow < 0 ? -1 : data!.columns.topics.partitionRow(topicRow, partition);
    const known = data?.live().find(({ identity }) => identity.row === row);
    if (epoch < 0 || known?.leaderEpoch !== epoch) return null;
    // Locks are lost when their shard dies.
    const { deaths } = data!.threads;
    return `life ${life?.number}${deaths > 0 ? `.${deaths}` : ''} of ${nodeId}, epoch ${epoch}`;
  }
}

function partitionOf(partitionIndex: number, types: ReadonlyMap<Lock, number>): object {
  const own = [...types].filter(([lock]) => lock.partition === partitionIndex);
  const acknowledgementBatches = own.map(([{ offset }, type]) => {
    return { firstOffset: BigInt(offset), lastOffset: BigInt(offset), acknowledgeTypes: [type] };
  });
  return { partitionIndex, acknowledgementBatches };
}
