import type { TopicId } from '../base/brands.ts';

/** The host's ID for a waiting caller. The host may have dropped the caller by the time of the response. */
export type Waiter = number;

/** The time of an event. Timeouts use the monotonic clock, and record timestamps use the wall clock. */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export interface MachineProducer {
  readonly producerId: bigint;
  readonly epoch: number;
  /** When it was verified that the partition is part of the transaction: see `Append.verifiedAtMs`. */
  readonly verifiedAtMs: number;
}

/**
 * An action that the host performs, in order, for a state machine. `Message` is the type that it sends to other nodes,
 * if any.
 */
export type MachineEffect<Reply, Rec, Message = never> =
  | { readonly kind: 'response'; readonly waiter: Waiter; readonly reply: Reply }
  /** Records to append as one batch. The host reports the result through `appended`. */
  | {
      readonly kind: 'append';
      readonly id: number;
      readonly records: readonly Rec[];
      /** The records belong to the open transaction of this producer. */
      readonly producer?: MachineProducer;
    }
  /** A message to another node or thread. The result arrives as a call. */
  | ([Message] extends [never] ? never : { readonly kind: 'send'; readonly message: Message });

/**
 * The state machine for one partition of an internal topic. It takes calls, time and committed records, and returns
 * effects. It decides each call on arrival, but changes durable state only in `replay` and `appended`.
 *
 * The host first loads the partition (`replay`, `endTransaction`, then `loaded`), and then delivers calls until
 * `unload`.
 */
export interface TopicMachine<Call, Reply, Rec, Message = never> {
  /** Applies a record during loading. `producerId` is set if the record is transactional. */
  replay(record: Rec, offset: number, producerId: bigint | null): void;
  /** Applies a transaction marker. */
  endTransaction(producerId: bigint, isCommitted: boolean): void;
  /** Records read from here on lie beyond the high watermark: another leader may not have them. */
  beginTail(): void;
  /** How many loaded records are not known to be committed, or -1 if all are committed. */
  readonly tailLength: number;
  /** All records that were read are committed. */
  tailCommitted(now: Moment): void;
  /** The partition was read to its end. */
  loaded(now: Moment): void;
  /** The response comes as an effect, now or later. */
  call(call: Call, waiter: Waiter, now: Moment): void;
  /** The result of an append: 0 and the offset of its first record, or the code of its failure. */
  appended(id: number, code: number, baseOffset: number, now: Moment): void;
  /** Reports deleted topics, whose names may already have been reused. */
  topicsDeleted(topics: readonly { readonly name: string; readonly id: TopicId }[], now: Moment): void;
  /** The monotonic time at which `advance` is next due, or Infinity. */
  readonly nextDeadlineMs: number;
  /** Fires the expired deadlines. */
  advance(now: Moment): void;
  /** Extends every deadline by `ms` after the host has stalled. */
  postpone(ms: number): void;
  /** Called when this node loses the partition's leadership. All callers must rediscover their coordinator. */
  unload(now: Moment): void;
  /** Returns the effects produced since the last call, in order. */
  takeEffects(): MachineEffect<Reply, Rec, Message>[];
}
