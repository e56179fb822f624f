/** Keeps the partitions of one mirror that this broker leads aligned and fetched. */
import { Backoff } from '#engine/base/backoff.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import type { Timer } from '#engine/base/clock.ts';
import { deletionGraceMs, type MirrorDefinition } from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { MirroredTopicReport } from '#engine/protocol/mirror-report.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import { type AlignmentOutcome, align, type LocatedPartition, lastFetchWithNames } from './alignment.ts';
import type { FetchEnvironment } from './clusters.ts';
import { type FetcherOwner, type FetchRoute, MirrorFetcher } from './fetcher.ts';
import { locate } from './locate.ts';
import { type FetchedTopic, MirroredPartition } from './partition.ts';
import { topicReports } from './report.ts';
import { StoredProgress } from './stored-progress.ts';
import { fetchedTopic, tombstoneRetentionOf } from './topic-settings.ts';

const partitionsPerAlignment = 2000;
const mib = 1024 * 1024;
/** The memory budget for all fetchers' responses. Each fetcher holds two at a time. */
const fetchMemoryBytes = 256 * mib;
const backoffMs = { min: 20, max: 1000 };
const maxSaveIntervalMs = 5000;

export interface MirrorFetchersOptions {
  readonly name: string;
  readonly definition: MirrorDefinition;
  /** False if the operator has overridden the local retention. */
  readonly followsLogStart: boolean;
  readonly environment: FetchEnvironment;
}

export class MirrorFetchers implements FetcherOwner {
  readonly followsLogStart: boolean;
  private readonly options: MirrorFetchersOptions;
  private readonly topics = new Map<string, FetchedTopic>();
  /** Partitions that wait for their alignment to begin. */
  private readonly waiting = new Set<MirroredPartition>();
  /** Failed partitions that wait to be checked again. */
  private readonly failed = new Set<MirroredPartition>();
  private readonly fetchers = new Map<MirrorFetcher, string>();
  /** By route: the fetchers that may have room for another partition. */
  private readonly vacant = new Map<string, Set<MirrorFetcher>>();
  private readonly progress: StoredProgress;
  private saveTimer: Timer | undefined;
  private readonly fetcherOf = new Map<MirroredPartition, MirrorFetcher>();
  private alignTimer: Timer | undefined;
  private recheckTimer: Timer | undefined;
  private readonly backoff = new Backoff(backoffMs.min, backoffMs.max);
  private lastRoundMs = Number.NEGATIVE_INFINITY;
  private throttledUntilMs = 0;
  private warnedMs = Number.NEGATIVE_INFINITY;

  constructor(options: MirrorFetchersOptions) {
    this.options = options;
    this.followsLogStart = options.followsLogStart;
    this.progress = new StoredProgress(options.environment.store);
    this.scheduleSave();
  }

  /** `topic` is null if the topic does not belong to this mirror. */
  setTopic(name: string, topic: MirroredTopic | null): void {
    const known = this.topics.get(name);
    const isSame = known?.id === topic?.id;
    for (const partition of known?.partitions.values() ?? []) {
      if (!isSame || topic?.led.get(partition.index) !== partition.leaderEpoch) this.release(partition);
    }
    if (topic === null) {
      this.topics.delete(name);
      return;
    }
    const state = known?.id === topic.id ? known : fetchedTopic(topic);
    state.tombstoneRetentionMs = tombstoneRetentionOf(topic);
    this.topics.set(name, state);
    const nowMs = this.options.environment.clock.wallMs();
    for (const [index, leaderEpoch] of topic.led) {
      if (state.partitions.has(index)) continue;
      const partition = new MirroredPartition(state, index, leaderEpoch, nowMs);
      state.partitions.set(index, partition);
      this.scheduleAlignment(partition);
    }
  }

  report(): MirroredTopicReport[] {
    return topicReports(
      this.options.definition,
      this.topics.values(),
      this.options.environment.clock.wallMs(),
      this.fetcherOf,
    );
  }

  /** No append starts after this call. */
  close(): void {
    const nowMs = this.options.environment.clock.wallMs();
    for (const [partition, fetcher] of this.fetcherOf) {
      partition.quietUntil(fetcher.quietUntilMs);
      this.progress.save(partition, nowMs);
    }
    for (const name of this.topics.keys()) this.setTopic(name, null);
    this.saveTimer?.cancel();
    this.alignTimer?.cancel();
    this.recheckTimer?.cancel();
  }

  maxBytes(): number {
    const share = Math.min(16 * mib, Math.max(mib / 2, fetchMemoryBytes / (2 * this.fetchers.size)));
    const ofThrottle = (this.options.definition.throttledRate ?? Number.POSITIVE_INFINITY) / (2 * this.fetchers.size);
    return Math.ceil(Math.min(share, ofThrottle));
  }

  throttleMs(bytes: number): number {
    const { definition, environment } = this.options;
    if (definition.throttledRate === null) return 0;
    const nowMs = environment.clock.monotonicMs();
    this.throttledUntilMs = Math.max(this.throttledUntilMs, nowMs) + (1000 * bytes) / definition.throttledRate;
    return this.throttledUntilMs - nowMs;
  }

