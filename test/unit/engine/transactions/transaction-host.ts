/** Hosts a transaction state machine without a real log. The test controls when records are committed. */
import type { Moment } from '#engine/protocol/topic-machine.ts';
import type { TransactionCall, TransactionMarkers, TransactionReplies } from '#engine/protocol/transaction-calls.ts';
import { TransactionMachine } from '#engine/transactions/machine.ts';
import {
  decodeTransactionRecord,
  encodeTransactionRecord,
  type TransactionRecord,
} from '#engine/transactions/transaction-records.ts';
import type { TransactionConfig } from '#engine/transactions/types.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

const config: TransactionConfig = {
  idExpirationMs: 604_800_000,
  idExpirationIntervalMs: 3_600_000,
  abortIntervalMs: 10_000,
  clusterVersion: 2,
};

export class TransactionHost {
  machine: TransactionMachine;
  readonly logger = new MemoryLogger();
  /** Committed records, as bytes. */
  readonly log: ReturnType<typeof encodeTransactionRecord>[] = [];
  readonly markers: TransactionMarkers[] = [];
  /** Appends that are not committed yet. */
  readonly appends: { readonly id: number; readonly records: readonly TransactionRecord[] }[] = [];
  /** If false, the test commits appends by calling `commit`. */
  commitsAtOnce = true;
  /** If this is not 0, appends fail at once with this code. */
  failsWith = 0;
  /** If false, the test decides when markers are written. */
  writesMarkers = true;
  now: Moment = { monotonicMs: 1000, wallMs: 1_700_000_000_000 };
  private readonly replies = new Map<number, unknown>();
  private waiter = 0;
  private nextProducerId = 1000n;

  constructor() {
    this.machine = this.start();
  }

  /** Loads the log as a new leader. Only the first `committed` records are known to be committed. */
  start(committed = this.log.length): TransactionMachine {
    this.machine = new TransactionMachine({ logger: this.logger, config: () => config });
    for (const [offset, { key, value }] of this.log.entries()) {
      if (offset === committed) this.machine.beginTail();
      this.machine.replay(decodeTransactionRecord(key, value)!);
    }
    this.machine.loaded(this.now);
    this.settle();
    return this.machine;
  }

  /** The reply, or undefined while there is none. */
  call<C extends TransactionCall>(call: C): TransactionReplies[C['api']] | undefined {
    return this.reply(this.send(call));
  }

  send(call: TransactionCall): number {
    this.waiter += 1;
    const { waiter } = this;
    this.machine.call(call, waiter, this.now);
    this.settle();
    const reply = this.replies.get(waiter) as { readonly needsProducerId?: boolean } | undefined;
    if (reply?.needsProducerId !== true) return waiter;
    this.nextProducerId += 1n;
    return this.send({ ...call, freshProducerId: this.nextProducerId } as TransactionCall);
  }

  reply<T>(waiter: number): T | undefined {
    return this.replies.get(waiter) as T | undefined;
  }

  /** Completes the oldest append. */
  commit(code = 0): void {
    const { id, records } = this.appends.shift()!;
    if (code === 0) this.log.push(...records.map((record) => encodeTransactionRecord(record, true)));
    this.machine.appended(id, code, this.log.length - records.length, this.now);
    this.settle();
  }

  commitTail(): void {
    this.machine.tailCommitted(this.now);
    this.settle();
  }

  pass(ms: number): void {
    this.now = { monotonicMs: this.now.monotonicMs + ms, wallMs: this.now.wallMs + ms };
    this.machine.advance(this.now);
    this.settle();
  }

  private settle(): void {
    for (const effect of this.machine.takeEffects()) {
      if (effect.kind === 'response') this.replies.set(effect.waiter, effect.reply);
      else if (effect.kind === 'append') {
        this.appends.push(effect);
        if (this.commitsAtOnce) this.commit(this.failsWith);
      } else {
        const { transactionalId, producerId, epoch } = effect.message;
        this.markers.push(effect.message);
        if (this.writesMarkers) {
          this.send({ api: 'markersWritten', transactionalId, producerId, epoch });
        }
      }
    }
  }
}
