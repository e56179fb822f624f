import type { TopicRow } from '../../base/brands.ts';
import { compressionCodec } from '../../base/codec.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import {
  batchCodec,
  batchIsTransactional,
  batchMagic,
  batchProducerEpoch,
  batchProducerId,
} from '../../protocol/records/batch-view.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { ProduceRequestView } from '../../protocol/views/produce-request-view.ts';
import { ProduceResponseWriter } from '../../protocol/views/produce-response-writer.ts';
import type { Access } from '../../security/access.ts';
import { Admissions } from '../admissions.ts';
import type { ApiHandler, ListenerContext } from '../api.ts';
import { notLeaderError } from '../ask-owners.ts';
import { LeaderHints } from '../leader-hints.ts';
import { ProduceCall } from '../ports.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { holdsFirstProduce, throttle } from '../throttle.ts';
import { type TransactionParticipant, toClientErrorCode, verifyTransaction } from '../verify-transaction.ts';

/**
 * Produce, versions 3 to 13. (ApiVersions also advertises 0 to 2, because old clients look for them.) Topic IDs replace
 * names from version 13. Responses have per-record errors from 8, and the current leader from 10 (KIP-951).
 *
 * Batches stay in the receive buffer. Their partitions are looked up here, and the owning shards append them. A
 * connection's requests are pipelined, and their responses are sent in order.
 */
const zstdSince = 7;
const topicIdsSince = 13;
const leadersSince = 10;
/** A partition is added to the transaction implicitly by its first batch (KIP-890). */
const addsPartitionsSince = 12;
/** The client knows TRANSACTION_ABORTABLE (KIP-1050). */
const abortableSince = 11;
/** A client may write to internal topics only with this client id. */
const adminClientId = '__admin_client';

/** One partition's part of the response, in the order of the request. */
class PartitionResult {
  readonly partition: number;
  row = -1;
  topicRow = -1;
  topicGeneration = 0;
  errorCode: number;
  baseOffset = -1;
  logAppendTimeMs = -1;
  entry = -1;

  constructor(partition: number, errorCode: number) {
    this.partition = partition;
    this.errorCode = errorCode;
  }
}

/** A transactional batch for a partition that this node leads. */
interface TransactionalBatch {
  readonly result: PartitionResult;
  readonly shard: number;
  readonly from: number;
  readonly length: number;
}

/** A topic as the request lists it. */
interface ListedTopic {
  /** Where the topic's id or name lies in `names`, and the name's length; -1 for an id. */
  nameStart: number;
  readonly nameBytes: number;
  readonly partitionCount: number;
}

const view = new ProduceRequestView();
const responseWriter = new ProduceResponseWriter();
const noErrors: readonly never[] = [];
const idBytes = 16;
/** The usual size of a partition's part of the response, and of the rest apart from topic names. */
const responseBytes = { partition: 40, rest: 64 };

export function produceHandler(api: ApiRow, { services }: ListenerContext<BrokerServices>): ApiHandler {
  const admissions = new Admissions();
  return {
    api,
    overlaps: true,
    start(request, resume) {
      const { exchange, version } = request;
      view.open(exchange.bytes, request.bodyStart, exchange.end, version);
      if (request.peer.isNewProducer === true && holdsFirstProduce(services.quotas, request, view.acks)) return false;
      request.peer.coordinator?.produced(exchange.end - exchange.start);
      const produce = new ServedProduce(request, services, view.acks, view.timeoutMs);
      produce.plan(!hasUnauthorizedTransaction(request));
      if (produce.isInTransaction) {
        produce.verifyTransaction(admissions);
        return true;
      }
      if (produce.count > 0) return services.produce.start(produce, resume);
      produce.respond();
      return true;
    },
  };
}

/** One Produce request, from the partition lookups to the response. */
class ServedProduce extends ProduceCall {
  private readonly request: Request;
  private readonly requestBytes: number;
  private readonly services: BrokerServices;
  private readonly topics: ListedTopic[] = [];
  private readonly results: PartitionResult[] = [];
  /** The results for partitions that this node leads, by entry. */
  private readonly routed: PartitionResult[] = [];
  /** The buffer with the topic names: the request itself, or a copy once the request's memory is released. */
  private names: Uint8Array;
  private namesBytes = 0;
  private hints: LeaderHints | undefined;
  /** Transactional batches. They become entries once their partitions are verified to be in the transaction. */
  private readonly transactional: TransactionalBatch[] = [];

