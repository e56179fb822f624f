import type { NodeId, TopicId } from '../../base/brands.ts';
import { TopicPartitionMap } from '../../base/topic-partition-map.ts';
import { errorCode } from '../../protocol/errors.ts';
import { awaitsCommitTag, detectsOverwritesTag, flushedOffsetTag } from '../../protocol/views/fetch-request-view.ts';
import { Writer } from '../../protocol/writer.ts';
import type { FetcherSettings } from './fetcher-options.ts';
import type { FetcherPartitions, FollowedEntry } from './fetcher-partitions.ts';

/** This version has topic IDs, diverging epochs in responses, and the follower's broker epoch in ReplicaState. */
export const fetchVersion = 17;
/** The fetch size of a follower with a full disk: enough for a dozen transaction markers. */
export const pausedMaxBytes = 1024;

/** The tag of ReplicaState in a Fetch request. */
const replicaStateTag = 1;

/**
 * The follower's side of an incremental fetch session (KIP-227). A request lists only the partitions that were added,
 * changed or removed since the last one.
 */
export class FetcherSession {
  /** The number of partitions in the session. */
  size = 0;
  /** Whether the last request has allowed the leader to send uncommitted records with sendfile. */
  hasAllowedSendfile = false;
  /** These partitions have received records that may have been overwritten, and need a copy from the leader's memory. */
  readonly doubtful = new Set<FollowedEntry>();
  private readonly nodeId: NodeId;
  private readonly partitions: FetcherPartitions;
  private id = 0;
  /** 0: the next request begins a session. */
  private epoch = 0;
  /** A request is built only after the response to the last one, so all of them use the same memory. */
  private writer = new Writer();
  private readonly entries = new TopicPartitionMap<FollowedEntry>();

  constructor(nodeId: NodeId, partitions: FetcherPartitions) {
    this.nodeId = nodeId;
    this.partitions = partitions;
  }

  /**
   * Builds the next request from the changed entries and those leaving the session. Its max wait ends no later than the
   * next backoff. Returns null if there is nothing to fetch.
   */
  request(
    wanted: readonly FollowedEntry[],
    leaving: readonly FollowedEntry[],
    settings: FetcherSettings,
    untilResumeMs: number,
    brokerEpoch: number,
  ): Uint8Array | null {
    const isRestarted = leaving.length === this.size;
    if (isRestarted) this.restart();
    if (isRestarted && wanted.length === 0) return null;
    let maxWaitMs = Math.min(settings.maxWaitMs, untilResumeMs);
    const listed: FollowedEntry[] = [];
    for (const entry of wanted) {
      const { log } = entry.followed;
      if (!entry.isInSession && !this.add(entry)) {
        // The leader would not repeat the high watermark that it reported for the partition's earlier entry. So this
        // request removes that entry without waiting, and the next one adds the new entry.
        this.partitions.markChanged(entry);
        maxWaitMs = 0;
        continue;
      }
      const isReported =
        entry.sentLogStartOffset === log.logStartOffset && entry.sentFlushedOffset === log.flushedOffset;
      if (isReported && this.isAtRequestedOffset(entry)) continue;
      entry.isInSession = true;
      entry.sentEndOffset = log.endOffset;
      entry.sentFlushedOffset = log.flushedOffset;
      entry.sentLastEpoch = log.lastEpoch;
      entry.sentLogStartOffset = log.logStartOffset;
      // Do not wait for records, because further replicas are opened only after the leader's first response for this
      // one.
      if (entry.isNew) maxWaitMs = 0;
      entry.isNew = false;
      listed.push(entry);
    }
    const writer = this.writer.reset();
    writer.int32(maxWaitMs);
    writer.int32(settings.minBytes);
    writer.int32(settings.maxBytes);
    // The isolation level is read_uncommitted.
    writer.int8(0);
    writer.int32(this.id);
    writer.int32(this.epoch);
    writeTopics(writer, listed, settings, writePosition);
    writeTopics(writer, isRestarted ? [] : leaving, settings, writeIndex);
    if (!isRestarted) this.forget(leaving);
    for (const entry of this.doubtful) if (entry.isRemoved) this.doubtful.delete(entry);
    this.hasAllowedSendfile = this.doubtful.size === 0;
    // There is no rack.
    writer.string('', true);
    writer.uvarint(this.hasAllowedSendfile ? 2 : 1);
    const tag = writer.beginTag(replicaStateTag);
    writer.int32(this.nodeId);
    writer.int64Number(brokerEpoch);
    writer.uvarint(0);
    writer.endTag(tag);
    if (this.hasAllowedSendfile) writer.endTag(writer.beginTag(detectsOverwritesTag));
    return writer.toBytes();
  }

