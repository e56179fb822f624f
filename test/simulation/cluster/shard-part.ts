import type { Disk } from '#engine/base/disk.ts';
import type { Logger } from '#engine/base/logger.ts';
import type { Random } from '#engine/base/random.ts';
import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import { offsetsTopic } from '#engine/broker/group-requests.ts';
import {
  DirectoryAssignments,
  type DirectoryAssignmentsOptions,
} from '#engine/controller-access/channel/directory-assignments.ts';
import { DirectoryJournals } from '#engine/coordinator/directory-journals.ts';
import { LogCheckpoints } from '#engine/coordinator/log-checkpoints.ts';
import { markCleanShutdown, type NodeDirectory, removeCleanShutdown } from '#engine/coordinator/log-directories.ts';
import { LogFinder } from '#engine/coordinator/log-finder.ts';
import { intactEpochOf } from '#engine/coordinator/log-summaries.ts';
import { markLoss, unmarkLossWhenInSync } from '#engine/coordinator/loss-marker.ts';
import { StaleCheckpoints } from '#engine/coordinator/stale-checkpoints.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import type { ImageChanges } from '#engine/metadata/image/states.ts';
import { Publisher } from '#engine/publisher/publisher.ts';
import type { OwnRegistrations } from '#engine/quorum/own-registrations.ts';
import { isOutdated } from '#engine/replica/common/broker-restart.ts';
import { crashOf } from '#engine/replica/common/log-directory.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import type { ForwardMessage } from '#engine/threads/forwarding.ts';
import { checksum } from '#native/checksum.ts';
import { SeveralShards, type ThreadOptions } from '../handoffs/several-shards.ts';
import type { TierWorld } from '../tier/tier-world.ts';
import type { NodeClock } from '../world/node-clock.ts';
import { installWaits } from '../world/waits.ts';
import type { QuorumPart } from './quorum-part.ts';
import { clusterId, directoryIdOf, type Setup } from './setup.ts';
import { OneShard, type ShardThreads } from './shard-threads.ts';
import { newDirectory } from './stop-markers.ts';

installWaits();

const plainCheckpoints = { checkpointMs: 3_000, fullCheckpointEvery: 1 };

export interface ShardEnvironment {
  readonly nodeId: number;
  readonly clock: NodeClock;
  readonly random: Random;
  readonly logger: Logger;
  readonly disk: Disk;
  /** Only set in runs in which a node knows how it last stopped. */
  readonly directory: NodeDirectory | undefined;
  readonly stops: Setup['stops'];
  readonly losesFiles: boolean;
  readonly quorum: QuorumPart;
  readonly properties: ReadonlyMap<string, string>;
  readonly tier: TierWorld | undefined;
  readonly writesCheckpoints?: boolean | undefined;
  /** Undefined if the node has a single shard. */
  readonly threads: ThreadOptions | undefined;
  connect(host: string, port: number, events: TransportEvents, connected: () => void): Transport;
  /** Forwards a request from the shard to the active controller. */
  forward(message: ForwardMessage, onResponse: (body: Uint8Array | null) => void): void;
  published(offset: number): void;
  /** Reports directory assignments to the controller. Only set in runs in which a log can be lost. */
  readonly reporter: Pick<DirectoryAssignmentsOptions, 'brokerEpoch' | 'send'> | undefined;
  failed(error: unknown): void;
}

/** The data plane of a node: its shards, their metadata publisher and its log directory. */
export class ShardPart {
  readonly threads: ShardThreads;
  readonly publisher: Publisher;
  readonly columns: SharedMetadata;
  isPublishing = false;
  registrations: OwnRegistrations | undefined;
  #firstPublished: (() => void) | null = null;
  readonly #environment: ShardEnvironment;
  readonly #shared: SharedMetadataWriter;
  readonly #directory: NodeDirectory;
  readonly #checkpoints: LogCheckpoints;
  /** Only in runs with a flush quorum. */
  readonly #journals: DirectoryJournals | undefined;
  readonly #stale: StaleCheckpoints;

