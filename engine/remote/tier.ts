import { BoundedLog } from '../base/bounded-log.ts';
import type { Timer } from '../base/clock.ts';
import { Semaphore } from '../base/semaphore.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { RemoteScrub } from '../protocol/scrub-report.ts';
import type { TierReport, TierStatus } from '../protocol/tier-report.ts';
import type { Link } from '../threads/link.ts';
import { LinkError } from '../threads/link-error.ts';
import { TierCounts } from './counts.ts';
import { TierHealth } from './health.ts';
import { remoteMetadataTopic } from './metadata-records.ts';
import { type MetadataSettings, metadataSettings } from './metadata-settings.ts';
import { ObjectCheck } from './object-check.ts';
import { OwnerLink } from './owner-link.ts';
import { PrefixLease } from './prefix-lease.ts';
import { TierReads } from './read/serve-reads.ts';
import { Remover } from './remover.ts';
import { ReplicaTask, type Workers } from './replica-task.ts';
import { type TieredPartition, tieredKey } from './segment-metadata.ts';
import { SegmentUploader } from './segment-uploader.ts';
import * as services from './shard-services.ts';
import { Sweeper } from './sweeper.ts';
import { TierMetadata } from './tier-metadata.ts';
import { intervalMs, nameOf, type TierEnvironment, type TierParts } from './tier-parts.ts';
import { Trimmer } from './trimmer.ts';

/** Changes within this window are handled together. */
const gatherMs = 100;
/** For each topic and minute. */
const maxRetentionLines = 1000;

/** A broker's tiered storage: all that the remote thread does. `links` has one for each shard. */
export class Tier {
  readonly parts: TierParts;
  private readonly config: BrokerConfig;
  private readonly links: readonly Link[];
  private readonly metadataSettings: MetadataSettings;
  private readonly workers: Workers;
  private readonly sweeper: Sweeper;
  private readonly lease: PrefixLease | undefined;
  private readonly objectCheck: ObjectCheck;
  private values;
  private dynamicText = '';
  private brokerCount = 1;
  private tasks = new Map<string, ReplicaTask>();
  /** Partitions for which work is in progress. There is never more than one task for each. */
  private readonly busy = new Set<string>();
  private timer: Timer | undefined;
  private logTimer: Timer | undefined;
  private dueMs = Number.POSITIVE_INFINITY;
  private isSurveying = false;
  private isClosed = false;

  /** Throws ConfigError. */
  constructor(config: BrokerConfig, links: readonly Link[], environment: TierEnvironment) {
    const { clock, logger, topic } = environment;
    this.config = config;
    this.links = links;
    this.values = resolveBroker(config, noDynamicConfigs).values;
    this.metadataSettings = metadataSettings(config);
    const health = new TierHealth(clock, logger);
    const onLoaded = (): void => this.scheduleSurvey(0);
    const metadata = new TierMetadata({ ...this.metadataSettings, topic, clock, logger, health, onLoaded });
    const settings = () => this.values;
    this.parts = { ...environment, nodeId: config.nodeId, metadata, health, counts: new TierCounts(), settings };
    this.lease = environment.heartbeats && new PrefixLease(this.parts, environment.heartbeats);
    this.objectCheck = new ObjectCheck(this.parts, () => this.ledTasks().map(({ partition }) => partition));
    const remover = new Remover(this.parts, this.lease);
    const looks = new Semaphore(() => this.values.number('remote.log.manager.follower.thread.pool.size'));
    this.workers = {
      remover,
      looks,
      uploader: new SegmentUploader(this.parts, remover),
      trimmer: new Trimmer(this.parts),
      retentionLog: new BoundedLog({
        logger,
        maxLinesPerMinute: maxRetentionLines,
        afterMinute: (run) => {
          this.logTimer = clock.schedule(60_000, run);
        },
      }),
    };
    this.sweeper = new Sweeper(this.parts, remover);
    const reads = new TierReads(this.parts);
    for (const link of links) {
      reads.serve(link);
      link.onConnected = () => this.scheduleSurvey(0);
      link.serve(services.status, (_, reply) => reply(null, this.status()));
      link.serveAsync(services.scrub, (topics) => this.scrub(topics));
      link.serve(services.somethingChanged, () => this.scheduleSurvey(gatherMs));
    }
  }

  start(): void {
    for (const link of this.links) link.open();
    this.scheduleSurvey(intervalMs(this.parts));
  }

