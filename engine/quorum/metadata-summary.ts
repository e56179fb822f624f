/** Says what a copy of the metadata contains, so that an operator can choose between two that conflict. */
import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import { joinedBytes } from '../base/joined-bytes.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { promised } from '../base/promised.ts';
import type { RemoveTopicRecord } from '../protocol/generated/remove-topic-record.js';
import type { TopicRecord } from '../protocol/generated/topic-record.js';
import { recordKey } from '../protocol/record-keys.ts';
import { batchIsControl, batchMaxTimestamp, batchNextOffset } from '../protocol/records/batch-view.ts';
import { BatchWalk, splitBatches } from '../protocol/records/split-batches.ts';
import { emptyBytes } from '../protocol/types.ts';
import { noReplica, readOnlyFetch } from '../raft/leader-comparison.ts';
import type { OffsetAndEpoch, RaftRequest, RaftResponse } from '../raft/types.ts';
import { isLasting } from './commit-checkpoint.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import { MetadataCorruptError, replayMetadataBatch } from './raft-records.ts';
import type { RaftStorage } from './raft-startup.ts';

export class MetadataSummary {
  /** Names by topic ID. */
  readonly topics = new Map<string, string>();
  aclCount = 0;
  endOffset: Offset = 0;
  /** When the cluster first started; undefined if that was before the snapshot. */
  createdMs: number | undefined;
  /** When a topic, config, ACL or the like last changed; undefined if that was before the snapshot. */
  changedMs: number | undefined;
  readonly #codec: MetadataRecordCodec;

  constructor(codec: MetadataRecordCodec) {
    this.#codec = codec;
  }

  add(bytes: Uint8Array, at: number, source: 'snapshot' | 'log'): void {
    if (source === 'log' && this.endOffset === 0) this.createdMs = batchMaxTimestamp(bytes, at);
    if (source === 'log') this.endOffset = batchNextOffset(bytes, at);
    if (batchIsControl(bytes, at)) return;
    replayMetadataBatch(this.#codec, bytes, at, ({ apiKey, message }) => {
      if (source === 'log' && isLasting(apiKey)) this.changedMs = batchMaxTimestamp(bytes, at);
      if (apiKey === recordKey.topic) this.topics.set((message as TopicRecord).topicId, (message as TopicRecord).name);
      else if (apiKey === recordKey.removeTopic) this.topics.delete((message as RemoveTopicRecord).topicId);
      else if (apiKey === recordKey.accessControlEntry) this.aclCount++;
      else if (apiKey === recordKey.removeAccessControlEntry) this.aclCount--;
    });
  }
}

/** Throws if the files cannot be read. */
export async function summarizeLocal({ log, snapshots }: RaftStorage, codec: MetadataRecordCodec, checksum: Checksum) {
  const summary = new MetadataSummary(codec);
  const { latest } = snapshots;
  const endOffset = log.end().offset;
  if (latest !== null && latest.offset > 0) {
    await snapshots.read(latest, checksum, (bytes, at) => {
      summary.add(bytes, at, 'snapshot');
      return true;
    });
    summary.endOffset = latest.offset;
  }
  while (summary.endOffset < endOffset) {
    const from = summary.endOffset;
    const bytes = await promised<Uint8Array>((done) => log.read(from, endOffset, metadataLogLimits.readBytes, done));
    for (const batch of splitBatches(bytes)) summary.add(batch, 0, 'log');
    if (summary.endOffset <= from) throw new MetadataCorruptError(`it is corrupt at offset ${from}`);
  }
  return summary;
}

/** Sends a request to the leader, and rejects unless it succeeds. */
export type AskLeader = <R extends RaftRequest>(request: R) => Promise<Extract<RaftResponse, { kind: R['kind'] }>>;

/** Reads the leader's snapshot and log without storing them. Throws if a request fails. */
export async function summarizeLeader(ask: AskLeader, epoch: LeaderEpoch, codec: MetadataRecordCodec) {
  let summary = new MetadataSummary(codec);
  let from: OffsetAndEpoch = { offset: 0, epoch: 0 };
  for (;;) {
    const { snapshot, batches, highWatermark } = await ask(readOnlyFetch(epoch, from));
    const last = batches.at(-1);
    for (const { bytes } of batches) summary.add(bytes, 0, 'log');
    if (snapshot !== null) {
      summary = await summarizeSnapshot(ask, epoch, snapshot, codec);
      from = snapshot;
    } else if (last === undefined || (highWatermark >= 0 && summary.endOffset >= highWatermark)) return summary;
    else from = { offset: summary.endOffset, epoch: last.epoch };
  }
}

async function summarizeSnapshot(ask: AskLeader, epoch: LeaderEpoch, id: OffsetAndEpoch, codec: MetadataRecordCodec) {
  const summary = new MetadataSummary(codec);
  summary.endOffset = id.offset;
  let partialBatch: Uint8Array = emptyBytes;
  for (let positionBytes = 0; ; ) {
    const part = await ask({ kind: 'fetch-snapshot', replica: noReplica, epoch, snapshot: id, positionBytes });
    const walk = new BatchWalk(joinedBytes([partialBatch, part.bytes]));
    while (walk.next()) summary.add(walk.bytes, walk.at, 'snapshot');
    if (walk.stopped === 'corrupt') throw new MetadataCorruptError('its snapshot is corrupt');
    partialBatch = new Uint8Array(walk.bytes.subarray(walk.at));
    positionBytes += part.bytes.length;
    if (positionBytes >= part.sizeBytes) return summary;
  }
}
