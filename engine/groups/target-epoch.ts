import type { Reader } from '../protocol/reader.ts';
import type { Writer } from '../protocol/writer.ts';
import type { PartCodec } from './group-kind.ts';

/** The epoch that a group's targets belong to. */
export interface TargetEpoch {
  readonly epoch: number;
  /** Wall clock: when the targets were decided; 0 if the next ones may follow at once. */
  readonly atMs: number;
}

interface TargetEpochValue {
  readonly assignmentEpoch: number;
  readonly assignmentTimestamp: bigint;
}

/** Each kind of group has a record of its own for it, with the same fields. */
export function targetEpochCodec(
  keyType: number,
  encode: (writer: Writer, value: TargetEpochValue, version: number) => void,
  decode: (reader: Reader, version: number) => TargetEpochValue,
): PartCodec<TargetEpoch> {
  return {
    keyType,
    names: 'group',
    encode: (writer, { epoch, atMs }) =>
      encode(writer, { assignmentEpoch: epoch, assignmentTimestamp: BigInt(atMs) }, 0),
    decode: (reader) => {
      const { assignmentEpoch, assignmentTimestamp } = decode(reader, 0);
      return { epoch: assignmentEpoch, atMs: Number(assignmentTimestamp) };
    },
  };
}