  entryOf(topicId: TopicId, partition: number): FollowedEntry | undefined {
    return this.entries.get(topicId, partition);
  }

  /** Whether the log is still at the offset that was asked for. */
  isAtRequestedOffset({ isInSession, sentEndOffset, sentLastEpoch, followed: { log } }: FollowedEntry): boolean {
    return isInSession && sentEndOffset === log.endOffset && sentLastEpoch === log.lastEpoch;
  }

  /** A leader whose session cache is full returns session ID 0. Every request is then a full fetch. */
  onResponse(sessionId: number): void {
    this.id = sessionId;
    if (sessionId === 0) this.restart();
    else this.epoch = this.epoch === 0x7fffffff ? 1 : this.epoch + 1;
  }

  /** The next request begins a new session, which replaces this one. */
  restart(): void {
    this.epoch = 0;
    // An abandoned connection may not have sent the last request yet.
    this.writer = new Writer();
    for (const entry of this.entries.values()) entry.isInSession = false;
    this.partitions.markChangedFirst(this.entries.values());
    this.entries.clear();
    this.size = 0;
  }

  /** Handles a top-level error. Returns true for a session error, after which a new session may be started. */
  refused(code: number): boolean {
    this.restart();
    const isUnknown = code === errorCode.FETCH_SESSION_ID_NOT_FOUND;
    if (isUnknown) this.id = 0;
    return (
      isUnknown || code === errorCode.INVALID_FETCH_SESSION_EPOCH || code === errorCode.FETCH_SESSION_TOPIC_ID_ERROR
    );
  }

  /** False: the session still has an earlier entry of the partition. */
  private add(entry: FollowedEntry): boolean {
    const { topicId, partition } = entry.followed;
    if (this.entries.get(topicId, partition) !== undefined) return false;
    this.entries.set(topicId, partition, entry);
    this.size += 1;
    return true;
  }

  private forget(leaving: readonly FollowedEntry[]): void {
    for (const entry of leaving) {
      entry.isInSession = false;
      this.entries.delete(entry.followed.topicId, entry.followed.partition);
    }
    this.size -= leaving.length;
  }
}

/** Writes the entries in their order, so a topic may occur several times, as it does in the requests of Java's client. */
function writeTopics(
  writer: Writer,
  entries: readonly FollowedEntry[],
  settings: FetcherSettings,
  writePartition: (writer: Writer, entry: FollowedEntry, settings: FetcherSettings) => void,
): void {
  let topicCount = 0;
  for (let from = 0; from < entries.length; from = endOfTopic(entries, from)) topicCount += 1;
  writer.count(topicCount, true);
  for (let from = 0; from < entries.length; ) {
    const end = endOfTopic(entries, from);
    writer.uuid(entries[from].followed.topicId);
    writer.count(end - from, true);
    for (; from < end; from++) writePartition(writer, entries[from], settings);
    writer.uvarint(0);
  }
}

function endOfTopic(entries: readonly FollowedEntry[], from: number): number {
  const { topicId } = entries[from].followed;
  let end = from + 1;
  while (end < entries.length && entries[end].followed.topicId === topicId) end += 1;
  return end;
}

function writePosition(writer: Writer, entry: FollowedEntry, { partitionMaxBytes }: FetcherSettings): void {
  const { partition, leaderEpoch, log } = entry.followed;
  writer.int32(partition);
  writer.int32(leaderEpoch);
  writer.int64Number(entry.sentEndOffset);
  writer.int32(entry.sentLastEpoch);
  writer.int64Number(entry.sentLogStartOffset);
  writer.int32(log.isPaused === true ? pausedMaxBytes : partitionMaxBytes);
  const awaitsCommit = log.hasConsumers === true;
  const isAhead = entry.sentFlushedOffset < entry.sentEndOffset;
  writer.uvarint(Number(isAhead) + Number(awaitsCommit));
  if (isAhead) {
    const tag = writer.beginTag(flushedOffsetTag);
    writer.int64Number(entry.sentFlushedOffset);
    writer.endTag(tag);
  }
  if (awaitsCommit) writer.endTag(writer.beginTag(awaitsCommitTag));
}

function writeIndex(writer: Writer, { followed }: FollowedEntry): void {
  writer.int32(followed.partition);
}