  constructor(request: Request, services: BrokerServices, acks: number, timeoutMs: number) {
    const { bytes, chunk, start, end } = request.exchange;
    super(bytes, chunk, acks, timeoutMs);
    this.request = request;
    this.requestBytes = end - start;
    this.services = services;
    this.names = bytes;
  }

  /**
   * Looks up every partition. Those that this node leads become entries.
   *
   * @param mayUseId false if the request has transactional batches, and its sender may not use the transactional id.
   */
  plan(mayUseId: boolean): void {
    const { topics } = this.services;
    const { access } = this.request;
    const byId = this.request.version >= topicIdsSince;
    while (view.nextTopic()) {
      const { topicNameBytes: nameBytes, topicPartitionCount: partitionCount } = view;
      const nameStart = byId ? view.topicIdStart : view.topicNameStart;
      this.topics.push({ nameStart, nameBytes, partitionCount });
      this.namesBytes += byId ? idBytes : nameBytes;
      const topicRow = byId
        ? topics.findById(this.bytes, nameStart)
        : topics.findByName(this.bytes, nameStart, nameBytes);
      const code = mayUseId
        ? this.authorizeTopic(topicRow, byId, access)
        : errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      while (view.nextPartition()) {
        if (code === 0) this.planPartition(topicRow, byId);
        else this.results.push(new PartitionResult(view.partition, code));
      }
    }
  }

  /** 0, or the error code if the sender may not write to the current topic, whether or not the topic exists. */
  private authorizeTopic(topicRow: TopicRow, byId: boolean, access: Access): number {
    if (access.isFree || (byId && topicRow < 0)) return 0;
    const { topicNameStart: start, topicNameBytes: length } = view;
    const name = topicRow < 0 ? decodeUtf8(this.bytes, start, start + length) : this.services.topics.nameOf(topicRow);
    return access.allows('Write', 'Topic', name) ? 0 : errorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private planPartition(topicRow: TopicRow, byId: boolean): void {
    const { request, services } = this;
    const { topics, partitions } = services;
    const result = new PartitionResult(view.partition, check(this.bytes, request.version));
    this.results.push(result);
    if (result.errorCode !== 0) return;
    const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, view.partition);
    if (row < 0) {
      result.errorCode = topicRow < 0 && byId ? errorCode.UNKNOWN_TOPIC_ID : errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    } else if (topics.isInternal(topicRow) && request.clientId !== adminClientId) {
      result.errorCode = errorCode.INVALID_TOPIC_EXCEPTION;
    } else if (this.acks < -1 || this.acks > 1) {
      result.errorCode = errorCode.INVALID_REQUIRED_ACKS;
    } else if (partitions.leader(row) !== services.nodeId) {
      result.row = row;
      result.topicGeneration = topics.generationOf(topicRow);
      result.errorCode = notLeaderError(services, row);
    } else {
      result.row = row;
      const shard = services.placement.shardOf(topics.nameHashOf(topicRow), view.partition);
      const length = Math.max(view.recordsBytes, 0);
      result.topicRow = topicRow;
      result.topicGeneration = topics.generationOf(topicRow);
      const from = view.recordsStart;
      const injected = request.exchange.injectedError?.(topics.nameOf(topicRow), view.partition) ?? 0;
      if (injected !== 0) {
        this.addEntry(result, shard, from, length);
        this.verified(result.entry, 0, 0, injected);
      } else if (length >= batchHeaderBytes && batchIsTransactional(this.bytes, from)) {
        this.transactional.push({ result, shard, from, length });
      } else this.addEntry(result, shard, from, length);
    }
  }

  private addEntry(result: PartitionResult, shard: number, from: number, length: number): void {
    result.entry = this.add(shard, result.row, result.topicGeneration, from, length);
    this.routed.push(result);
    const { trafficSample } = this.services;
    if (trafficSample.isRecording) trafficSample.note(this.request.peer.id, result.row, length);
  }

