/**
 * Takes one backup in rounds. Each round finds a consistent point and copies the new data below it. Another round is
 * needed only if a log was truncated or compacted during the copy, and is incremental to the previous one.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import { withRetries } from '#client/with-retries.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { RateLimiter } from '#engine/base/rate-limiter.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { Semaphore } from '#engine/base/semaphore.ts';
import { systemClock } from '#engine/io/clock.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '../common/command-error.ts';
import { requestsAtOnce } from '../common/requests-at-once.ts';
import { highestTransactionalProducer, noAccess, readAccess } from './access.ts';
import { type BackupKind, Checkpoints } from './checkpoints.ts';
import { type ConsistentPoint, type TopicPoint, takeConsistentPoint } from './consistent-point.ts';
import { type CopiedPartition, type CopyContext, PartitionCopy } from './copy-partition.ts';
import { EarlierBackups, type EarlierTopic } from './earlier.ts';
import { checkKey } from './encryption-key.ts';
import type { BackupDestination } from './format/destination.ts';
import type { Manifest, PartitionEntry, SegmentEntry, TopicEntry } from './format/manifest.ts';
import { isRebuilt } from './generations.ts';
import { GroupReader } from './groups.ts';
import { Lock } from './locks.ts';
import { lossesOf } from './losses.ts';
import { omissionKind } from './omissions.ts';
import { ReplicationFactors } from './replication-factors.ts';
import { type EarlierCopy, sizeOf } from './reuse.ts';
import { readSettings, type SavedSettings } from './settings.ts';
import { type BackupReadContext, retryTimeoutMs, TopicGone } from './stored-log.ts';
import { type TieredSegments, tieredSegments } from './tier-copies.ts';
import { topicPattern } from './topic-patterns.ts';
import { findHidden } from './visibility.ts';

const maxRounds = 5;
const maxFetchBytes = 4 * 1024 * 1024;
/** A segment counts as small below this fraction of the full size. */
const smallShare = 1 / 32;
/** How many partitions may upload small segments, in addition to those being read. */
const maxConcurrentSmallUploads = 32;

export interface CreateOptions {
  /** Topic names with `*` wildcards; null for the whole cluster. */
  readonly topics: readonly string[] | null;
  /** Copy everything again. */
  readonly isFull: boolean;
  readonly segmentBytes: number;
  /** The number of partitions copied concurrently. */
  readonly parallel: number;
  readonly bytesPerSecond: number;
  /** The brokers' tiered storage, if its segments can be copied as they are. */
  readonly tier: SegmentStore | null;
  readonly signal: AbortSignal;
  note(text: string): void;
  /** Bytes that were just read from a broker. */
  progress(bytes: number): void;
}

export interface BackupResult {
  readonly manifest: Manifest;
  readonly groupCount: number;
  /** The share of `addedBytes` that the store copied from tiered storage. */
  readonly fromTierBytes: number;
}

interface CopiedTopic {
  readonly point: TopicPoint;
  readonly settings: SavedSettings;
  /** The topic in the previous backup. */
  readonly saved: EarlierTopic | undefined;
  /** The base of this round: `saved`, or the previous round. */
  readonly earlier: (EarlierTopic & { readonly isOwn: boolean }) | undefined;
  readonly partitions: PartitionEntry[];
  readonly takenAtMs: number;
}

/**
 * Throws CommandError, StoreError, KafkaError or NoResponse. A failed backup is resumed by the next one, or removed by
 * prune.
 */
export async function createBackup(
  client: Client,
  place: BackupDestination,
  options: CreateOptions,
): Promise<BackupResult> {
  await using lock = await Lock.take(place.objects, 'use', undefined, { signal: options.signal, onWait: options.note });
  await checkKey(place);
  const clusterId = (await client.call(apiKey.Metadata, { topics: [] })).clusterId ?? '';
  const kind = { clusterId, selection: options.topics?.toSorted() ?? null, isFull: options.isFull };
  const checkpoints = new Checkpoints(place, kind, options.note);
  try {
    const created = await new BackupRun(client, place, options, checkpoints).run(kind);
    options.signal.throwIfAborted();
    lock.check();
    await place.writeManifest(created.manifest);
    await checkpoints.remove();
    return created;
  } finally {
    await checkpoints.flush();
  }
}

