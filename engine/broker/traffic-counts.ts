import type { PartitionRow, TopicId } from '../base/brands.ts';
import type { PartitionTable } from '../metadata/columns/partition-table.ts';
import type { TopicDirectory } from '../metadata/columns/topic-directory.ts';
import type { ClientTraffic, PartitionTraffic } from '../protocol/load-report.ts';
import { produceEntry, produceEntryWords } from '../protocol/produce-entry.ts';
import type { FetchPartition } from './fetch-partition.ts';
import type { Request } from './request.ts';

export const trafficLimits = {
  /** Per-shard limits. Further partitions are not counted, and further clients are counted as one. */
  partitions: 50_000,
  clients: 1000,
  /** Longer client ids are truncated. */
  clientIdLength: 200,
  /** A client's entry can be evicted after it has been idle for this long. */
  silentMs: 60_000,
} as const;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

interface CountedPartition {
  readonly row: PartitionRow;
  readonly topicGeneration: number;
}

interface ProducedPartition extends CountedPartition {
  /** -1 if the batch was rejected before it was routed. */
  readonly entry: number;
  readonly errorCode: number;
}

interface PartitionCount {
  readonly generation: number;
  bytesIn: number;
  bytesOut: number;
}

/** Bytes by partition and by client, for the connections of one shard. */
export class TrafficCounts {
  private readonly byRow = new Map<PartitionRow, PartitionCount>();
  private readonly byClient = new Map<string, { readonly counts: Mutable<ClientTraffic>; seenAtMs: number }>();
  private readonly others = { user: '', clientId: '(others)', host: '', bytesIn: 0, bytesOut: 0, requests: 0 };
  private sweptAtMs = Number.NEGATIVE_INFINITY;

  /** `words`: the entries of the request's batches. */
  countProduce(request: Request, results: readonly ProducedPartition[], words: readonly number[]): void {
    const client = this.countRequest(request);
    for (const result of results) {
      if (result.entry === -1 || result.errorCode !== 0) continue;
      this.countBytes(client, result, 'bytesIn', words[result.entry * produceEntryWords + produceEntry.length]!);
    }
  }

  countFetch(request: Request, targets: readonly FetchPartition[]): void {
    if (request.exchange.isFromReplica) return;
    const client = this.countRequest(request);
    for (const target of targets) {
      if (target.records !== undefined) this.countBytes(client, target, 'bytesOut', target.records.lengthBytes);
    }
  }

  countShareFetch(
    request: Request,
    delivered: ReadonlyMap<{ readonly topicId: TopicId; readonly partition: number }, { readonly records: Uint8Array }>,
    topics: TopicDirectory,
  ): void {
    const client = this.countRequest(request);
    for (const [{ topicId, partition }, { records }] of delivered) {
      const topicRow = records.length === 0 ? -1 : topics.findByIdUuid(topicId);
      if (topicRow < 0) continue;
      const place = { row: topics.partitionRow(topicRow, partition), topicGeneration: topics.generationOf(topicRow) };
      this.countBytes(client, place, 'bytesOut', records.length);
    }
  }

  private countRequest({ identity, clientId: wholeId, exchange }: Request): Mutable<ClientTraffic> {
    const { principal, host } = identity;
    const clientId = (wholeId ?? '').slice(0, trafficLimits.clientIdLength);
    const key = `${host} ${principal.name.length} ${principal.name} ${clientId}`;
    let known = this.byClient.get(key);
    if (known === undefined && this.hasCapacity(exchange.receivedAtMs)) {
      known = { counts: { user: principal.name, clientId, host, bytesIn: 0, bytesOut: 0, requests: 0 }, seenAtMs: 0 };
      this.byClient.set(key, known);
    }
    if (known !== undefined) known.seenAtMs = exchange.receivedAtMs;
    const counts = known?.counts ?? this.others;
    counts.requests += 1;
    return counts;
  }

  private countBytes(
    client: Mutable<ClientTraffic>,
    { row, topicGeneration }: CountedPartition,
    direction: 'bytesIn' | 'bytesOut',
    bytes: number,
  ): void {
    client[direction] += bytes;
    let counts = this.byRow.get(row);
    if (counts?.generation !== topicGeneration) {
      if (counts === undefined && this.byRow.size >= trafficLimits.partitions) return;
      counts = { generation: topicGeneration, bytesIn: 0, bytesOut: 0 };
      this.byRow.set(row, counts);
    }
    counts[direction] += bytes;
  }

  clients(): ClientTraffic[] {
    const all = [...this.byClient.values()].map(({ counts }) => ({ ...counts }));
    return this.others.requests === 0 ? all : [...all, { ...this.others }];
  }

  /** Yields after each partition. Deleted ones are forgotten. */
  *partitions(topics: TopicDirectory, partitions: PartitionTable): Generator<void, PartitionTraffic[]> {
    const found: PartitionTraffic[] = [];
    for (const [row, { generation, bytesIn, bytesOut }] of this.byRow) {
      if (partitions.isLive(row) && partitions.topicGeneration(row) === generation) {
        const topic = topics.nameOf(partitions.topicRow(row));
        found.push({ topic, partition: partitions.partition(row), bytesIn, bytesOut });
      } else this.byRow.delete(row);
      yield;
    }
    return found;
  }

  private hasCapacity(nowMs: number): boolean {
    if (this.byClient.size >= trafficLimits.clients && nowMs - this.sweptAtMs >= 1000) {
      this.sweptAtMs = nowMs;
      for (const [key, { seenAtMs }] of this.byClient) {
        if (nowMs - seenAtMs >= trafficLimits.silentMs) this.byClient.delete(key);
      }
    }
    return this.byClient.size < trafficLimits.clients;
  }
}
