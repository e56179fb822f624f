/**
 * The feature levels with which a new cluster begins, as a snapshot file. The first controller of the cluster writes
 * them into the log. Since 4.4 (KIP-1170) they are in the first snapshot of the metadata log, together with the first
 * voters; before that they were in `bootstrap.checkpoint`.
 */

import type { TimestampMs } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import { joinedBytes } from '../base/joined-bytes.ts';
import { defaultFeatureLevel, features, latestMetadataVersion, metadataVersionFeature } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { batchIsControl, isIntactBatch } from '../protocol/records/batch-view.ts';
import { BatchWalk } from '../protocol/records/split-batches.ts';
import type { ControlRecord, Voter } from '../raft/types.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import {
  controlBatch,
  MetadataBatchWriter,
  MetadataCorruptError,
  readControlBatch,
  replayMetadataBatch,
  type SnapshotControlRecord,
} from './raft-records.ts';

export const bootstrapFileName = 'bootstrap.checkpoint';

const featureLevelRecordKey = 12;
const kraftVersionFeature = 'kraft.version';

export interface FeatureLevel {
  readonly name: string;
  readonly level: number;
}

/**
 * The feature levels that `format` gives a new cluster: metadata.version, then the other features by name, without
 * those at level 0.
 */
export function defaultFeatureLevels(metadataVersion: number = latestMetadataVersion): FeatureLevel[] {
  const others = features
    .filter((row) => row.name !== kraftVersionFeature)
    .map((row) => ({ name: row.name, level: defaultFeatureLevel(row, metadataVersion) }))
    .filter(({ level }) => level > 0)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return [{ name: metadataVersionFeature, level: metadataVersion }, ...others];
}

export function bootstrapFeatureRecord({ name, level }: FeatureLevel): MetadataRecord {
  return { apiKey: featureLevelRecordKey, version: 0, message: { name, featureLevel: level } };
}

export interface CheckpointContext {
  readonly checksum: Checksum;
  readonly codec: MetadataRecordCodec;
  readonly nowMs: TimestampMs;
}

export function encodeBootstrapCheckpoint(records: readonly MetadataRecord[], writing: CheckpointContext): Uint8Array {
  return encodeCheckpoint([{ kind: 'snapshot-header', lastContainedLogTimestampMs: 0 }], records, writing);
}

function encodeCheckpoint(
  head: readonly (ControlRecord | SnapshotControlRecord)[],
  records: readonly MetadataRecord[],
  { checksum, codec, nowMs }: CheckpointContext,
): Uint8Array {
  const place = (baseOffset: number) => ({ baseOffset, epoch: 0, timestampMs: nowMs });
  const open = new MetadataBatchWriter(checksum, codec).open(place(head.length));
  for (const record of records) open.append(record);
  return joinedBytes([
    controlBatch(checksum, place(0), head),
    ...(records.length > 0 ? [open.build()] : []),
    controlBatch(checksum, place(head.length + records.length), [{ kind: 'snapshot-footer' }]),
  ]);
}

/** The quorum as the first snapshot of the metadata log describes it. */
export interface InitialQuorum {
  readonly kraftVersion: number;
  /** Empty if the voters are configured, or not known to this node. */
  readonly voters: readonly Voter[];
}

/** The first snapshot (0-0), with a cluster's initial quorum and bootstrap records. */
export function encodeFirstSnapshot(
  { kraftVersion, voters }: InitialQuorum,
  records: readonly MetadataRecord[],
  writing: CheckpointContext,
): Uint8Array {
  const head: (ControlRecord | SnapshotControlRecord)[] = [
    { kind: 'snapshot-header', lastContainedLogTimestampMs: writing.nowMs },
  ];
  if (kraftVersion > 0) head.push({ kind: 'kraft-version', version: kraftVersion });
  if (voters.length > 0) head.push({ kind: 'voters', voters });
  return encodeCheckpoint(head, records, writing);
}

/** Reads the records of either file; `path` is for the error. Throws MetadataCorruptError or ProtocolError. */
export function decodeBootstrapCheckpoint(
  path: string,
  bytes: Uint8Array,
  checksum: Checksum,
  codec: MetadataRecordCodec,
): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  let isWhole = false;
  const walk = new BatchWalk(bytes);
  while (walk.next()) {
    if (!isIntactBatch(bytes, walk.at, bytes.length, checksum)) break;
    if (batchIsControl(bytes, walk.at)) {
      isWhole = readControlBatch(bytes, walk.at).some((record) => record?.kind === 'snapshot-footer');
    } else replayMetadataBatch(codec, bytes, walk.at, (record) => records.push(record));
  }
  if (!isWhole || walk.stopped !== 'end') throw new MetadataCorruptError(`${path} is corrupt`);
  return records;
}