class BackupRun {
  private readonly destination: BackupDestination;
  private readonly options: CreateOptions;
  private readonly readContext: BackupReadContext;
  private readonly earlier: EarlierBackups;
  private readonly checkpoints: Checkpoints;
  /** Stops the other partitions when one has failed. */
  private readonly abortOnFailure = new AbortController();
  private readonly permits: Semaphore;
  private readonly factors = new ReplicationFactors();
  private readonly warnings = new Set<string>();
  /** By topic id, as of the last round. */
  private topics = new Map<string, CopiedTopic>();
  /** Selected topics that the user is not authorized to describe. */
  private hidden: readonly string[] = [];
  private hasAllTopics = true;
  private addedBytes = 0;
  private fromTierBytes = 0;
  private highestProducerId = -1n;
  private readonly rateLimiter: RateLimiter;

  constructor(client: Client, place: BackupDestination, options: CreateOptions, checkpoints: Checkpoints) {
    this.destination = place;
    this.checkpoints = checkpoints;
    this.options = options;
    this.permits = new Semaphore(() => options.parallel);
    // Limit bursts after a pause to 100 ms worth of bytes.
    this.rateLimiter = new RateLimiter(systemClock, () => options.bytesPerSecond, 100);
    this.earlier = new EarlierBackups(place, options.note);
    const fetchBytes = Math.ceil(Math.min(maxFetchBytes, options.segmentBytes, options.bytesPerSecond / 10));
    const signal = AbortSignal.any([options.signal, this.abortOnFailure.signal]);
    this.readContext = { client, signal, fetchBytes, throttle: (bytes) => this.throttle(bytes) };
  }

  async run({ clusterId, selection, isFull }: BackupKind): Promise<BackupResult> {
    const { client, signal } = this.readContext;
    const warn = (text: string): void => void this.warnings.add(text);
    const access = selection === null ? await this.retrying(() => readAccess(client, warn)) : noAccess;
    await this.earlier.read(clusterId, selection, isFull, await this.checkpoints.resume());
    this.recordProducerId(this.checkpoints.highestProducerId);
    this.recordProducerId(this.earlier.highestProducerId);
    // Taking the consistent point is not throttled: commits may be waiting for it.
    const unpaced = { client, signal, fetchBytes: maxFetchBytes, throttle: async () => {} };
    const groups = new GroupReader(unpaced, this.earlier.groups);
    const { takenAtMs, internalTopicIds } = await this.copyInRounds(unpaced, groups);
    const points = [...this.topics.values()].map(({ point }) => point);
    const groupsPart = await this.retrying(() => groups.finish(points, selection === null, this.hasAllTopics));
    this.recordProducerId(await this.retrying(() => highestTransactionalProducer(client)));
    const topics = await this.writeTopics();
    this.warnOfLosses({ topics, internalTopicIds });
    const manifest: Manifest = {
      id: `${new Date(takenAtMs).toISOString().replace(/[-:.]/g, '')}-${randomBytes(3).toString('hex')}`,
      clusterId,
      takenAtMs,
      selection,
      highestProducerId: String(this.highestProducerId),
      topics,
      internalTopicIds,
      groups: await this.destination.writeGroups(groupsPart),
      access: await this.destination.writeAccess(access),
      addedBytes: this.addedBytes,
      warnings: [...this.warnings],
      finishedAtMs: Date.now(),
    };
    return { manifest, groupCount: groupsPart.groups.length, fromTierBytes: this.fromTierBytes };
  }

  private async copyInRounds(unpaced: BackupReadContext, groups: GroupReader): Promise<ConsistentPoint> {
    const patterns = this.options.topics?.map(topicPattern);
    const isWanted = (name: string): boolean => patterns?.some((pattern) => pattern.test(name)) ?? true;
    for (let round = 1; ; round++) {
      await this.retrying(() => groups.readShareGroups());
      await this.factors.readReassignments(unpaced.client, this.options.note);
      const point = await takeConsistentPoint(unpaced, isWanted);
      await this.factors.readReassignments(unpaced.client, this.options.note);
      await this.reportHidden();
      for (const name of point.restoring) this.skipTopic(name, 'it is being restored');
      this.checkSelection(point);
      const doubts = new Map<string, CopiedPartition['doubt']>();
      const ofGroups = await groups.readCommits(point.offsets, point.takenAtMs);
      if (ofGroups !== null) doubts.set('__consumer_offsets', ofGroups);
      await this.copyTopics(point, doubts);
      if (doubts.size === 0) return point;
      if (round < maxRounds) continue;
      for (const [name, doubt] of doubts) {
        if (doubt === 'truncated')
          throw new CommandError(`The log of ${name} was truncated repeatedly during the backup`);
        this.warnings.add(`${name} was compacted faster than it was read: keys that changed just then may be missing`);
      }
      return point;
    }
  }

