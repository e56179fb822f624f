/** Validates a backup's objects. Names used in object keys have strict formats. */
import * as v from 'valibot';
import type { EntityLimits } from '#client/quotas.ts';
import { fields, finite, mapOf, oneOf, whole } from '#engine/base/json-shapes.ts';
import type { SegmentEpoch } from '#engine/base/segment-store.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import type * as format from './manifest.ts';

export const backupIdPattern = /^\d{8}T\d{9}Z-[0-9a-f]{6}$/;

const maxInt32 = 0x7fff_ffff;
const count = whole(0);
/** Limited to the range of a Date. */
const timeMs = whole(0, 8.64e15);
const epoch = whole(-1, maxInt32);
const partition = whole(0, maxInt32);
const crc = whole(0, 0xffff_ffff);
const text = v.string();
const matching = (expected: string, pattern: RegExp) => v.pipe(text, v.regex(pattern, `must be ${expected}`));
const backupId = matching('the id of a backup', backupIdPattern);
const uuid = matching('22 characters of base64url', /^[\w-]{22}$/);
const topicName = matching('the name of a topic', /^(?!\.\.?$)[\w.-]{1,249}$/);
const partName = matching('a SHA-256', /^[0-9a-f]{64}$/);
const producerId = matching('a producer id', /^(-1|\d{1,19})$/);
const base64 = matching('base64', /^[A-Za-z0-9+/]*={0,2}$/);

const topic = fields<format.TopicEntry>({
  name: topicName,
  id: uuid,
  partitionCount: whole(1, maxInt32),
  replicationFactor: whole(1, 0x7fff),
  configs: mapOf(text),
  inheritedConfigs: v.optional(mapOf(text)),
  sizeBytes: count,
  segmentCount: count,
  parts: v.array(partName),
});

export const manifestShape = fields<format.Manifest>({
  id: backupId,
  clusterId: text,
  takenAtMs: timeMs,
  finishedAtMs: timeMs,
  selection: v.nullable(v.array(text)),
  highestProducerId: producerId,
  topics: v.pipe(
    v.array(topic),
    v.check((all) => new Set(all.map(({ name }) => name)).size === all.length, 'names a topic twice'),
  ),
  internalTopicIds: v.optional(v.array(uuid)),
  groups: partName,
  access: partName,
  addedBytes: count,
  warnings: v.array(text),
});

const segment = fields<format.SegmentEntry>({
  segmentId: uuid,
  startOffset: count,
  endOffset: count,
  sizeBytes: whole(1, maxInt32),
  maxTimestampMs: finite,
  leaderEpochs: v.array(fields<SegmentEpoch>({ epoch, startOffset: count })),
  hasAborts: v.boolean(),
  hasDelayMarks: v.boolean(),
  hasGaps: v.optional(v.boolean()),
  checksums: v.nullable(fields({ log: crc, indexes: crc })),
});

const partitionEntry = fields<format.PartitionEntry>({
  partition,
  startOffset: count,
  endOffset: count,
  leaderEpoch: epoch,
  segments: v.array(segment),
  openTransactions: v.array(fields<format.OpenTransaction>({ producerId, producerEpoch: epoch, firstOffset: count })),
  base: fields({ takenAtMs: timeMs, sizeBytes: count }),
});

function gapIn({ startOffset, endOffset, segments }: format.PartitionEntry): string | null {
  if (startOffset > endOffset) return 'starts after its end';
  let next = Math.min(startOffset, segments[0]?.startOffset ?? startOffset);
  for (const each of segments) {
    if (each.startOffset !== next || each.endOffset < next) return `has no segment that begins at offset ${next}`;
    if (each.leaderEpochs[0]?.startOffset !== next) return `has no leader epoch for offset ${next}`;
    next = each.endOffset + 1;
  }
  return next === endOffset ? null : `ends at offset ${endOffset}, and its segments at ${next}`;
}

const gaplessPartition = v.pipe(
  partitionEntry,
  v.check(
    (entry) => gapIn(entry) === null,
    ({ input }) => gapIn(input)!,
  ),
);

export const partitionsShape = fields<format.PartitionsPart>({ partitions: v.array(gaplessPartition) });

export const checkpointShape = fields<format.Checkpoint>({
  writtenAtMs: timeMs,
  highestProducerId: producerId,
  partitions: v.array(
    fields<format.CheckpointedPartition>({ topicId: uuid, takenAtMs: timeMs, entry: gaplessPartition }),
  ),
});

const transaction = v.optional(
  fields<format.CommitTransaction>({ producerId, producerEpoch: epoch, timeMs: finite, markerEpoch: epoch }),
);
const history = v.array(fields<format.Commit>({ timeMs: finite, offset: count, transaction }));

const groupOffset = fields<format.GroupOffset>({
  topic: topicName,
  partition,
  offset: count,
  leaderEpoch: epoch,
  metadata: text,
  timeMs: finite,
  logOffset: whole(-1),
  transaction,
  history,
});

const group = fields<format.GroupEntry>({
  name: text,
  type: v.nullable(oneOf('classic', 'consumer', 'streams', 'share')),
  configs: mapOf(text),
  offsets: v.array(groupOffset),
});

export const groupsShape = fields<format.GroupsPart>({
  groups: v.array(group),
  historyFromMs: timeMs,
  historyStepMs: count,
  incompleteUntilMs: v.optional(finite),
  deleted: v.optional(
    v.array(fields<format.OffsetTombstone>({ group: text, topic: topicName, partition, history, deletedAtMs: finite })),
  ),
  resume: v.nullable(
    fields({ topicId: uuid, partitions: v.array(fields<format.LogPosition>({ offset: count, epoch })) }),
  ),
});

const code = whole(0, 127);

const rule = fields<AclContent>({
  resourceType: code,
  resourceName: text,
  patternType: code,
  principal: text,
  host: text,
  operation: code,
  permissionType: code,
});

const user = fields<format.UserCredential>({
  name: text,
  mechanism: code,
  iterations: whole(1, maxInt32),
  salt: base64,
  storedKey: base64,
  serverKey: base64,
});

export const accessShape = fields<format.AccessPart>({
  acls: v.nullable(v.array(rule)),
  users: v.array(user),
  quotas: v.array(fields<EntityLimits>({ entity: mapOf(v.nullable(text)), limits: mapOf(finite) })),
});

export const pinShape = fields<format.Pin>({ backupId, clusterId: text, topics: v.array(text), createdAtMs: timeMs });
