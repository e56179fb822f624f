import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { PartitionData } from '#engine/protocol/generated/share-fetch-response.js';
import type { KnownBroker } from '../broker.ts';
import { partitionName } from '../call-leaders.ts';
import { KafkaError, throwIfError } from '../errors.ts';
import { monotonicMs } from '../timers.ts';
import { PendingAcknowledgements } from './acknowledgements.ts';
import { type LockedRecord, lockedRecords, type RecordLock } from './locked-records.ts';
import type { SharedPartition } from './member.ts';

export interface ShareFetchSettings {
  /** With `batch_optimized` a broker locks whole batches, so it may lock more; `record_limit` is strict (KIP-1206). */
  readonly maxRecords: number;
  readonly acquireMode: 'batch_optimized' | 'record_limit';
  /** The broker responds once it has `minBytes`, or after `fetchWaitMs`. */
  readonly minBytes: number;
  readonly fetchWaitMs: number;
  readonly maxBytes: number;
}

/** The consumer, as seen by its sessions. */
export interface SessionOwner {
  readonly groupId: string;
  readonly memberId: string;
  readonly settings: Omit<ShareFetchSettings, 'fetchWaitMs'>;
  readonly requestTimeoutMs: number;
  /** Asks the broker for `LockedRecord.isSuspect`. */
  readonly markSuspects?: true;
  connect(node: number): Promise<KnownBroker>;
  /** Called when the first unsent acknowledgement is queued. */
  hasWork(): void;
  received(records: LockedRecord[], lock: RecordLock): void;
  /** The partition could not be read. */
  refused(partition: SharedPartition, error: unknown): void;
  /** Called when acknowledgements fail, so their records will be redelivered. */
  lost?(error: unknown): void;
  /** The session has ended, and with it all its locks. */
  ended?(error: unknown): void;
}

interface PartitionAcknowledgements {
  readonly partition: SharedPartition;
  readonly acknowledgements: PendingAcknowledgements;
}

const acquireModes = { batch_optimized: 0, record_limit: 1 } as const;
const openEpoch = 0;
const closeEpoch = -1;
const lastEpoch = 2 ** 31 - 1;
const firstVersionWithRenewal = 2;

export function sharedPartitionKey({ topicId, partition }: Omit<SharedPartition, 'topic'>): string {
  return `${topicId} ${partition}`;
}

/**
 * A share session with one broker. Requests carry sequential epochs, so only one is in flight. A disconnect or
 * top-level error ends the session and releases its records, and the next fetch opens a new one.
 */
export class ShareSession {
  /** Set while a request is in progress; resolves when its response has been dealt with. */
  request: Promise<void> | null = null;
  isFetching = false;
  private readonly node: number;
  private readonly owner: SessionOwner;
  private broker: KnownBroker | null = null;
  private epoch = openEpoch;
  /** Incremented when a session ends, which invalidates its locks. */
  private generation = 0;
  /** The partitions in the broker's copy of the session. */
  private partitions = new Map<string, SharedPartition>();
  private unsent = new Map<string, PartitionAcknowledgements>();
  private carriesAcknowledgements = false;

  constructor(node: number, owner: SessionOwner) {
    this.node = node;
    this.owner = owner;
  }

  get hasUnsent(): boolean {
    return this.unsent.size > 0;
  }

  /** Whether any acknowledgement still waits for its response. */
  get isUnsettled(): boolean {
    return this.hasUnsent || this.carriesAcknowledgements;
  }

  /**
   * Whether the unsent acknowledgements can be piggybacked on a fetch of these partitions. A fetch with a renewal must
   * not request records.
   */
  canPiggybackOn(partitions: readonly SharedPartition[]): boolean {
    const keys = new Set(partitions.map(sharedPartitionKey));
    return [...this.unsent].every(([key, { acknowledgements }]) => keys.has(key) && acknowledgements.canPiggyback);
  }

  /** Acquires records from these partitions, piggybacking the unsent acknowledgements. */
  fetch(
    partitions: readonly SharedPartition[],
    maxWaitMs: number,
    maxRecords = this.owner.settings.maxRecords,
  ): Promise<void> {
    this.isFetching = true;
    return this.run(partitions, (broker, sent) => this.fetchOn(broker, sent, partitions, { maxWaitMs, maxRecords }));
  }