  /** This follows the listing of the topics, so that it also sees an ACL that was created just before that. */
  private async reportHidden(): Promise<void> {
    const { topics, warnings } = await this.retrying(() => findHidden(this.readContext.client, this.options.topics));
    for (const warning of warnings) this.warnings.add(warning);
    this.hidden = topics;
    if (warnings.some((warning) => omissionKind(warning) === 'topics')) this.hasAllTopics = false;
  }

  /**
   * A name that has never matched is treated as a typo, but a deleted topic must not block the backup of the others.
   */
  private checkSelection({ topics, restoring }: ConsistentPoint): void {
    const names = topics.map(({ topic }) => topic.name);
    for (const wanted of this.options.topics ?? []) {
      const pattern = topicPattern(wanted);
      if (names.some((name) => pattern.test(name))) continue;
      const isRestoring = restoring.some((name) => pattern.test(name));
      if (names.length === 0 && isRestoring) throw new CommandError(`Topic ${wanted} is being restored`);
      const isHidden = this.hidden.some((name) => pattern.test(name));
      if (names.length === 0 && isHidden)
        throw new CommandError(`The user is not authorized to describe topic ${wanted}`);
      if (isRestoring || isHidden) continue;
      if (names.length === 0 || this.earlier.previous === null) {
        throw new CommandError(`The cluster has no topic ${wanted} to back up`);
      }
      this.warnings.add(`topic ${wanted} is left out: the cluster no longer has it`);
    }
  }

  private warnOfLosses(now: Pick<Manifest, 'topics' | 'internalTopicIds'>): void {
    for (const { point, settings, partitions, saved } of this.topics.values()) {
      const topic = {
        name: point.topic.name,
        settings,
        starts: point.starts,
        partitions,
        earlier: saved?.partitions ?? [],
      };
      for (const warning of lossesOf(topic, Date.now())) this.warnings.add(warning);
    }
    const { previous } = this.earlier;
    if (previous !== null && isRebuilt(previous, now)) {
      this.warnings.add(
        `the cluster has none of the topic ids of backup ${previous.id}, so it may have been rebuilt under its old id. ` +
          `\`millrace backup restore --backup ${previous.id}\` restores that backup, and prune keeps it`,
      );
    }
  }

  private async copyTopics(point: ConsistentPoint, doubts: Map<string, CopiedPartition['doubt']>): Promise<void> {
    const { client, signal } = this.readContext;
    const { tier, parallel } = this.options;
    const topics = await this.planTopics(point);
    const tiered = tier === null ? null : await tieredSegments(client, tier, this.destination.segments, signal);
    // Copy compacted topics first, so that the log cleaner has the least time to change them.
    const work = [...topics.values()]
      .sort((a, b) => Number(b.settings.isCompacted) - Number(a.settings.isCompacted))
      .flatMap((topic) => topic.point.ends.map((_, partition) => ({ topic, partition })));
    await inParallel(work, parallel + maxConcurrentSmallUploads, async ({ topic, partition }) => {
      const { id, name } = topic.point.topic;
      if (!topics.has(id)) return;
      try {
        const { entry, doubt } = await this.copyPartition(topic, partition, tiered);
        topic.partitions[partition] = entry;
        if (doubt !== null) doubts.set(`${name}-${partition}`, doubt);
      } catch (error) {
        if (!(error instanceof TopicGone)) {
          this.abortOnFailure.abort(error);
          throw signal.reason;
        }
        topics.delete(id);
        this.skipTopic(name, 'it was deleted during the backup');
      }
    });
    this.topics = topics;
  }