  stopped(partition: MirroredPartition, found: AlignmentOutcome): void {
    const wasFetched = this.leaveFetcher(partition);
    if (partition.isReleased) return;
    if (wasFetched) this.save(partition);
    const outcome = this.failIfPersistent(partition, found);
    if (outcome.kind === 'failed') this.fail(partition, outcome);
    else {
      const error = outcome.kind === 'retry' ? outcome.error : null;
      partition.interrupted(error);
      if (error !== null) this.warn(error);
      this.scheduleAlignment(partition);
    }
  }

  ended(fetcher: MirrorFetcher): void {
    this.vacant.get(this.fetchers.get(fetcher)!)?.delete(fetcher);
    this.fetchers.delete(fetcher);
  }

  private release(partition: MirroredPartition): void {
    partition.release();
    this.waiting.delete(partition);
    this.failed.delete(partition);
    this.fetcherOf.get(partition)?.remove(partition);
    this.leaveFetcher(partition);
  }

  /** Returns whether the partition had a fetcher. */
  private leaveFetcher(partition: MirroredPartition): boolean {
    const fetcher = this.fetcherOf.get(partition);
    const route = fetcher && this.fetchers.get(fetcher);
    if (route !== undefined) this.vacant.get(route)!.add(fetcher!);
    return this.fetcherOf.delete(partition);
  }

  private save(partition: MirroredPartition): void {
    this.progress.save(partition, this.options.environment.clock.wallMs());
  }

  private scheduleSave(): void {
    const { definition, environment } = this.options;
    this.saveTimer = environment.clock.schedule(Math.min(definition.refreshIntervalMs, maxSaveIntervalMs), () => {
      const nowMs = environment.clock.wallMs();
      for (const [partition, fetcher] of this.fetcherOf) {
        partition.quietUntil(fetcher.quietUntilMs);
        this.progress.saveIfChanged(partition, nowMs);
      }
      this.scheduleSave();
    });
  }

  /** A topic that the source does not list is retried at first, and fails only if that lasts. */
  private failIfPersistent(partition: MirroredPartition, outcome: AlignmentOutcome): AlignmentOutcome {
    const { definition, environment } = this.options;
    const isAbsent = outcome.kind === 'failed' && outcome.reason === 'deleted';
    const nowMs = environment.clock.monotonicMs();
    partition.absentSinceMs = isAbsent ? (partition.absentSinceMs ?? nowMs) : null;
    if (partition.absentSinceMs === null || partition.failure?.reason === 'deleted') return outcome;
    if (nowMs - partition.absentSinceMs >= deletionGraceMs(definition)) return outcome;
    return { kind: 'retry', error: 'The source does not list the topic at present.' };
  }

  private fail(
    partition: MirroredPartition,
    { reason, message, offset }: Extract<AlignmentOutcome, { kind: 'failed' }>,
  ): void {
    const { name, environment } = this.options;
    const isFirst = !partition.topic.failed.get(reason)?.size;
    partition.fail(reason, message, offset);
    this.save(partition);
    if (isFirst) {
      environment.logger.error(
        { mirror: name, partition: partition.name, reason: message },
        'a mirrored partition has failed',
      );
    }
    if (partition.mayRecoverByItself) this.scheduleRecheck(partition);
    if (reason !== 'recreated' || !isFirst) return;
    // Stop the topic's other partitions too, because an empty one cannot detect that its topic was recreated.
    for (const other of partition.topic.partitions.values()) {
      const fetcher = this.fetcherOf.get(other);
      fetcher?.remove(other);
      if (fetcher !== undefined)
        this.stopped(other, { kind: 'failed', reason, message: recreatedTopicText(partition) });
    }
  }

  private scheduleRecheck(partition: MirroredPartition): void {
    const { definition, environment } = this.options;
    this.failed.add(partition);
    this.recheckTimer ??= environment.clock.schedule(definition.refreshIntervalMs, () => {
      this.recheckTimer = undefined;
      for (const each of this.failed) this.scheduleAlignment(each);
      this.failed.clear();
    });
  }

  /** Leader changes cause transient errors, so logging is rate-limited. */
  private warn(error: string): void {
    const { name, environment } = this.options;
    const nowMs = environment.clock.monotonicMs();
    if (this.backoff.delayMs < backoffMs.max || nowMs - this.warnedMs < 60_000) return;
    this.warnedMs = nowMs;
    environment.logger.warn({ mirror: name, reason: error }, 'partitions cannot be mirrored at present');
  }

  /** The backoff grows with consecutive rounds. */
  private scheduleAlignment(partition: MirroredPartition): void {
    const { clock } = this.options.environment;
    this.waiting.add(partition);
    if (this.alignTimer !== undefined) return;
    if (clock.monotonicMs() - this.lastRoundMs < backoffMs.max) this.backoff.grow();
    else this.backoff.reset();
    this.alignTimer = clock.schedule(this.backoff.delayMs, () => {
      this.alignTimer = undefined;
      this.lastRoundMs = clock.monotonicMs();
      const partitions = [...this.waiting];
      this.waiting.clear();
      if (partitions.length > 0) void this.alignAll(partitions);
    });
  }