  get isInTransaction(): boolean {
    return this.transactional.length > 0;
  }

  /** Verifies the partitions with the transaction coordinator, and appends the batches that pass. */
  verifyTransaction(admissions: Admissions): void {
    const { services, request, bytes, transactional } = this;
    const { topics } = services;
    const first = transactional[0]!.from;
    const participant = {
      transactionalId: transactionalIdOf(bytes),
      producerId: batchProducerId(bytes, first),
      epoch: batchProducerEpoch(bytes, first),
      adds: request.version >= addsPartitionsSince,
    };
    const results = transactional.map(({ result }) => result);
    const admittedAtMs = admissions.find(participant, results, services.sharedMs());
    if (admittedAtMs !== undefined) {
      const codes = results.map(() => errorCode.NONE);
      this.addVerifiedEntries(participant, codes, admittedAtMs);
      return;
    }
    const partitions = results.map(({ topicRow, partition }) => {
      return { topic: topics.nameOf(topicRow), partitions: [partition] };
    });
    admissions.asked(participant);
    verifyTransaction(services, request, participant, partitions, (codes, verifiedAtMs) => {
      admissions.onResponse(participant, results, codes, verifiedAtMs);
      this.addVerifiedEntries(participant, codes, verifiedAtMs);
    });
  }

  /** `codes`: the coordinator's error code for each batch of the transaction. */
  private addVerifiedEntries(
    participant: TransactionParticipant,
    codes: readonly number[],
    verifiedAtMs: number,
  ): void {
    const { request, services, bytes, transactional } = this;
    const { producerId, epoch, adds } = participant;
    const knowsAbortable = request.version >= abortableSince;
    const transactionVersion = adds ? 2 : 0;
    for (const [index, { from, result, shard, length }] of transactional.entries()) {
      const isSame = batchProducerId(bytes, from) === producerId && batchProducerEpoch(bytes, from) === epoch;
      const refused = toClientErrorCode(codes[index]!, participant, knowsAbortable);
      const code = isSame ? refused : errorCode.INVALID_PRODUCER_ID_MAPPING;
      const isRetriable = code === errorCode.NOT_ENOUGH_REPLICAS || code === errorCode.CONCURRENT_TRANSACTIONS;
      if (code !== 0 && !isRetriable) {
        result.errorCode = code;
        continue;
      }
      this.addEntry(result, shard, from, length);
      this.verified(result.entry, verifiedAtMs, transactionVersion, code);
    }
    const start = (): void => {
      services.produce.start(this, start);
    };
    if (this.count > 0) start();
    else this.respond();
  }

  protected batchCompleted(index: number, code: number, baseOffset: number, logAppendTimeMs: number): void {
    const result = this.routed[index];
    result.errorCode = code;
    result.baseOffset = baseOffset;
    result.logAppendTimeMs = logAppendTimeMs;
  }

  /** Replication may take long, so only numbers and names are kept while waiting for it. */
  protected allWritten(): void {
    const { bytes, topics } = this;
    this.names = new Uint8Array(this.namesBytes);
    let at = 0;
    for (const topic of topics) {
      const length = topic.nameBytes < 0 ? idBytes : topic.nameBytes;
      this.names.set(bytes.subarray(topic.nameStart, topic.nameStart + length), at);
      topic.nameStart = at;
      at += length;
    }
    this.bytes = emptyBytes;
    this.request.exchange.releaseRequest();
  }

  protected allCompleted(): void {
    try {
      this.respond();
    } catch (error) {
      this.services.fail(this.request, error);
    }
  }

  respond(): void {
    const { request, services, results, acks } = this;
    const { exchange } = request;
    for (const result of results) recordMetrics(services, result);
    services.monitoring?.traffic?.countProduce(request, results, this.words);
    const throttleMs = throttle(services.quotas, request, 'producer_byte_rate', this.requestBytes);
    if (acks !== 0) this.sendResponse(throttleMs);
    // With acks=0 there is no response: the client learns of a failure because its connection is closed.
    else if (results.some((result) => result.errorCode !== 0)) exchange.abort('a produce with acks=0 failed');
    else exchange.respond(noErrors);
  }