  private async planTopics({ topics, takenAtMs }: ConsistentPoint): Promise<Map<string, CopiedTopic>> {
    const names = topics.map(({ topic }) => topic.name);
    const all = await this.retrying(() => readSettings(this.readContext.client, 'topic', names));
    const planned = new Map<string, CopiedTopic>();
    await inParallel(topics, requestsAtOnce, async (point) => {
      const { id, name } = point.topic;
      const settings = all.get(name);
      if (settings === undefined) return this.skipTopic(name, 'it was deleted during the backup');
      const last = this.topics.get(id);
      const saved = last === undefined ? await this.earlier.topic(id) : last.saved;
      const reused = this.options.isFull ? undefined : saved && { ...saved, isOwn: false };
      const earlier = last === undefined ? reused : { ...last, parts: last.earlier?.parts ?? [], isOwn: true };
      planned.set(id, { point, settings, saved, earlier, partitions: [], takenAtMs });
    });
    return planned;
  }

  private copyPartition(topic: CopiedTopic, partition: number, tiered: TieredSegments | null) {
    const { point, settings, takenAtMs } = topic;
    const { segmentBytes } = this.options;
    const copying: CopyContext = {
      ...this.readContext,
      store: this.destination.segments,
      segmentBytes,
      permits: this.permits,
      exists: (segment) => this.earlier.has(point.topic.id, segment),
      added: (segment) => this.onSegmentAdded(point.topic.id, segment),
      sawProducer: (id) => this.recordProducerId(id),
      progressed: (entry) =>
        this.checkpoints.record({ topicId: point.topic.id, takenAtMs, entry }, this.highestProducerId),
    };
    const ends = { startOffset: point.starts[partition]!, endOffset: point.ends[partition]! };
    const now = { ...settings, ...ends, takenAtMs, smallBytes: segmentBytes * smallShare };
    // Gaps and delayed records can only be detected by reading the batches.
    const isPlain =
      !settings.isCompacted && !Object.keys(settings.own).some((key) => /^millrace\.(delayed|retry)\./.test(key));
    return new PartitionCopy(copying, point.topic, partition, now).run(
      this.startingPoint(topic, partition),
      (isPlain && tiered?.(point.topic.id, partition)) || [],
    );
  }

  /** The latest copy of a partition, from the previous round, an interrupted backup or the previous backup. */
  private startingPoint({ point, earlier }: CopiedTopic, partition: number): EarlierCopy | undefined {
    const entry = earlier?.partitions[partition];
    const before = entry && { entry, takenAtMs: earlier!.takenAtMs, isOwn: earlier!.isOwn };
    const resumed = this.checkpoints.of(point.topic.id, partition);
    if (resumed === undefined || (before !== undefined && (before.isOwn || before.takenAtMs >= resumed.takenAtMs)))
      return before;
    return { ...resumed, isOwn: false };
  }

  private async writeTopics(): Promise<TopicEntry[]> {
    const entries: TopicEntry[] = [];
    await inParallel(this.topics.values(), requestsAtOnce, async ({ point, settings, partitions, earlier }) => {
      const segments = partitions.flatMap((each) => each.segments);
      const replicationFactor = this.factors.of(point.topic);
      const parts = await this.destination.writePartitions(partitions, earlier?.parts);
      const { name, id } = point.topic;
      const sizes = { partitionCount: partitions.length, sizeBytes: sizeOf(segments), segmentCount: segments.length };
      entries.push({
        name,
        id,
        ...sizes,
        replicationFactor,
        configs: settings.own,
        inheritedConfigs: settings.inherited,
        parts,
      });
    });
    return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  private skipTopic(topic: string, reason: string): void {
    this.hasAllTopics = false;
    this.warnings.add(`topic ${topic} is left out: ${reason}`);
  }

  private onSegmentAdded(topicId: string, segment: SegmentEntry): void {
    this.earlier.add(topicId, segment);
    this.addedBytes += segment.sizeBytes;
    if (segment.checksums === null) this.fromTierBytes += segment.sizeBytes;
  }

  private recordProducerId(id: bigint): void {
    if (id > this.highestProducerId) this.highestProducerId = id;
  }

  private async throttle(bytes: number): Promise<void> {
    this.options.progress(bytes);
    await this.rateLimiter.acquire(bytes, (ms) => sleep(ms, undefined, { signal: this.readContext.signal }));
  }

  private retrying<T>(work: () => Promise<T>): Promise<T> {
    return withRetries(work, { timeoutMs: retryTimeoutMs, signal: this.readContext.signal });
  }
}
