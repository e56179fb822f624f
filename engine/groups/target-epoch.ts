import type { Reader } from '../protocol/reader.ts';
import type { Writer } from '../protocol/writer.ts';
import type { PartCodec } from './group-kind.ts';

/** The epoch of a group's target assignment. */
export interface TargetEpoch {
  readonly epoch: number;
  /** The wall-clock time of the last target assignment, or 0 if the next may be computed immediately. */
  readonly atMs: number;
}

interface TargetEpochValue {
  readonly assignmentEpoch: number;
  readonly assignmentTimestamp: bigint;
}

/** Each group type has its own record type for the target epoch, with identical fields. */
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
