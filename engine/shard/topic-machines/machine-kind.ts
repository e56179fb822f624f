import type { CompressionCodec } from '../../base/codec.ts';
import type { Reader } from '../../protocol/reader.ts';
import type { TopicMachine } from '../../protocol/topic-machine.ts';

/** The state machine that sent a message. */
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

/** A type of coordinator: its internal topic, its records and its state machine. */
export interface MachineKind<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>> {
  readonly topic: string;
  /** The state's name in log lines, in the plural. */
  readonly subject: string;
  createMachine(): Machine;
  encode(record: Rec): { readonly key: Uint8Array; readonly value: Uint8Array | null };
  /** Null: a record of another kind. Throws a ProtocolError for a malformed record. */
  decode(key: Reader, value: Reader | null): Rec | null;
  /** The codec of the batches that are appended. */
  codec(): CompressionCodec;
  /** The size of a read while a partition is loaded. */
  loadBufferBytes(): number;
  /** Delivers a state machine's message to other threads and nodes. */
  send(message: Message, source: PrunableSource<Call>): void;
  /** The number of groups, transactions or other entries in a state machine, for logging. */
  sizeOf(machine: Machine): number;
}

/** A non-zero `errorCode` is the reason why the call did not reach the state machine. */
export type MachineResponse<Reply> =
  { readonly errorCode: 0; readonly reply: Reply } | { readonly errorCode: number; readonly reply: null };