  acknowledge(): Promise<void> {
    return this.run([], (broker, sent) => this.acknowledgeOn(broker, sent, this.epoch));
  }

  /** Sends the unsent acknowledgements. The broker releases all other records. */
  async close(): Promise<void> {
    await this.request;
    if (this.epoch !== openEpoch) await this.run([], (broker, sent) => this.acknowledgeOn(broker, sent, closeEpoch));
    this.end();
  }

  private run(
    fetched: readonly SharedPartition[],
    exchange: (broker: KnownBroker, sent: Map<string, PartitionAcknowledgements>) => Promise<void>,
  ): Promise<void> {
    if (this.broker?.connection.isClosed === true) this.end();
    const sent = this.unsent;
    this.unsent = new Map();
    this.carriesAcknowledgements = sent.size > 0;
    const attempt = async (): Promise<void> => {
      if (fetched.length > 0) this.broker ??= await this.connect();
      if (this.broker !== null) await exchange(this.broker, sent);
      for (const { acknowledgements } of sent.values()) acknowledgements.settle(null);
    };
    this.request = attempt()
      .catch((error: unknown) => {
        if (sent.size > 0) this.owner.lost?.(error);
        for (const { acknowledgements } of sent.values()) acknowledgements.settle(error);
        this.end();
        for (const partition of fetched) this.owner.refused(partition, error);
      })
      .finally(() => {
        this.request = null;
        this.isFetching = false;
        this.carriesAcknowledgements = false;
      });
    return this.request;
  }

  /** Watches the connection, so that the owner also learns of a disconnect between requests. */
  private async connect(): Promise<KnownBroker> {
    const broker = await this.owner.connect(this.node);
    void broker.connection.closed.then(() => {
      if (this.broker === broker && this.request === null) this.end();
    });
    return broker;
  }

  /** The connection is closed too, because that makes the broker release the records at once. */
  private end(): void {
    for (const { partition, acknowledgements } of this.unsent.values()) {
      this.owner.lost?.(sessionEndedError(partition));
      acknowledgements.settle(sessionEndedError(partition));
    }
    void this.broker?.connection.close();
    this.broker = null;
    this.epoch = openEpoch;
    this.generation++;
    this.partitions = new Map();
    this.unsent = new Map();
    this.owner.ended?.(
      new KafkaError(errorCode.SHARE_SESSION_NOT_FOUND, `node ${this.node}`, 'the share session has ended'),
    );
  }

  private async fetchOn(
    broker: KnownBroker,
    sent: ReadonlyMap<string, PartitionAcknowledgements>,
    partitions: readonly SharedPartition[],
    { maxWaitMs, maxRecords }: { readonly maxWaitMs: number; readonly maxRecords: number },
  ): Promise<void> {
    const { groupId, memberId, settings, requestTimeoutMs } = this.owner;
    const { minBytes, maxBytes, acquireMode } = settings;
    const wanted = new Map(partitions.map((each) => [sharedPartitionKey(each), each]));
    const named = [...wanted].flatMap(([key, each]) => (sent.has(key) || !this.partitions.has(key) ? [each] : []));
    const forgotten = [...this.partitions].flatMap(([key, each]) => (wanted.has(key) ? [] : [each]));
    const request = {
      groupId,
      memberId,
      shareSessionEpoch: this.epoch,
      maxWaitMs,
      minBytes,
      maxBytes,
      maxRecords,
      batchSize: maxRecords,
      markSuspects: this.owner.markSuspects,
      shareAcquireMode: acquireModes[acquireMode],
      topics: topicsOf(named, sent),
      forgottenTopicsData: forgotten.map(({ topicId, partition }) => ({ topicId, partitions: [partition] })),
    };
    const requestedAtMs = monotonicMs();
    const response = await broker.call(apiKey.ShareFetch, request, { timeoutMs: maxWaitMs + requestTimeoutMs });
    throwIfError(response.errorCode, `ShareFetch from node ${this.node}`, response.errorMessage);
    this.nextEpoch();
    this.partitions = wanted;
    for (const { topicId, partitions: responses } of response.responses) {
      for (const data of responses) {
        const key = sharedPartitionKey({ topicId, partition: data.partitionIndex });
        const partition = wanted.get(key);
        if (partition === undefined) continue;
        this.recordOutcome(sent.get(key), data.acknowledgeErrorCode, data.acknowledgeErrorMessage);
        this.onPartitionData(partition, data, this.lockOf(partition, requestedAtMs, response.acquisitionLockTimeoutMs));
      }
    }
  }