  /** Stops scheduling work. Work in progress is abandoned, as in a crash. */
  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.logTimer?.cancel();
    this.workers.retentionLog.endMinute();
    this.parts.metadata.close();
    for (const link of this.links) link.close();
  }

  report(): TierReport {
    const replicas = this.tasks.values().map(({ partition, gauges }) => ({ topic: partition.topic, gauges }));
    return { ...this.parts.counts.report(replicas), problems: this.parts.health.problems() };
  }

  private status(): TierStatus {
    const { store, metadata } = this.parts;
    const { total, problems, topics: figures } = this.report();
    const topics = figures.flatMap(([topic, { sizeBytes }]) => (sizeBytes > 0 ? { topic, sizeBytes } : []));
    const { prefix, layout } = store;
    const { address } = store.objects;
    const { topicProperties } = this.metadataSettings;
    return { address, prefix, layout, isLoaded: metadata.isReady, total, problems, topics, topicProperties };
  }

  private ledTasks(): ReplicaTask[] {
    return [...this.tasks.values()].filter(({ hasLed }) => hasLed);
  }

  private async scrub(topics: readonly string[] | null): Promise<RemoteScrub> {
    if (this.tasks.size > 0 && !this.parts.metadata.isReady)
      throw new Error(`${remoteMetadataTopic} is not loaded yet`);
    const { segmentCount, missingCount, missing } = await this.objectCheck.check(topics);
    const gaps = this.ledTasks()
      .filter(
        ({ partition, gauges }) => (topics?.includes(partition.topic) ?? true) && (gauges?.unlistedOffsets ?? 0) > 0,
      )
      .map(({ partition }) => `${nameOf(partition)} has offsets that are in no listed segment`);
    return { segmentCount, missingCount: missingCount + gaps.length, missing: [...missing, ...gaps.slice(0, 1)] };
  }

  private scheduleSurvey(delayMs: number): void {
    const { clock } = this.parts;
    if (this.isClosed || clock.monotonicMs() + delayMs >= this.dueMs) return;
    this.dueMs = clock.monotonicMs() + delayMs;
    this.timer?.cancel();
    this.timer = clock.schedule(delayMs, () => {
      this.dueMs = Number.POSITIVE_INFINITY;
      this.scheduleSurvey(this.isSurveying ? gatherMs : intervalMs(this.parts));
      if (this.isSurveying) return;
      this.isSurveying = true;
      void this.attempt('maintenance', () => this.survey()).then(() => {
        this.isSurveying = false;
      });
    });
  }

  private async survey(): Promise<void> {
    const { metadata } = this.parts;
    // The first shard always runs, and every shard has all metadata.
    const survey = await this.links[0].call(services.survey, null);
    const { dynamicConfigs, hasTieredTopics, brokerCount, ledMetadataPartitions } = survey;
    this.brokerCount = brokerCount;
    this.configure(dynamicConfigs);
    this.assign(survey.replicas);
    if (!metadata.isReady) {
      // The topic is created on first use, because all brokers have usually joined by then.
      if (hasTieredTopics || (await this.hasMetadataTopic())) {
        metadata.start(() => this.metadataSettings.shape(this.brokerCount));
      }
      return;
    }
    this.runUnlessBusy('lease', async () => this.lease?.renew());
    this.runUnlessBusy('check', () => this.objectCheck.checkIfDue());
    for (const [key, task] of this.tasks) this.work(task.partition, () => this.tasks.get(key)?.round());
    // These ask other nodes, which may take long.
    this.runUnlessBusy('sweep', () => this.sweep(ledMetadataPartitions));
    this.runUnlessBusy('trim', () => this.workers.trimmer.trim(ledMetadataPartitions));
  }

  /** Errors are harmless while no topic is tiered. The listener may not be ready yet, and the next survey retries. */
  private async hasMetadataTopic(): Promise<boolean> {
    try {
      return (await this.parts.topic.partitionCount()) > 0;
    } catch (error) {
      this.parts.logger.debug({ err: error }, 'the cluster did not return its topic list');
      return false;
    }
  }

  private configure({ cluster, broker }: services.Survey['dynamicConfigs']): void {
    const text = JSON.stringify([cluster, broker]);
    if (text === this.dynamicText) return;
    this.dynamicText = text;
    this.values = resolveBroker(this.config, { clusterWide: new Map(cluster), ofBroker: new Map(broker) }).values;
  }

  private assign(replicas: readonly TieredPartition[]): void {
    const earlier = this.tasks;
    this.tasks = new Map();
    for (const partition of replicas) {
      const key = tieredKey(partition);
      const task = earlier.get(key) ?? new ReplicaTask(partition, new OwnerLink(this.links), this.parts, this.workers);
      this.tasks.set(key, task);
    }
    for (const [key, { partition, hasLed }] of earlier) {
      if (this.tasks.has(key)) continue;
      this.parts.health.forget(nameOf(partition));
      if (hasLed) this.sweeper.stoppedLeading(partition);
    }
  }

  private async sweep(ledMetadataPartitions: readonly number[]): Promise<void> {
    const isOther = (partition: TieredPartition): boolean => !this.tasks.has(tieredKey(partition));
    const others = [...this.parts.metadata.catalog.partitions()].map(({ partition }) => partition).filter(isOther);
    for (const partition of await this.sweeper.find(this.links[0], others, ledMetadataPartitions)) {
      this.work(partition, () => (isOther(partition) ? this.sweeper.empty(partition) : undefined));
    }
  }

  /** Repeats `step` as long as it returns true. */
  private work(partition: TieredPartition, step: () => Promise<boolean> | undefined): void {
    const repeat = async (): Promise<void> => {
      let hasMore: boolean | undefined = true;
      while (hasMore === true && !this.isClosed) hasMore = await step();
    };
    this.runUnlessBusy(tieredKey(partition), repeat, nameOf(partition));
  }

  private runUnlessBusy(key: string, task: () => Promise<void>, subject = key): void {
    if (this.busy.has(key)) return;
    this.busy.add(key);
    void this.attempt(subject, task).then(() => this.busy.delete(key));
  }

  /** The next survey retries failures. A shard that is still starting is not reported as a tiered storage problem. */
  private async attempt(subject: string, task: () => Promise<void>): Promise<void> {
    const { health, logger } = this.parts;
    try {
      await task();
      health.succeeded('metadata', subject);
    } catch (error) {
      if (error instanceof LinkError || this.isClosed)
        logger.debug({ err: error }, 'a tiered storage task was postponed');
      else health.failed('metadata', error, subject);
    }
  }
}
