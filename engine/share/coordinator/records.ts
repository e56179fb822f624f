import { decodeShareSnapshotKey, encodeShareSnapshotKey } from '../../protocol/generated/share-snapshot-key.js';
import { decodeShareSnapshotValue, encodeShareSnapshotValue } from '../../protocol/generated/share-snapshot-value.js';
import { decodeShareUpdateValue, encodeShareUpdateValue } from '../../protocol/generated/share-update-value.js';
import {
  type CoordinatorField,
  fieldReader,
  readCoordinatorPrefix,
  writeCoordinatorPrefix,
} from '../../protocol/record-frame.ts';
import { requireWritableStrings } from '../../protocol/require-writable-strings.ts';
import {
  batchesFromWire,
  batchesToWire,
  type DroppedCount,
  maxDropped,
  offsetOf,
  type ShareKey,
  type StateBatch,
  type WireBatch,
} from '../../protocol/share-state.ts';
import { Writer } from '../../protocol/writer.ts';

/** A change since the snapshot of the same epoch. */
export interface StateUpdate extends DroppedCount {
  readonly snapshotEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
}

/**
 * The whole state of a share partition. Its two timestamps differ if it only rewrites an old snapshot so that the log
 * can be pruned.
 */
export interface StateSnapshot extends StateUpdate {
  readonly stateEpoch: number;
  readonly createTimestamp: bigint;
  readonly writeTimestamp: bigint;
}

/** A record of `__share_group_state`. A snapshot without a value deletes the state. */
export type StateRecord =
  | { readonly kind: 'snapshot'; readonly key: ShareKey; readonly value: StateSnapshot | null }
  | { readonly kind: 'update'; readonly key: ShareKey; readonly value: StateUpdate };

/** Both keys have the same fields. */
const keyType = { snapshot: 0, update: 1 } as const;

const keyWriter = new Writer();
const valueWriter = new Writer();

/** The record's bytes, as views that the next call overwrites. */
export function encodeStateRecord({ kind, key, value }: StateRecord): { key: Uint8Array; value: Uint8Array | null } {
  keyWriter.reset();
  writeCoordinatorPrefix(keyWriter, keyType[kind]);
  encodeShareSnapshotKey(keyWriter, key, 0);
  if (value === null) return { key: keyWriter.toBytes(), value };
  valueWriter.reset();
  writeCoordinatorPrefix(valueWriter, 0);
  const encode = kind === 'update' ? encodeShareUpdateValue : encodeShareSnapshotValue;
  encode(
    valueWriter,
    { ...value, startOffset: BigInt(value.startOffset), stateBatches: batchesToWire(value.stateBatches) },
    0,
  );
  return { key: keyWriter.toBytes(), value: valueWriter.toBytes() };
}

/** Null: a record of another kind. Throws ProtocolError. */
export function decodeStateRecord(keyBytes: CoordinatorField, valueBytes: CoordinatorField | null): StateRecord | null {
  const keyReader = fieldReader(keyBytes);
  const type = readCoordinatorPrefix(keyReader);
  if (type !== keyType.snapshot && type !== keyType.update) return null;
  const { groupId, topicId, partition } = decodeShareSnapshotKey(keyReader, 0);
  requireWritableStrings([groupId]);
  const key = { groupId, topicId, partition };
  if (valueBytes === null) return type === keyType.snapshot ? { kind: 'snapshot', key, value: null } : null;
  const reader = fieldReader(valueBytes);
  readCoordinatorPrefix(reader);
  if (type === keyType.update) return { kind: 'update', key, value: updateOf(decodeShareUpdateValue(reader, 0)) };
  const value = decodeShareSnapshotValue(reader, 0);
  const { stateEpoch, createTimestamp, writeTimestamp } = value;
  return { kind: 'snapshot', key, value: { ...updateOf(value), stateEpoch, createTimestamp, writeTimestamp } };
}

function updateOf(
  value: Omit<StateUpdate, 'startOffset' | 'stateBatches'> & {
    startOffset: bigint;
    stateBatches: readonly WireBatch[];
  },
): StateUpdate {
  return {
    snapshotEpoch: value.snapshotEpoch,
    leaderEpoch: value.leaderEpoch,
    startOffset: offsetOf(value.startOffset),
    deliveryCompleteCount: value.deliveryCompleteCount,
    stateBatches: batchesFromWire(value.stateBatches),
    ...maxDropped(value),
  };
}