  private sendResponse(throttleMs: number): void {
    const { request, topics, results } = this;
    const writer = request.beginResponse(
      responseBytes.rest + this.namesBytes + results.length * responseBytes.partition,
    );
    responseWriter.begin(writer, request.version, topics.length);
    let next = 0;
    for (const { nameStart, nameBytes, partitionCount } of topics) {
      responseWriter.topic(this.names, nameStart, nameBytes, partitionCount);
      for (const end = next + partitionCount; next < end; next++) this.writePartitionResponse(results[next]);
    }
    responseWriter.end(throttleMs, this.hints?.endpoints ?? noErrors);
    request.sendResponse(writer.segments());
  }

  private writePartitionResponse(result: PartitionResult): void {
    const { request, services } = this;
    const { row, errorCode: code } = result;
    services.metrics.countError(request.api.key, code);
    const isElsewhere = request.version >= leadersSince && code === errorCode.NOT_LEADER_OR_FOLLOWER;
    if (isElsewhere) this.hints ??= new LeaderHints(services, request.identity.listenerName);
    const leader = isElsewhere ? this.hints?.leaderOf(row, result.topicGeneration) : undefined;
    const detail = result.entry === -1 ? undefined : this.details?.get(result.entry);
    responseWriter.partition(
      result.partition,
      code,
      result.baseOffset,
      result.logAppendTimeMs,
      code !== 0 && !includesLogStart(result, detail) ? -1 : Math.max(services.runtime.logStartOffset(row), 0),
      detail?.recordErrors ?? noErrors,
      detail?.message ?? null,
      leader?.id ?? -1,
      leader?.epoch ?? -1,
    );
  }
}

/** Checks the current partition's records as far as that is possible without the topic. */
function check(bytes: Uint8Array, version: number): number {
  const at = view.recordsStart;
  if (view.recordsBytes < batchHeaderBytes || batchMagic(bytes, at) !== 2) return 0;
  if (version < zstdSince && batchCodec(bytes, at) === compressionCodec.zstd) {
    return errorCode.UNSUPPORTED_COMPRESSION_TYPE;
  }
  const lacksId = batchIsTransactional(bytes, at) && view.transactionalIdBytes < 0;
  return lacksId ? errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED : 0;
}

/**
 * Whether the request has transactional batches for an id that its sender may not use. An id in a request without
 * transactional batches does not matter.
 */
function hasUnauthorizedTransaction({ access, exchange, bodyStart, version }: Request): boolean {
  const { bytes, end } = exchange;
  if (access.isFree || view.transactionalIdBytes < 0) return false;
  if (access.allows('Write', 'TransactionalId', transactionalIdOf(bytes))) return false;
  let isTransactional = false;
  while (view.nextTopic()) {
    while (view.nextPartition()) {
      isTransactional ||= view.recordsBytes >= batchHeaderBytes && batchIsTransactional(bytes, view.recordsStart);
    }
  }
  view.open(bytes, bodyStart, end, version);
  return isTransactional;
}

/** Returns the transactional ID of the request that `view` has open. */
function transactionalIdOf(bytes: Uint8Array): string {
  const { transactionalIdStart: start, transactionalIdBytes: length } = view;
  return decodeUtf8(bytes, start, start + length);
}

/** The response has the log start offset if the log rejected the batch, but not if the batch never reached the log. */
function includesLogStart({ entry, errorCode: code }: PartitionResult, detail: ProduceDetail | undefined): boolean {
  if (entry === -1) return false;
  const beforeLog = code === errorCode.INVALID_RECORD && (detail?.recordErrors.length ?? 0) === 0;
  return !beforeLog && !withoutLogStart.has(code);
}

/** Errors that Apache Kafka does not count as failed requests; their responses have no log start offset. */
const withoutLogStart: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.MESSAGE_TOO_LARGE,
  errorCode.RECORD_LIST_TOO_LARGE,
  errorCode.CORRUPT_MESSAGE,
  errorCode.KAFKA_STORAGE_ERROR,
]);

function recordMetrics(
  { metrics }: BrokerServices,
  { entry, topicRow, topicGeneration, errorCode: code }: PartitionResult,
): void {
  if (entry === -1) return;
  metrics.countProduce(topicRow, topicGeneration, code !== 0 && !withoutLogStart.has(code));
}
