/** `quorum-state`: a voter's persistent election state, as JSON (KIP-595; data_version 1 since KIP-853). */
import { type Uuid, zeroUuid } from '../base/brands.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { promised } from '../base/promised.ts';
import { textHash } from '../base/text-hash.ts';
import { isUnusableFile } from '../log/common/log-error.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { isUuid } from '../protocol/uuid.ts';
import { boundOf, type LogExtent, type LogLoss, stateWithin } from '../raft/loss-states.ts';
import type { ElectionState, OffsetAndEpoch, ReplicaKey } from '../raft/types.ts';

export const quorumStateFileName = 'quorum-state';
/**
 * A controller's second copy of its election state, with the cluster ID. It is hidden and lies beside the log's
 * directory, so that it survives the scripts that remove `quorum-state`, that directory, or `DIR/*`.
 */
export const quorumStateCopyName = '.millrace_quorum_state';

export class QuorumStateError extends Error {
  override readonly name = 'QuorumStateError';
}

/** Version 0 for kraft.version 0, which names the voters (by id only); otherwise version 1. */
export function encodeQuorumState(
  state: ElectionState,
  kraftVersion: number,
  voters: readonly ReplicaKey[],
): Uint8Array {
  if (kraftVersion === 0) {
    const currentVoters = voters.map(({ id }) => ({ voterId: id }));
    return withChecksum({
      clusterId: '',
      leaderId: state.leaderId,
      leaderEpoch: state.epoch,
      votedId: state.voted?.id ?? -1,
      appliedOffset: 0,
      currentVoters,
      data_version: 0,
      ...lossFields(state),
    });
  }
  return withChecksum(dynamicFields(state));
}

export function encodeQuorumStateCopy(state: ElectionState, clusterId: Uuid): Uint8Array {
  return withChecksum({ clusterId, ...dynamicFields(state) });
}

function dynamicFields(state: ElectionState): object {
  return {
    leaderId: state.leaderId,
    leaderEpoch: state.epoch,
    votedId: state.voted?.id ?? -1,
    votedDirectoryId: state.voted?.directoryId ?? zeroUuid,
    data_version: 1,
    ...lossFields(state),
  };
}

/** The file has these numbers for an offset and an epoch that are not known. */
const storedUnknown: OffsetAndEpoch = { offset: Number.MAX_SAFE_INTEGER, epoch: 0x7fffffff };

function toStored({ offset, epoch }: LogExtent = storedUnknown): OffsetAndEpoch {
  return { offset: offset === 'unknown' ? storedUnknown.offset : offset, epoch };
}

function fromStored({ offset, epoch }: OffsetAndEpoch): LogExtent | undefined {
  return epoch === storedUnknown.epoch
    ? undefined
    : { offset: offset === storedUnknown.offset ? 'unknown' : offset, epoch };
}

function lossFields({ loss }: ElectionState): object | undefined {
  if (loss === undefined) return undefined;
  const { state, cause } = loss;
  const bound = toStored(boundOf(state));
  const durable = toStored(cause.kind === 'empty-disk' ? undefined : cause.durable);
  return {
    lostOffset: bound.offset,
    lostEpoch: bound.epoch,
    isLossCertain: cause.kind !== 'torn-write',
    expectedOffset: durable.offset,
    expectedEpoch: durable.epoch,
    isLossInMiddle: cause.kind === 'bad-records',
  };
}

/** Apache Kafka ignores the additional fields. */
function withChecksum(fields: object): Uint8Array {
  return utf8(JSON.stringify({ ...fields, checksum: textHash(JSON.stringify(fields)) }));
}

/** Whether the file is exactly as `encodeQuorumState` wrote it. */
export function isIntactQuorumState(bytes: Uint8Array): boolean {
  const match = /^(.*),"checksum":(\d+)\}$/.exec(decodeUtf8(bytes, 0, bytes.length));
  return match !== null && textHash(`${match[1]}}`) === Number(match[2]);
}

