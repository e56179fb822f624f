import type { RemoteLogSegmentMetadataRecord } from '#engine/protocol/generated/remote-log-segment-metadata-record.js';
import type { RemoteLogSegmentMetadataSnapshotRecord } from '#engine/protocol/generated/remote-log-segment-metadata-snapshot-record.js';
import type { RemoteLogSegmentMetadataUpdateRecord } from '#engine/protocol/generated/remote-log-segment-metadata-update-record.js';
import type { RemotePartitionDeleteMetadataRecord } from '#engine/protocol/generated/remote-partition-delete-metadata-record.js';

import { ProtocolError } from '#engine/protocol/protocol-error.ts';

/** Indexed by the state IDs in `__remote_log_metadata` records. */
const segmentStates = [
  'COPY_SEGMENT_STARTED',
  'COPY_SEGMENT_FINISHED',
  'DELETE_SEGMENT_STARTED',
  'DELETE_SEGMENT_FINISHED',
];
const deleteStates = ['DELETE_PARTITION_MARKED', 'DELETE_PARTITION_STARTED', 'DELETE_PARTITION_FINISHED'];

type Segment = RemoteLogSegmentMetadataRecord['remoteLogSegmentId'];
type Partition = Segment['topicIdPartition'];
type Details = RemoteLogSegmentMetadataRecord | RemoteLogSegmentMetadataSnapshotRecord;

/** Formatters by record API key. They throw ProtocolError for values that Apache Kafka would not write. */
export const remoteLogTexts: Readonly<Record<number, (record: never) => string>> = {
  0: (record: RemoteLogSegmentMetadataRecord) =>
    `RemoteLogSegmentMetadata{remoteLogSegmentId=${segment(record.remoteLogSegmentId)}, ${range(record)}, ` +
    `brokerId=${record.brokerId}, maxTimestampMs=${record.maxTimestampMs}, ` +
    `eventTimestampMs=${record.eventTimestampMs}, ${details(record)}}`,
  1: (record: RemoteLogSegmentMetadataUpdateRecord) =>
    `RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=${segment(record.remoteLogSegmentId)}, ` +
    `customMetadata=${customMetadataText(record.customMetadata)}, state=${nameOf(segmentStates, record.remoteLogSegmentState)}, ` +
    `eventTimestampMs=${record.eventTimestampMs}, brokerId=${record.brokerId}}`,
  2: (record: RemotePartitionDeleteMetadataRecord) =>
    `RemotePartitionDeleteMetadata{topicPartition=${partition(record.topicIdPartition)}, ` +
    `state=${nameOf(deleteStates, record.remotePartitionDeleteState)}, ` +
    `eventTimestampMs=${record.eventTimestampMs}, brokerId=${record.brokerId}}`,
  3: (record: RemoteLogSegmentMetadataSnapshotRecord) =>
    `RemoteLogSegmentMetadataSnapshot{segmentId=${record.segmentId}, ${range(record)}, ` +
    `maxTimestampMs=${record.maxTimestampMs}, ${details(record)}}`,
};

function range({ startOffset, endOffset }: Details): string {
  if (startOffset < 0n || endOffset < startOffset) {
    throw new ProtocolError('out-of-range', `a segment from offset ${startOffset} to ${endOffset}`);
  }
  return `startOffset=${startOffset}, endOffset=${endOffset}`;
}

function details(record: Details): string {
  if (record.segmentLeaderEpochs.length === 0)
    throw new ProtocolError('out-of-range', 'a segment without leader epochs');
  const epochs = new Map(record.segmentLeaderEpochs.map(({ leaderEpoch, offset }) => [leaderEpoch, offset]));
  const sorted = [...epochs].sort(([a], [b]) => a - b).map(([epoch, offset]) => `${epoch}=${offset}`);
  return (
    `segmentLeaderEpochs={${sorted.join(', ')}}, segmentSizeInBytes=${record.segmentSizeInBytes}, ` +
    `customMetadata=${customMetadataText(record.customMetadata)}, state=${nameOf(segmentStates, record.remoteLogSegmentState)}, ` +
    `txnIdxEmpty=${record.txnIndexEmpty}`
  );
}

function segment({ topicIdPartition, id }: Segment): string {
  return `RemoteLogSegmentId{topicIdPartition=${partition(topicIdPartition)}, id=${id}}`;
}

function partition({ id, name, partition: number }: Partition): string {
  return `${id}:${name}-${number}`;
}

/** Custom metadata is opaque to everything but the plugin that wrote it. */
function customMetadataText(metadata: Uint8Array | null): string {
  return metadata === null ? 'Optional.empty' : `Optional[CustomMetadata{${metadata.length} bytes}]`;
}

function nameOf(names: readonly string[], number: number): string {
  const name = names[number];
  if (name === undefined) throw new ProtocolError('out-of-range', `unknown state ${number}`);
  return name;
}
