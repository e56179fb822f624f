import type { CompressionCodec } from '../../base/codec.ts';
import type { TopicMachine } from '../../base/topic-machine.ts';

/** Where a message of a machine came from. */
export interface MessageSource<Call> {
  /** The leader epoch of the machine's partition: messages of an older one are outdated. */
  readonly leaderEpoch: number;
  /** Whether the state machine has been unloaded, so that the result is no longer needed. */
  readonly isOver: () => boolean;
  /** Passes the result to the state machine, if it is still loaded. */
  call(call: Call): void;
}

export interface PrunableSource<Call> extends MessageSource<Call> {
  /** Advances the log start offset of the machine's partition to a committed offset, as DeleteRecords does. */
  prune(offset: number): void;
}

/** A kind of state that an internal topic keeps: its topic, its records and its machine. */
export interface MachineKind<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>> {
  readonly topic: string;
  /** The state's name in log lines, in the plural. */
  readonly subject: string;
  createMachine(): Machine;
  encode(record: Rec): { readonly key: Uint8Array; readonly value: Uint8Array | null };
  /** Null: a record of another kind. Throws a ProtocolError for a malformed record. */
  decode(key: Uint8Array, value: Uint8Array | null): Rec | null;
  /** The codec of the batches that are appended. */
  codec(): CompressionCodec;
  /** The size of a read while a partition is loaded. */
  loadBufferBytes(): number;
  /** Carries a message of a machine to other threads and nodes. */
  send(message: Message, source: PrunableSource<Call>): void;
  /** How many groups, transactions or the like a machine keeps, for the log. */
  sizeOf(machine: Machine): number;
}

/** A non-zero `errorCode` is the reason why the call did not reach the state machine. */
export type MachineResponse<Reply> =
  | { readonly errorCode: 0; readonly reply: Reply }
  | { readonly errorCode: number; readonly reply: null };
