import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { BatchIdentity } from '../../forks/fork-search.ts';
import type { UncleanEpochs } from '../../log/manifest/manifest.ts';
import type { SourceCompaction } from '../../protocol/compaction-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import type { FetchRequest } from '../../protocol/generated/fetch-request.js';
import type { FetchResponse, PartitionData } from '../../protocol/generated/fetch-response.js';
import type { ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import type { ListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import { batchIdentity } from '../../protocol/records/batch-view.ts';
import { hasBatchHeader, isLegacyBatch } from '../../protocol/records/old-batches.ts';
import type { Init } from '../../protocol/types.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { type ComparedLog, type Lookup, LookupQueue } from './lookup-queue.ts';

/** A response is null if the request fails, and is only valid in the callback. */
export interface PeerCalls {
  fetch(node: NodeId, request: Init<FetchRequest>, done: (response: FetchResponse | null) => void): void;
  listOffsets(
    node: NodeId,
    request: Init<ListOffsetsRequest>,
    done: (response: ListOffsetsResponse | null) => void,
  ): void;
}

export interface PeerEnd {
  readonly offset: number;
  /** The leader epoch of the last batch; null if that cannot be read. */
  readonly epoch: number | null;
  /** The peer may have lost records that it had reported as flushed. */
  readonly hasLostRecords?: boolean | undefined;
}

/** The offsets on a peer's disk. */
export interface PeerRange {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** A peer that is asked as the `leader` responds only once it serves, because until then it may still copy records. */
export type PeerRole = 'leader' | 'replica';

export interface PeerRecords {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  /** Null unless the two logs diverge. */
  readonly diverging: { readonly epoch: number; readonly endOffset: number } | null;
  readonly bytes: Uint8Array;
  readonly compaction: SourceCompaction | undefined;
}

interface OffsetLookup extends Lookup {
  readonly timestamp: bigint;
}

export interface PeerOffset {
  readonly code: number;
  readonly offset: number;
  /** Undefined after an error, and from Apache Kafka. */
  readonly uncleanEpochs?: UncleanEpochs | undefined;
  readonly hasLostRecords?: boolean | undefined;
}

interface EndLookup extends Lookup {
  readonly end: { readonly offset: number; readonly epoch: number };
}

/** Each peer has queues of its own, so that an absent one delays no other. */
interface Peer {
  readonly offsets: Record<PeerRole, LookupQueue<OffsetLookup, PeerOffset>>;
  readonly identities: LookupQueue<EndLookup, BatchIdentity | number>;
  readonly ends: LookupQueue<EndLookup, PeerRecords>;
  readonly reads: Semaphore;
  respondedMs: number;
  throttledUntilMs: number;
}

export const retriableErrors: ReadonlySet<number> = new Set([
  errorCode.NETWORK_EXCEPTION,
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.REPLICA_NOT_AVAILABLE,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

const unanswered: PeerOffset = { code: errorCode.NETWORK_EXCEPTION, offset: -1 };
const latest = -1n;
const earliestLocal = -4n;
const fetchBytes = 1024 * 1024;
const fetchesPerPeer = 32;
const maxThrottleMs = 1000;
/** A peer counts as throttling for this much longer, because the next batch would exceed the quota again. */
const throttleMemoryMs = 60_000;
/** Apache Kafka serves records beyond the high watermark only to followers, and to this ID of a future replica. */
const futureReplicaId = -3;

/** Reads the logs of other replicas with requests that followers of every release and of Apache Kafka serve. */
export class PeerLogs {
  private readonly calls: PeerCalls;
  private readonly clock: Clock;
  private readonly peers = new Map<NodeId, Peer>();

  constructor(calls: PeerCalls, clock: Clock) {
    this.calls = calls;
    this.clock = clock;
  }

  /** When the broker last reported the end of any log. */
  lastResponseMs(node: NodeId): number {
    return this.peerOf(node).respondedMs;
  }

  /** Apache Kafka applies consumer quotas to these fetches, which can withhold a batch for ever. */
  isThrottling(node: NodeId): boolean {
    return this.clock.monotonicMs() < this.peerOf(node).throttledUntilMs;
  }

  /** Whether the error will pass. Apache Kafka may deny or throttle a request for ever, and is then trusted. */
  mustRetry(node: NodeId, code: number): boolean {
    return retriableErrors.has(code) && !this.isThrottling(node);
  }

  /** The size of the peer's log; undefined if it does not tell. The offset that is asked for only has to exist. */
  async sizeOf(node: NodeId, log: ComparedLog): Promise<number | 'later' | undefined> {
    const { code, offset } = await this.listOffset(node, log, latest);
    const found = code === 0 ? await this.probe(node, log, offset, -1) : undefined;
    return this.mustRetry(node, found?.errorCode ?? code) ? 'later' : found?.compaction?.logBytes;
  }

  /** Returns an error code if the end is not known. The epoch is read only for an end above `epochAbove`. */
  async endOf(node: NodeId, log: ComparedLog, own: EndLookup['end'], epochAbove: number): Promise<PeerEnd | number> {
    const peer = this.peerOf(node);
    const { code, offset, hasLostRecords } = await this.listOffset(node, log, latest);
    if (code !== 0) return code;
    const needsEpoch = offset > epochAbove;
    // Most logs are equal, and one request confirms that for many of them.
    const found =
      needsEpoch && offset === own.offset && own.epoch >= 0 && (await this.probe(node, log, offset, own.epoch));
    const isSame = found !== false && found.errorCode === 0 && found.diverging === null;
    const last = !needsEpoch || isSame ? null : await this.read(node, log, offset - 1, -1, 1);
    if (last?.errorCode === errorCode.NETWORK_EXCEPTION) return last.errorCode;
    peer.respondedMs = this.clock.monotonicMs();
    const epoch = isSame ? own.epoch : (firstIdentity(last?.bytes ?? emptyBytes)?.epoch ?? null);
    return { offset, epoch, ...(hasLostRecords && { hasLostRecords }) };
  }

  /** What the peer responds to a log that ends at this offset and epoch, without the records. */
  async probe(node: NodeId, log: ComparedLog, offset: number, epoch: number): Promise<PeerRecords> {
    return (await this.peerOf(node).ends.lookUp({ log, end: { offset, epoch } })) ?? recordsOf(undefined);
  }

  /** Returns an error code if the range is not known. */
  async rangeOf(node: NodeId, log: ComparedLog, role: PeerRole): Promise<PeerRange | number> {
    const end = await this.listOffset(node, log, latest, role);
    if (end.code !== 0) return end.code;
    // A read below the real start only fails, so a peer that does not know this timestamp can still be compared.
    return { startOffset: Math.max(0, await this.startOf(node, log)), endOffset: end.offset };
  }

  /** The end of the peer's log, with its unclean epochs. */
  latestOf(node: NodeId, log: ComparedLog, role: PeerRole): Promise<PeerOffset> {
    return this.listOffset(node, log, latest, role);
  }

  /** The batch at this offset, or the error code. That is 0 if there is no batch, and may be 0 if it is larger. */
  async identityAt(
    node: NodeId,
    log: ComparedLog,
    offset: number,
    batchBytes: number,
  ): Promise<BatchIdentity | number> {
    const found = await this.peerOf(node).identities.lookUp({ log, end: { offset, epoch: -1 }, batchBytes });
    return found ?? errorCode.NETWORK_EXCEPTION;
  }

  /** The first offset on the peer's disk, or -1. */
  async startOf(node: NodeId, log: ComparedLog): Promise<number> {
    const { code, offset } = await this.listOffset(node, log, earliestLocal);
    return code === 0 ? offset : -1;
  }

  /** Reads from an offset below the peer's end. */
  async read(
    node: NodeId,
    log: ComparedLog,
    offset: number,
    epoch: number,
    maxBytes = fetchBytes,
  ): Promise<PeerRecords> {
    const fetch = (replicaId: number) => this.fetch(node, log, replicaId, offset, epoch, maxBytes);
    const first = await fetch(readerId.comparer);
    const isWithheld = first.errorCode === 0 && first.diverging === null && first.bytes.length === 0;
    // Millrace treats a future replica as a consumer, and would hide delayed records from it.
    const hasDelays = log.partition.delays !== null || log.partition.validation.delays !== undefined;
    return isWithheld && !hasDelays && offset >= first.highWatermark ? fetch(futureReplicaId) : first;
  }

  private async listOffset(node: NodeId, log: ComparedLog, timestamp: bigint, role: PeerRole = 'replica') {
    const listed = await this.peerOf(node).offsets[role].lookUp({ log, timestamp });
    return listed ?? unanswered;
  }

  private fetch(node: NodeId, log: ComparedLog, replicaId: number, offset: number, epoch: number, maxBytes: number) {
    const request = fetchRequest(replicaId, [{ log, end: { offset, epoch } }], maxBytes);
    return this.peerOf(node).reads.run(async () =>
      log.isCurrent
        ? new Promise<PeerRecords>((done) =>
            this.sendFetch(node, request, (response) => done(recordsOf(response?.responses[0]?.partitions[0]))),
          )
        : recordsOf(undefined),
    );
  }

  private sendFetch(node: NodeId, request: Init<FetchRequest>, done: (response: FetchResponse | null) => void): void {
    this.calls.fetch(node, request, (response) => {
      const toleratedMs = response?.responses.length === 0 ? 0 : maxThrottleMs;
      if (response !== null && response.throttleTimeMs > toleratedMs)
        this.peerOf(node).throttledUntilMs = this.clock.monotonicMs() + response.throttleTimeMs + throttleMemoryMs;
      done(response);
    });
  }

  private peerOf(node: NodeId): Peer {
    const { calls } = this;
    const offsetsOf = (role: PeerRole): Peer['offsets'][PeerRole] =>
      new LookupQueue((lookups, done) =>
        calls.listOffsets(node, listOffsetsRequest(lookups, role), (response) =>
          done(listedOffsets(lookups, response)),
        ),
      );
    const peer: Peer = this.peers.get(node) ?? {
      offsets: { leader: offsetsOf('leader'), replica: offsetsOf('replica') },
      identities: new LookupQueue((lookups, done) => {
        const maxBytes = lookups.reduce((sum, { batchBytes = 0 }) => sum + batchBytes, 0);
        if (this.isThrottling(node)) done([]);
        else
          this.sendFetch(node, fetchRequest(readerId.comparer, lookups, maxBytes), (response) =>
            done(identities(lookups, response)),
          );
      }),
      ends: new LookupQueue((lookups, done) =>
        calls.fetch(node, fetchRequest(readerId.comparer, lookups, 1), (response) =>
          done(partitionsOf(lookups, response).map((data) => recordsOf(data && { ...data, records: null }))),
        ),
      ),
      reads: new Semaphore(() => fetchesPerPeer),
      respondedMs: Number.NEGATIVE_INFINITY,
      throttledUntilMs: Number.NEGATIVE_INFINITY,
    };
    this.peers.set(node, peer);
    return peer;
  }
}

function listOffsetsRequest(lookups: readonly OffsetLookup[], role: PeerRole): Init<ListOffsetsRequest> {
  const byTopic = Map.groupBy(lookups, ({ log }) => log.partition.identity.topic);
  const topics = Array.from(byTopic, ([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ log, timestamp }) => ({
      partitionIndex: log.partition.identity.partition,
      currentLeaderEpoch: log.leaderEpoch,
      timestamp,
    })),
  }));
  const { nodeId } = lookups[0].log.partition.host.replication;
  return { replicaId: role === 'leader' ? nodeId : readerId.comparer, topics, describeUncleanEpochs: true };
}

function listedOffsets(lookups: readonly Lookup[], response: ListOffsetsResponse | null) {
  const byName = new Map<string, PeerOffset>();
  for (const { name, partitions } of response?.topics ?? []) {
    for (const { partitionIndex, errorCode: code, offset, uncleanEpochs, hasLostRecords } of partitions)
      byName.set(`${name}-${partitionIndex}`, { code, offset: Number(offset), uncleanEpochs, hasLostRecords });
  }
  return lookups.map(({ log }) => byName.get(log.partition.name));
}

function fetchRequest(replicaId: number, lookups: readonly EndLookup[], maxBytes: number): Init<FetchRequest> {
  const byTopic = Map.groupBy(lookups, ({ log }) => log.partition.identity.topicId);
  const topics = Array.from(byTopic, ([topicId, ofTopic]) => ({
    topicId,
    partitions: ofTopic.map(({ log, end, batchBytes }) => ({
      partition: log.partition.identity.partition,
      currentLeaderEpoch: log.leaderEpoch,
      fetchOffset: BigInt(end.offset),
      lastFetchedEpoch: end.epoch,
      partitionMaxBytes: batchBytes ?? maxBytes,
    })),
  }));
  return { replicaId, maxWaitMs: 0, minBytes: 0, maxBytes, topics };
}

/** The part of the response for each lookup. */
function partitionsOf(lookups: readonly Lookup[], response: FetchResponse | null) {
  const parts = (response?.responses ?? []).flatMap(({ topicId, partitions }) =>
    partitions.map((data) => [`${topicId}-${data.partitionIndex}`, data] as const),
  );
  const byName = new Map(parts);
  return lookups.map(({ log }) => byName.get(`${log.partition.identity.topicId}-${log.partition.identity.partition}`));
}

function identities(lookups: readonly Lookup[], response: FetchResponse | null) {
  return partitionsOf(lookups, response).map(
    (data) => data && (firstIdentity(data.records ?? emptyBytes) ?? data.errorCode),
  );
}

function firstIdentity(bytes: Uint8Array): BatchIdentity | undefined {
  return hasBatchHeader(bytes, 0, bytes.length) && !isLegacyBatch(bytes, 0) ? batchIdentity(bytes, 0) : undefined;
}

function recordsOf(data: PartitionData | undefined): PeerRecords {
  const { epoch = -1, endOffset = -1n } = data?.divergingEpoch ?? {};
  return {
    errorCode: data?.errorCode ?? errorCode.NETWORK_EXCEPTION,
    highWatermark: Number(data?.highWatermark ?? -1),
    logStartOffset: Number(data?.logStartOffset ?? -1),
    diverging: epoch < 0 ? null : { epoch, endOffset: Number(endOffset) },
    bytes: new Uint8Array(data?.records ?? []),
    compaction: data?.compaction && { ...data.compaction, logBytes: data.logBytes },
  };
}
