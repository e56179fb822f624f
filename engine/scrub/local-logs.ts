import type { Clock } from '../base/clock.ts';
import { pause } from '../base/pause.ts';
import type { PartitionItem } from '../broker/partition-requests.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { ReplicaScrubRequest, ReplicaScrubResponse } from './replica-scrubs.ts';

/** Requests are retried, because the replica may be moving to another shard. */
const maxAttempts = 3;
const retryMs = 100;

export interface LogName {
  readonly topic: string;
  readonly partition: number;
}

export function nameOf({ topic, partition }: LogName): string {
  return `${topic}-${partition}`;
}

/** Sends a request to a shard. Null: the shard has not responded, or no longer owns the replica. */
export type AskShard = (shard: number, request: ReplicaScrubRequest) => Promise<unknown>;

/** The logs of this broker by name, whichever shards own them. */
export class LocalLogs {
  private readonly metadata: SharedMetadata;
  private readonly askShard: AskShard;
  private readonly clock: Clock;

  constructor(metadata: SharedMetadata, askShard: AskShard, clock: Clock) {
    this.metadata = metadata;
    this.askShard = askShard;
    this.clock = clock;
  }

  /** Lists the logs by topic name and partition. Runs in `Slices`. */
  *list(only: readonly string[] | null): Generator<void, LogName[]> {
    const { topics } = this.metadata;
    const names = new Set(only);
    for (let row = 0; only === null && row < topics.rowCount; row++) {
      if (topics.isLive(row)) names.add(topics.nameOf(row));
      yield;
    }
    const logs: LogName[] = [];
    for (const topic of [...names].sort()) {
      const topicRow = topics.findByNameString(topic);
      const count = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
      for (let partition = 0; partition < count; partition++) {
        if (this.has({ topic, partition })) logs.push({ topic, partition });
        yield;
      }
    }
    return logs;
  }

  has(log: LogName): boolean {
    return this.rowOf(log) >= 0;
  }

  /** Null: the log is gone or offline. */
  async ask<Request extends ReplicaScrubRequest>(
    log: LogName,
    request: (item: PartitionItem) => Request,
  ): Promise<ReplicaScrubResponse<Request> | null> {
    const { placement, partitions } = this.metadata;
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      if (attempt > 0) await pause(this.clock, retryMs);
      const row = this.rowOf(log);
      if (row < 0) break;
      const owner = placement.settledOwnerOf(placement.slotOfRow(row));
      if (owner < 0) continue;
      const message = request({ row, topicGeneration: partitions.topicGeneration(row) });
      const response = await this.askShard(owner, message);
      if (response !== null) return response as ReplicaScrubResponse<Request>;
    }
    return null;
  }

  private rowOf({ topic, partition }: LogName): number {
    const { topics, runtime } = this.metadata;
    const topicRow = topics.findByNameString(topic);
    const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
    return row >= 0 && runtime.logDirectory(row) !== -1 ? row : -1;
  }
}
