import type { TopicId } from './brands.ts';

/**
 * The number under which a machine's host keeps a caller. The host may have forgotten it by the time of the response.
 */
export type Waiter = number;

/** When an event happens: time-outs are measured on the first, records bear the second. */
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

/** What a machine wants done, in order. `Message` is what it sends to other nodes, if it does. */
export type MachineEffect<Reply, Rec, Message = never> =
  | { readonly kind: 'response'; readonly waiter: Waiter; readonly reply: Reply }
  /** Records to append as one batch; `appended` tells the machine the result. */
  | {
      readonly kind: 'append';
      readonly id: number;
      readonly records: readonly Rec[];
      /** The records belong to the open transaction of this producer. */
      readonly producer?: MachineProducer;
    }
  /** To other nodes and threads; the result comes back as a call. */
  | ([Message] extends [never] ? never : { readonly kind: 'send'; readonly message: Message });

/**
 * The state that one partition of an internal topic keeps: calls, time and committed records in, effects out. It decides
 * on a call when the call comes, and changes durable state only when `replay` or `appended` shows it the record.
 *
 * Its host reads the partition first (`replay`, `endTransaction`, then `loaded`), and then calls it, until `unload`.
 */
export interface TopicMachine<Call, Reply, Rec, Message = never> {
  /** A record of the partition was read, before `loaded`. `producerId`: the record belongs to that producer's transaction. */
  replay(record: Rec, offset: number, producerId: bigint | null): void;
  /** The end of a transaction was read. */
  endTransaction(producerId: bigint, isCommitted: boolean): void;
  /** Records read from here on lie beyond the high watermark: another leader may not have them. */
  beginTail(): void;
  /** How many of the records read are not known to be committed; -1: all are. */
  readonly tailLength: number;
  /** All records that were read are committed. */
  tailCommitted(now: Moment): void;
  /** The partition was read to its end. */
  loaded(now: Moment): void;
  /** The response comes as an effect, now or later. */
  call(call: Call, waiter: Waiter, now: Moment): void;
  /** The result of an append: 0 and the offset of its first record, or the code of its failure. */
  appended(id: number, code: number, baseOffset: number, now: Moment): void;
  /** Topics were deleted; others may have their names already. */
  topicsDeleted(topics: readonly { readonly name: string; readonly id: TopicId }[], now: Moment): void;
  /** When `advance` has something to do next (monotonic); Infinity for never. */
  readonly nextDeadlineMs: number;
  /** Time has passed. */
  advance(now: Moment): void;
  /** The host did not run for a while: every deadline moves by `ms`. */
  putOff(ms: number): void;
  /** This node does not lead the partition any more: every caller is told to look for its coordinator. */
  unload(now: Moment): void;
  /** The effects of the events since the last time, in order. */
  takeEffects(): MachineEffect<Reply, Rec, Message>[];
}
