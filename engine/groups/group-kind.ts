import type { GroupCall } from '../protocol/group-calls.ts';
import type { Reader } from '../protocol/reader.ts';
import type { Waiter } from '../protocol/topic-machine.ts';
import type { Writer } from '../protocol/writer.ts';
import type { BatchedGroup, BatchedType } from './batched-group.ts';
import type { GroupContext, GroupResult } from './types.ts';

export type KindName = Exclude<BatchedType, 'consumer'>;

/**
 * A record of a share group or a streams group; a null value is a tombstone. `of`: the member's id, empty for records of
 * the whole group. The tombstone of the part `groupEpoch` deletes the group.
 */
export type KindRecord<Kind extends KindName = KindName, ValueByPart = Record<string, unknown>> = {
  [Part in keyof ValueByPart & string]: {
    readonly kind: Kind;
    readonly part: Part;
    readonly groupId: string;
    readonly of: string;
    readonly value: ValueByPart[Part] | null;
  };
}[keyof ValueByPart & string];

/** The codec for one record type. Values have version 0, and `decode` throws ProtocolError. */
export interface PartCodec<Value> {
  readonly keyType: number;
  readonly names: 'group' | 'member';
  encode(writer: Writer, value: Value): void;
  decode(reader: Reader): Value;
}

type AnyCall = GroupCall | GroupResult;

/** The definition of a group type for the state machine, apart from its groups' methods. */
export interface GroupKind {
  readonly type: KindName;
  readonly codecs: Readonly<Record<string, PartCodec<unknown>>>;
  /** Creates an empty group. */
  create(context: GroupContext, groupId: string): BatchedGroup;
  readonly calls: {
    readonly [Api in AnyCall['api']]?: (
      context: GroupContext,
      call: Extract<AnyCall, { readonly api: Api }>,
      waiter: Waiter,
    ) => void;
  };
}
