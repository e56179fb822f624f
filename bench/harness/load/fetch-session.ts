/** A consumer's fetches from one leader: incremental ones in a session (KIP-227), or full ones without. */
import type { LoadPartition } from './workload.ts';

/** The default of `max.partition.fetch.bytes`. */
const partitionMaxBytes = 1024 * 1024;
const noSessionEpoch = -1;

export interface ConsumerPosition {
  /** The index in the thread's partitions. */
  readonly slot: number;
  readonly partition: LoadPartition;
  offset: number;
  highWatermark: number;
}

export class LoadFetchSession {
  readonly leader: number;
  readonly positions: ConsumerPosition[];
  /** The session ID, or 0 if the broker has not created a session. */
  id = 0;
  /** When the last response without errors arrived. */
  fetchedAtMs = Number.NEGATIVE_INFINITY;
  private epoch: number;
  private advanced: ConsumerPosition[] = [];
  private readonly byTopic = new Map<string, Map<number, ConsumerPosition>>();

  constructor(leader: number, positions: ConsumerPosition[], isIncremental: boolean) {
    this.leader = leader;
    this.positions = positions;
    this.epoch = isIncremental ? 0 : noSessionEpoch;
    for (const [topic, own] of Map.groupBy(positions, ({ partition }) => partition.topic)) {
      const byIndex = new Map(own.map((position) => [position.partition.partition, position]));
      this.byTopic.set(topic, byIndex).set(own[0].partition.topicId, byIndex);
    }
  }

  /** The fields of the next request. */
  next() {
    const named = this.epoch > 0 ? this.advanced : this.positions;
    const topics = [...Map.groupBy(named, ({ partition }) => partition.topic)].map(([topic, own]) => ({
      topic,
      topicId: own[0].partition.topicId,
      partitions: own.map(({ partition: { partition }, offset }) => {
        return { partition, fetchOffset: BigInt(offset), partitionMaxBytes };
      }),
    }));
    return { sessionId: this.id, sessionEpoch: this.epoch, topics };
  }

  /** The fields of the request that frees the broker's session slot. */
  last() {
    return { sessionId: this.id, sessionEpoch: noSessionEpoch, topics: [] };
  }

  find(topicNameOrId: string, partition: number): ConsumerPosition | undefined {
    return this.byTopic.get(topicNameOrId)?.get(partition);
  }

  responded(sessionId: number, advanced: ConsumerPosition[], nowMs: number): void {
    this.fetchedAtMs = nowMs;
    this.advanced = advanced;
    this.id = sessionId;
    if (this.epoch !== noSessionEpoch) this.epoch = sessionId === 0 ? 0 : this.epoch + 1;
    // A response that reaches its size limit omits the last partitions, so rotate the order.
    if (sessionId === 0) this.positions.push(this.positions.shift()!);
  }
}