  constructor(environment: ShardEnvironment) {
    this.#environment = environment;
    const { disk, logger, threads } = environment;
    const sizes = { rowsPerSegment: 64, bytesSegmentBytes: 65_536, topicBuckets: 16 };
    this.#shared = new SharedMetadataWriter(sizes, threads?.homeShards);
    this.#directory = environment.directory ?? newDirectory(disk, threads?.isClean);
    this.columns = new SharedMetadata(this.#shared.describe());
    this.#checkpoints = new LogCheckpoints([this.#directory], this.columns, logger);
    this.#stale = new StaleCheckpoints((topics) => this.#checkpoints.write(undefined, topics));
    this.#journals = this.#makeJournals();
    const coordinator = {
      journals: this.#journals,
      environment,
      shared: this.#shared,
      directory: this.#directory,
      publisher: () => this.publisher,
      writeCheckpoints: () => this.#checkpoints.write(),
    };
    this.threads = threads === undefined ? new OneShard(coordinator) : new SeveralShards(coordinator, threads);
    this.publisher = this.#makePublisher();
  }

  /** Follows a real node's startup order: publish the first image to the shard, then discover the logs. */
  async start(brokerEpoch: number): Promise<void> {
    const { nodeId, logger, clock } = this.#environment;
    this.isPublishing = true;
    const published = new Promise<void>((resolve) => {
      this.#firstPublished = resolve;
    });
    this.publisher.start();
    await published;
    if (this.#journals !== undefined) await this.#journals.recover();
    const knowsStop = this.#environment.directory !== undefined && this.#journals !== undefined;
    const loss = knowsStop
      ? await markLoss([this.#directory], [directoryIdOf(nodeId)], this.registrations!)
      : undefined;
    if (this.#environment.directory !== undefined) await removeCleanShutdown(this.#directory);
    let next = 0;
    const hex = (): string => String(next++).padStart(32, '0');
    const finder = new LogFinder({
      nodeId,
      directories: [this.#directory],
      metadata: this.columns,
      checkpoints: this.#checkpoints,
      logger,
      randomHex: hex,
      summaries: {
        checksum,
        directoryIds: [directoryIdOf(nodeId)],
        brokerEpoch,
        intactEpoch: intactEpochOf(this.#directory.previousBrokerEpoch, this.registrations?.formerEpoch),
      },
    });
    await finder.find();
    const { reporter, directory } = this.#environment;
    const isOld = directory !== undefined && isOutdated(directory.previousBrokerEpoch, this.registrations?.formerEpoch);
    const lossEnded = new Int32Array(1);
    const lastStop = {
      metadataOffset: this.#environment.quorum.driver.inheritedEndOffset,
      isOutdated: isOld,
      wasKilled: directory !== undefined && crashOf(directory) === 'process',
      loss,
      lossEnded,
    };
    if (reporter === undefined) this.threads.recover([], lastStop);
    else {
      const directoryIds = [directoryIdOf(nodeId)];
      const options = { nodeId, metadata: this.columns, clock, logger, directoryIds, areAssigned: () => true };
      new DirectoryAssignments({ ...options, ...reporter }).start();
      this.threads.recover(directoryIds, lastStop);
    }
    await finder.removeDeleted();
    this.threads.serve();
    this.#scheduleCheckpoint(1);
    if (knowsStop) await this.#checkpoints.write(['highWatermark']);
    const watch = { nodeId, metadata: this.columns, clock, lossEnded, isClosed: () => false };
    if (loss !== undefined) unmarkLossWhenInSync([this.#directory], watch).catch(this.#environment.failed);
  }

  #scheduleCheckpoint(number: number): void {
    const { clock, failed, stops: checkpoints = plainCheckpoints } = this.#environment;
    clock.schedule(checkpoints.checkpointMs, () => {
      const which = number % checkpoints.fullCheckpointEvery === 0 ? undefined : (['highWatermark'] as const);
      this.#checkpoints.write(which).then(() => this.#scheduleCheckpoint(number + 1), failed);
    });
  }

  /** Closes the logs as a controlled shutdown does. Returns whether the directory was marked as clean. */
  async close(brokerEpoch: number): Promise<boolean> {
    const failed = await Promise.all(
      this.threads.shards.map((shard) => new Promise<ReadonlySet<number>>((resolve) => shard.close(resolve))),
    );
    await this.#checkpoints.write();
    const areFlushed = failed.every(({ size }) => size === 0);
    if (this.#journals !== undefined) await this.#journals.close(areFlushed);
    if (!areFlushed) return false;
    await markCleanShutdown(this.#directory, brokerEpoch);
    return true;
  }

  /** Returns this node's view of the leader epoch of an offsets partition, or -1 if it does not know the partition. */
  coordinatorEpochOf(partition: number): number {
    const row = this.rowOf(offsetsTopic, partition);
    return row < 0 ? -1 : this.columns.partitions.leaderEpoch(row);
  }

  /** Returns -1 if this node does not know the partition. */
  rowOf(topic: string, partition: number): number {
    const topicRow = this.columns.topics.findByNameString(topic);
    return topicRow < 0 ? -1 : this.columns.topics.partitionRow(topicRow, partition);
  }

  /** The open replicas of all shards. */
  live(): Partition[] {
    return this.threads.shards.flatMap(({ replicas }) => [...replicas.table.live()]);
  }

  isOpen(row: number): boolean {
    return this.threads.shards.some(({ replicas }) => replicas.table.isLive(row));
  }

  /** Whether a disk error has taken a partition offline until the next restart. */
  get hasFailedLogs(): boolean {
    return this.live().some(({ hasLog, isOnline }) => hasLog && !isOnline);
  }

  notePublished(): void {
    this.#firstPublished?.();
  }

  accept(transport: Transport): TransportEvents | null {
    return this.threads.accept(transport);
  }

  publish(changes: ImageChanges): void {
    this.publisher.publish(changes);
  }

  #makeJournals(): DirectoryJournals | undefined {
    const { clock, random, logger, properties } = this.#environment;
    const journalBytes = Number(properties.get('millrace.journal.bytes') ?? 0);
    if (journalBytes === 0) return undefined;
    const options = { clock, random, checksum, logger, journalBytes, rewritten: async () => {} };
    const space = { usableBytes: async () => 2 ** 30, maxJournalCount: 8, firstBytes: 32_768 };
    return new DirectoryJournals({ ...options, ...space, directory: this.#directory });
  }

  #makePublisher(): Publisher {
    const { nodeId, quorum, published } = this.#environment;
    return new Publisher({
      image: quorum.image,
      shared: this.#shared,
      nodeId,
      clusterId,
      kraftVersion: () => quorum.driver.kraftVersion,
      send: (shard, message) => {
        if (message.kind === 'segments') for (const segment of message.segments) this.columns.addSegment(segment);
        this.threads.send(shard, message);
      },
      mayPublish: (changes, resume) => this.#stale.mayPublish(changes, resume),
      published,
    });
  }
}
