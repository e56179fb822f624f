/**
 * Finds the replicas of a compacted partition that give a consumer another result than the others. A record that only
 * some replicas have is harmless if it was aborted there, or if a later record has replaced or deleted its key.
 */
import { hash } from 'node:crypto';
import type { ReplicaRecord } from './replica-records.ts';

/** What one replica has, and the others have removed. */
export interface Disagreement {
  readonly broker: number;
  readonly keyCount: number;
  /** The offset of the first such value; null without one. */
  readonly firstOffset: number | null;
  /** The first offsets of the transactions that have no marker. */
  readonly openTransactions: readonly number[];
}

/** The number of records that all comparisons of a command may still keep in memory. */
export interface TrackingBudget {
  left: number;
}

/** This takes about 400 MB. Records in open transactions may exceed it by as many again. */
export const maxTrackedRecords = 1_000_000;

/** A key of which some replicas lack a record. */
interface TrackedKey {
  readonly id: string;
  /** Those whose logs had begun at that record. */
  readonly brokers: readonly number[];
  /** For each of them, the offset of the latest committed record, or -1, and whether that has a value. */
  readonly latest: { offset: number; hasValue: boolean }[];
  /** How many of its records wait for a marker. */
  pendingCount: number;
}

interface PendingRecord {
  readonly key: TrackedKey;
  readonly offset: number;
  readonly hasValue: boolean;
  readonly isOnAll: boolean;
}

export class ConsumerResults {
  /** The records that only some replicas have, and that did not fit in the budget. */
  untrackedCount = 0;
  private readonly budget: TrackingBudget;
  private readonly keys = new Map<string, TrackedKey>();
  /** By broker and producer ID. */
  private readonly pending = new Map<number, Map<bigint, PendingRecord[]>>();

  constructor(budget: TrackingBudget) {
    this.budget = budget;
  }

  /** Until then, the records that all replicas have do not matter. */
  get isTracking(): boolean {
    return this.keys.size > 0;
  }

  /** Takes the records that some of `brokers` have at the next offset. */
  add(records: readonly ReplicaRecord[], brokers: readonly number[]): void {
    const [{ content, offset, producerId }] = records;
    if (content.type !== 'record') {
      for (const { broker } of records) this.end(broker, producerId!, content.type === 'commit marker');
      return;
    }
    const isOnAll = records.length === brokers.length;
    if (content.key === null || (isOnAll && !this.isTracking)) return;
    const id = hash('sha256', content.key, 'base64url');
    const key = this.keys.get(id) ?? (isOnAll ? undefined : this.track(id, brokers));
    if (key === undefined) return;
    const record = { key, offset, hasValue: content.value !== null, isOnAll };
    if (producerId !== null && this.budget.left <= -maxTrackedRecords) {
      // Without this record, its key could be reported although a later value has replaced it.
      this.untrackedCount += this.keys.size;
      this.clear();
      return;
    }
    for (const { broker } of records) {
      if (producerId === null) commit(broker, record);
      else this.hold(broker, producerId, record);
    }
    this.forgetIfEqual(key);
  }

  /** Forgets everything, because the comparison has ended, or retention has deleted records that it has not read. */
  clear(): void {
    for (const { pendingCount } of this.keys.values()) this.budget.left += 1 + pendingCount;
    this.keys.clear();
    this.pending.clear();
  }

  /** Valid once `brokers` have been read beyond everything that they had compacted. */
  disagreements(brokers: readonly number[]): Disagreement[] {
    const found = brokers.map((broker) => {
      let [keyCount, firstOffset] = [0, Number.POSITIVE_INFINITY];
      for (const key of this.keys.values()) {
        const own = valueOffset(key, broker);
        const others = brokers.filter((each) => key.brokers.includes(each)).map((each) => valueOffset(key, each));
        if (own <= Math.min(...others)) continue;
        keyCount++;
        firstOffset = Math.min(firstOffset, own);
      }
      const transactions = [...(this.pending.get(broker)?.values() ?? [])];
      const openTransactions = transactions.flatMap((records) => records.find(({ isOnAll }) => !isOnAll)?.offset ?? []);
      return { broker, keyCount, firstOffset: keyCount === 0 ? null : firstOffset, openTransactions };
    });
    return found.filter(({ keyCount, openTransactions }) => keyCount + openTransactions.length > 0);
  }

  private track(id: string, brokers: readonly number[]): TrackedKey | undefined {
    if (this.budget.left <= 0) {
      this.untrackedCount++;
      return undefined;
    }
    this.budget.left--;
    const key = { id, brokers, latest: brokers.map(() => ({ offset: -1, hasValue: false })), pendingCount: 0 };
    this.keys.set(id, key);
    return key;
  }

  private hold(broker: number, producerId: bigint, record: PendingRecord): void {
    const ofBroker = this.pending.get(broker) ?? new Map<bigint, PendingRecord[]>();
    const records = ofBroker.get(producerId) ?? [];
    this.pending.set(broker, ofBroker.set(producerId, records));
    this.budget.left--;
    record.key.pendingCount++;
    records.push(record);
  }

  private end(broker: number, producerId: bigint, isCommit: boolean): void {
    const ofBroker = this.pending.get(broker);
    for (const record of ofBroker?.get(producerId) ?? []) {
      if (isCommit) commit(broker, record);
      this.budget.left++;
      record.key.pendingCount--;
      this.forgetIfEqual(record.key);
    }
    ofBroker?.delete(producerId);
  }

  private forgetIfEqual(key: TrackedKey): void {
    const first = valueOffset(key, key.brokers[0]);
    if (key.pendingCount > 0 || key.brokers.some((broker) => valueOffset(key, broker) !== first)) return;
    if (this.keys.delete(key.id)) this.budget.left++;
  }
}

function commit(broker: number, { key, offset, hasValue }: PendingRecord): void {
  const at = key.brokers.indexOf(broker);
  if (at >= 0 && offset > key.latest[at].offset) key.latest[at] = { offset, hasValue };
}

/** -1 if the key has no value on this replica. */
function valueOffset({ brokers, latest }: TrackedKey, broker: number): number {
  const found = latest[brokers.indexOf(broker)];
  return found?.hasValue === true ? found.offset : -1;
}