/** Throws QuorumStateError. */
export function decodeQuorumState(bytes: Uint8Array): ElectionState {
  let parsed: unknown;
  try {
    parsed = JSON.parse(decodeUtf8(bytes, 0, bytes.length));
  } catch (error) {
    throw new QuorumStateError(`quorum-state is not JSON: ${String(error)}`);
  }
  if (typeof parsed !== 'object' || parsed === null) throw new QuorumStateError('quorum-state is not a JSON object');
  const { checksum, ...fields } = parsed as Record<string, unknown>;
  if (checksum !== undefined && checksum !== textHash(JSON.stringify(fields))) {
    throw new QuorumStateError('quorum-state does not match its checksum; if you have edited it, remove that field');
  }
  const version = integer(fields, 'data_version', undefined);
  if (version !== 0 && version !== 1) throw new QuorumStateError(`quorum-state has the unknown version ${version}`);
  const votedId = integer(fields, 'votedId', -1);
  const directoryId = fields.votedDirectoryId ?? zeroUuid;
  if (typeof directoryId !== 'string' || !isUuid(directoryId)) {
    throw new QuorumStateError('quorum-state: votedDirectoryId is not a uuid');
  }
  return {
    epoch: Math.max(0, integer(fields, 'leaderEpoch', undefined)),
    leaderId: integer(fields, 'leaderId', -1),
    voted: votedId < 0 ? null : { id: votedId, directoryId },
    ...('lostOffset' in fields && { loss: lossIn(fields) }),
  };
}

function lossIn(fields: Record<string, unknown>): LogLoss {
  const end = { offset: integer(fields, 'lostOffset', undefined), epoch: integer(fields, 'lostEpoch', undefined) };
  const bound = fromStored(end);
  const durable = fromStored({
    offset: integer(fields, 'expectedOffset', end.offset),
    epoch: integer(fields, 'expectedEpoch', end.epoch),
  });
  const state = bound === undefined ? ({ name: 'vote-unknown' } as const) : stateWithin(bound);
  if (durable === undefined) return { state, cause: { kind: 'empty-disk' } };
  if (fields.isLossCertain === false && bound !== undefined) return { state, cause: { kind: 'torn-write', durable } };
  // Release 0.6.0 did not record where in the log the damage was.
  return { state, cause: { kind: fields.isLossInMiddle === false ? 'missing-data' : 'bad-records', durable } };
}

function integer(fields: Record<string, unknown>, name: string, absent: number | undefined): number {
  const value = fields[name] ?? absent;
  if (typeof value !== 'number' || !Number.isInteger(value)) throw new QuorumStateError(`quorum-state: no ${name}`);
  return value;
}

/** Null if there is no such file. Throws QuorumStateError or DiskError. */
export async function readQuorumState(disk: Disk, directory: string): Promise<ElectionState | null> {
  const path = `${directory}/${quorumStateFileName}`;
  try {
    return decodeQuorumState(
      await promised<Uint8Array>((done) => disk.readFile(path, metadataLogLimits.smallFileBytes, done)),
    );
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return null;
    throw error;
  }
}

/** Null if the copy is missing or corrupt. Throws DiskError. */
export async function readQuorumStateCopy(disk: Disk): Promise<{ clusterId: unknown; state: ElectionState } | null> {
  try {
    const bytes = await promised<Uint8Array>((done) =>
      disk.readFile(quorumStateCopyName, metadataLogLimits.smallFileBytes, done),
    );
    if (!isIntactQuorumState(bytes)) return null;
    const state = decodeQuorumState(bytes);
    return { clusterId: JSON.parse(decodeUtf8(bytes, 0, bytes.length)).clusterId, state };
  } catch (error) {
    if (error instanceof QuorumStateError || (error instanceof DiskError && isUnusableFile(error))) return null;
    throw error;
  }
}