  private onPartitionData(partition: SharedPartition, data: PartitionData, lock: RecordLock): void {
    try {
      throwIfError(data.errorCode, `partition ${partitionName(partition)}`, data.errorMessage);
      this.owner.received(lockedRecords(partition, data, lock), lock);
    } catch (error) {
      this.owner.refused(partition, error);
    }
  }

  private async acknowledgeOn(
    broker: KnownBroker,
    sent: ReadonlyMap<string, PartitionAcknowledgements>,
    epoch: number,
  ): Promise<void> {
    const { groupId, memberId } = this.owner;
    const all = [...sent.values()];
    const isRenewAck = all.some(({ acknowledgements }) => acknowledgements.hasRenewal);
    if (isRenewAck && broker.versionOf(apiKey.ShareAcknowledge) < firstVersionWithRenewal) {
      throw new KafkaError(errorCode.UNSUPPORTED_VERSION, `node ${this.node}`, 'renewing a lock needs Kafka 4.2');
    }
    const topics = topicsOf(
      all.map(({ partition }) => partition),
      sent,
    );
    const request = { groupId, memberId, shareSessionEpoch: epoch, isRenewAck, topics };
    const response = await broker.call(apiKey.ShareAcknowledge, request);
    throwIfError(response.errorCode, `ShareAcknowledge to node ${this.node}`, response.errorMessage);
    this.nextEpoch();
    for (const { topicId, partitions } of response.responses) {
      for (const { partitionIndex: partition, errorCode: code, errorMessage } of partitions) {
        this.recordOutcome(sent.get(sharedPartitionKey({ topicId, partition })), code, errorMessage);
      }
    }
  }

  private nextEpoch(): void {
    this.epoch = this.epoch === lastEpoch ? 1 : this.epoch + 1;
  }

  private recordOutcome(sent: PartitionAcknowledgements | undefined, code: number, text: string | null): void {
    if (sent === undefined || code === errorCode.NONE) return;
    const error = new KafkaError(code, acknowledgeDescription(sent.partition), text);
    this.owner.lost?.(error);
    sent.acknowledgements.settle(error);
  }

  private lockOf(partition: SharedPartition, requestedAtMs: number, lockMs: number): RecordLock {
    const { generation } = this;
    const key = sharedPartitionKey(partition);
    const durationMs = lockMs > 0 ? lockMs : Number.POSITIVE_INFINITY;
    const endMs = monotonicMs() + durationMs;
    const pending = (): PendingAcknowledgements | null => {
      if (this.generation !== generation) {
        this.owner.lost?.(sessionEndedError(partition));
        return null;
      }
      let unsent = this.unsent.get(key);
      if (unsent === undefined) {
        unsent = { partition, acknowledgements: new PendingAcknowledgements() };
        this.unsent.set(key, unsent);
        this.owner.hasWork();
      }
      return unsent.acknowledgements;
    };
    return {
      requestedAtMs,
      durationMs,
      isHeld: () =>
        this.generation === generation && this.broker?.connection.isClosed === false && monotonicMs() < endMs,
      acknowledge: (offset, type, options) => {
        const acknowledgements = pending();
        if (acknowledgements === null) options?.done?.(sessionEndedError(partition));
        else acknowledgements.add(offset, type, options);
      },
      acknowledgeRange: (first, last, type) => pending()?.addRange(first, last, type),
    };
  }
}

function acknowledgeDescription(partition: SharedPartition): string {
  return `acknowledging records of ${partitionName(partition)}`;
}

function sessionEndedError(partition: SharedPartition): KafkaError {
  const why = 'the session that locked them has ended, so they are delivered again';
  return new KafkaError(errorCode.SHARE_SESSION_NOT_FOUND, acknowledgeDescription(partition), why);
}

function topicsOf(partitions: readonly SharedPartition[], sent: ReadonlyMap<string, PartitionAcknowledgements>) {
  return Array.from(
    Map.groupBy(partitions, ({ topicId }) => topicId),
    ([topicId, own]) => ({
      topicId,
      partitions: own.map((each) => ({
        partitionIndex: each.partition,
        acknowledgementBatches: sent.get(sharedPartitionKey(each))?.acknowledgements.batches() ?? [],
      })),
    }),
  );
}