  /** Uses a connection per source leader, so that a hung leader does not delay the others. Never rejects. */
  private async alignAll(waiting: readonly MirroredPartition[]): Promise<void> {
    const { definition, environment } = this.options;
    const storeError = await this.progress.restore(waiting);
    const partitions: MirroredPartition[] = [];
    for (const partition of waiting) {
      if (!this.progress.isRestored(partition)) this.stopped(partition, { kind: 'retry', error: storeError });
      else if (!partition.isReleased && partition.failure?.reason !== 'compacted') partitions.push(partition);
    }
    // A paused mirror only reports the stored progress.
    if (partitions.length === 0 || definition.state === 'PAUSED') return;
    let metadata: MetadataResponse;
    try {
      metadata = await environment.source.readMetadata(topicNames(partitions));
    } catch (error) {
      this.retryAll(partitions, error);
      return;
    }
    const { byLeader, others } = locate(partitions, metadata, definition.sourceClusterId);
    for (const [partition, outcome] of others) this.stopped(partition, outcome);
    await Promise.all(Array.from(byLeader, ([node, located]) => this.alignWith(node, located)));
  }

  private async alignWith(node: number, all: readonly LocatedPartition[]): Promise<void> {
    const { definition, environment } = this.options;
    const connection = environment.source.connect(node);
    let from = 0;
    try {
      const knowsIds = (await connection.versionOf(apiKey.Fetch)) > lastFetchWithNames;
      for (; from < all.length; from += partitionsPerAlignment) {
        const some = all.slice(from, from + partitionsPerAlignment).filter(({ partition }) => !partition.isReleased);
        const outcomes =
          some.length === 0 ? [] : await align(environment, connection, some, definition.startTimeMs ?? null);
        const others = some.flatMap(({ partition }, at) =>
          outcomes[at]!.kind === 'aligned' ? [] : [[partition, outcomes[at]!] as const],
        );
        // Failures come first, because one of them may concern the whole topic.
        for (const [partition, outcome] of await this.confirmFailures(new Map(others)))
          this.stopped(partition, outcome);
        this.startAll(
          node,
          knowsIds,
          some.filter((_, index) => outcomes[index]!.kind === 'aligned'),
        );
      }
    } catch (error) {
      this.retryAll(
        all.slice(from).map(({ partition }) => partition),
        error,
      );
    } finally {
      connection.close();
    }
  }

  /** Offsets and epochs are requested by topic name, so they may belong to a topic that was just recreated. */
  private async confirmFailures(outcomes: Map<MirroredPartition, AlignmentOutcome>): Promise<typeof outcomes> {
    const { definition, environment } = this.options;
    const failed = [...outcomes.keys()].filter((partition) => outcomes.get(partition)!.kind === 'failed');
    if (failed.length === 0) return outcomes;
    const metadata = await environment.source.readMetadata(topicNames(failed));
    return new Map([...outcomes, ...locate(failed, metadata, definition.sourceClusterId).others]);
  }

  private retryAll(partitions: readonly MirroredPartition[], error: unknown): void {
    for (const partition of partitions) this.stopped(partition, { kind: 'retry', error: (error as Error).message });
  }

  private startAll(node: number, knowsIds: boolean, aligned: readonly LocatedPartition[]): void {
    const created: MirrorFetcher[] = [];
    for (const [topic, some] of Map.groupBy(aligned, ({ partition }) => partition.topic)) {
      const route = { node, usesIds: knowsIds && some[0]!.sourceTopicId !== zeroUuid };
      const recreated = topic.failed
        .get('recreated')
        ?.values()
        .find((each) => each.endOffset > 0);
      for (const located of some) {
        const { partition } = located;
        if (partition.isReleased) continue;
        if (recreated !== undefined)
          this.fail(partition, { kind: 'failed', reason: 'recreated', message: recreatedTopicText(recreated) });
        else if (!partition.aligned()) this.scheduleRecheck(partition);
        else {
          const fetcher = this.fetcherFor(route, created);
          fetcher.add(located);
          this.fetcherOf.set(partition, fetcher);
          partition.absentSinceMs = null;
          this.save(partition);
        }
      }
    }
    for (const fetcher of created) void fetcher.run();
  }

  private fetcherFor(route: FetchRoute, created: MirrorFetcher[]): MirrorFetcher {
    const key = `${route.node} ${route.usesIds}`;
    const vacant = this.vacant.get(key) ?? new Set<MirrorFetcher>();
    for (const fetcher of vacant) {
      if (fetcher.hasRoom) return fetcher;
      vacant.delete(fetcher);
    }
    const fetcher = new MirrorFetcher(this.options.environment, this, route);
    this.fetchers.set(fetcher, key);
    this.vacant.set(key, vacant.add(fetcher));
    created.push(fetcher);
    return fetcher;
  }
}

function topicNames(partitions: readonly MirroredPartition[]): string[] {
  return [...new Set(partitions.map(({ topic }) => topic.name))];
}

function recreatedTopicText({ index }: MirroredPartition): string {
  return `The source's topic was recreated, as partition ${index} shows.`;
}
