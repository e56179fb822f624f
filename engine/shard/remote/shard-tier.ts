import type { TopicRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Slices } from '../../base/slices.ts';
import type { Backlog } from '../../log/retention/sealed-segments.ts';
import { DeletedTopicIds } from '../../metadata/deleted-topic-ids.ts';
import type { ClusterView, ShardDelta } from '../../metadata/delta.ts';
import type { RemoteScrub } from '../../protocol/scrub-report.ts';
import type { TierStatusResponse } from '../../protocol/tier-report.ts';
import { remoteMetadataTopic } from '../../remote/metadata-records.ts';
import type { TieredPartition } from '../../remote/segment-metadata.ts';
import * as services from '../../remote/shard-services.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import { deleteRecordsBefore } from '../../replica/partition/delete-records.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { Link, LinkReply, Service } from '../../threads/link.ts';
import { MovedError } from '../../threads/link-error.ts';
import type { RoutedRequests } from '../handoff/routed-requests.ts';
import type { ShardConfig } from '../shard-config.ts';
import { ShardReads } from './read/shard-reads.ts';

export interface ShardTierParts {
  readonly replicas: ShardReplicas;
  readonly config: ShardConfig;
  readonly slices: Slices;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: () => ClusterView;
  /** A getter, because the requests are created after the tier. */
  readonly requests: () => RoutedRequests;
}

/**
 * The side of tiered storage that runs on a shard. It serves the remote thread, which decides what is uploaded and
 * deleted. Invariants:
 * - A request for a leader epoch has no effect once that epoch is over.
 * - The highest tiered offset is accepted only if the local log has the same leader epoch there, and local retention
 *   never passes it (asserted in engine/log/retention/retention.ts).
 * - The log start offset is never raised above the high watermark.
 */
export class ShardTier {
  readonly link: Link;
  readonly reads: ShardReads;
  private readonly parts: ShardTierParts;
  private imageOffset = -1;
  private readonly deletedTopicIds = new DeletedTopicIds();

  constructor(parts: ShardTierParts, link: Link) {
    this.parts = parts;
    this.link = link;
    this.reads = new ShardReads(link, parts.clock, () => parts.config.effective.values);
    link.serve(services.survey, (_, reply) => parts.slices.run(this.survey(reply)));
    this.serveOwned(services.look, (partition, reply) => this.describeLog(partition, reply));
    link.serve(services.fatesOf, (partitions, reply) => {
      reply(null, { imageOffset: this.imageOffset, fates: partitions.map((each) => this.tieringStatusOf(each)) });
    });
    this.serveOwned(services.reportTiered, ({ offset, epoch, ...term }, reply) => {
      this.inLeaderEpoch(term, (partition) => reply(null, partition && this.setTiered(partition, offset, epoch)));
    });
    this.serveOwned(services.nextSealed, (term, reply) => {
      this.withLeader(term, (partition) => {
        if (partition === null) reply(null, null);
        else {
          partition.log.retention.sealedSegments().next(parts.clock.wallMs(), (error, sealed) => {
            if (error !== null) partition.readFailures.failed(error, partition.log.retention.highestTieredOffset + 1);
            reply(error, sealed);
          });
        }
      });
    });
    this.serveOwned(services.confirm, ({ segment, ...term }, reply) => {
      this.withLeader(term, (partition) => {
        reply(
          null,
          partition !== null && (segment === undefined || partition.log.retention.sealedSegments().has(segment)),
        );
      });
    });
    this.serveOwned(services.suspectSegment, ({ baseOffset, ...term }, reply) => {
      this.withLeader(term, (partition) => {
        partition?.readFailures.suspect(baseOffset);
        reply(null, partition !== null);
      });
    });
    this.serveOwned(services.recoverEpochs, ({ epochs, ...term }, reply) => {
      this.withLeader(term, (partition) => {
        partition?.log.epochs.prepend(epochs);
        if (partition !== null)
          parts.logger.warn({ partition: partition.name }, 'missing leader epochs were restored from tiered storage');
        reply(null, partition !== null);
      });
    });
    this.serveOwned(services.raiseLogStart, ({ offset, ...term }, reply) => {
      this.withLeader(term, (partition) => {
        if (partition === null || offset > partition.log.highWatermark) reply(null, false);
        // There is no need to wait for followers: a new leader finds the log start offset in the catalog.
        else deleteRecordsBefore(partition, offset, 0, (_, lowWatermark) => reply(null, lowWatermark >= 0));
      });
    });
  }

  /** Starts serving the remote thread, once the shard's logs are located. */
  start(): void {
    this.link.open();
  }

  close(): void {
    this.link.close();
  }

  status(onResponse: (response: TierStatusResponse) => void): void {
    this.link.ask(services.status, null, (_error, status) => onResponse(status ?? 'silent'));
  }

  readonly scrub = (topics: readonly string[] | null): Promise<RemoteScrub> =>
    this.link
      .call(services.scrub, topics)
      .catch((error: Error) => ({ segmentCount: 0, missingCount: 0, missing: [], error: error.message }));

  applied(delta: ShardDelta): void {
    this.imageOffset = delta.imageOffset;
    for (const id of delta.earlierDeletedTopicIds ?? []) this.deletedTopicIds.add(id);
    for (const { id } of delta.removedTopics) this.deletedTopicIds.add(id);
    const changes = delta.lead.length + delta.topicConfigs.length + delta.removedTopics.length;
    if (changes === 0 && !delta.hasNewTopics && delta.brokerConfigs === null) return;
    // A lost notification is harmless, because the remote thread checks everything when it starts.
    this.link.notify(services.somethingChanged, null);
  }

  /** Serves requests about one replica. Those that reach the wrong shard are redirected to its owner. */
  private serveOwned<Request extends TieredPartition, Response>(
    service: Service<Request, Response>,
    respond: (request: Request, reply: LinkReply<Response>) => void,
  ): void {
    this.link.serve(service, (request, reply) => {
      const serve = (ended: () => void): void =>
        respond(request, (error, response) => {
          ended();
          reply(error, response);
        });
      this.parts.requests().ifOwned(request, serve, (owner) => reply(new MovedError(owner)));
    });
  }

  private *survey(reply: LinkReply<services.Survey>): Generator<void> {
    const { replicas: own, config, cluster } = this.parts;
    const { topics, partitions } = own.metadata;
    const { nodeId } = config.fixed;
    const topicRows: TopicRow[] = [];
    topics.forEachTopic((row) => topicRows.push(row));
    const replicas: TieredPartition[] = [];
    let hasTieredTopics = false;
    for (const topicRow of topicRows) {
      yield;
      if (!this.isTiered(topicRow)) continue;
      hasTieredTopics = true;
      const name = { topic: topics.nameOf(topicRow), topicId: topics.idOf(topicRow) };
      for (const [partition, row] of this.rowsOf(topicRow).entries()) {
        if (partitions.hasReplica(row, nodeId)) replicas.push({ ...name, partition });
      }
    }
    const ledMetadataPartitions = this.rowsOf(topics.findByNameString(remoteMetadataTopic)).flatMap((row, partition) =>
      partitions.leader(row) === nodeId ? [partition] : [],
    );
    const { clusterWide, ofBroker } = config.effective.dynamic;
    const dynamicConfigs = { cluster: [...clusterWide], broker: [...ofBroker] };
    const brokerCount = cluster().brokers.length;
    reply(null, { replicas, hasTieredTopics, brokerCount, ledMetadataPartitions, dynamicConfigs });
  }

  private isTiered(topicRow: TopicRow): boolean {
    const { replicas, config } = this.parts;
    return replicas.metadata.topics.isLive(topicRow) && config.topicSettings(topicRow).log.isTiered;
  }

  private rowsOf(topicRow: TopicRow): number[] {
    const { topics } = this.parts.replicas.metadata;
    const length = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
    return Array.from({ length }, (_, partition) => topics.partitionRow(topicRow, partition));
  }

  private tieringStatusOf({ topicId, partition }: TieredPartition): services.TieringStatus {
    const { replicas, config } = this.parts;
    const { topics, partitions } = replicas.metadata;
    const topicRow = topics.findByIdUuid(topicId);
    if (topicRow < 0) return this.deletedTopicIds.has(topicId) ? 'deleted' : 'unconfirmed';
    if (this.isTiered(topicRow)) return 'kept';
    if (!config.topicSettings(topicRow).log.deletesTierOnDisable) return 'unconfirmed';
    const row = topics.partitionRow(topicRow, partition);
    return row >= 0 && partitions.leader(row) === config.fixed.nodeId ? 'disabled' : 'kept';
  }

  /** This counts as use, so the log of a tiered partition stays open and remembers how much of it is in the tier. */
  private open({ topicId, partition }: TieredPartition, use: (partition: Partition | null) => void): void {
    const { replicas } = this.parts;
    const { topics } = replicas.metadata;
    const topicRow = topics.findByIdUuid(topicId);
    const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
    const found = row < 0 || !replicas.table.owns(row) ? -1 : replicas.findReplica(row, topics.generationOf(topicRow));
    if (typeof found === 'number') use(null);
    else found.whenOpen(() => use(found.isOnline && found.logConfig.isTiered ? found : null));
  }

  private inLeaderEpoch(term: services.PartitionInEpoch, use: (partition: Partition | null) => void): void {
    this.open(term, (partition) => use(partition?.leaderEpoch === term.leaderEpoch ? partition : null));
  }

  private withLeader(term: services.PartitionInEpoch, use: (partition: Partition | null) => void): void {
    this.inLeaderEpoch(term, (partition) => use(partition?.role === 'leader' ? partition : null));
  }

  private describeLog(name: TieredPartition, reply: LinkReply<services.LogView | null>): void {
    this.open(name, (partition) => {
      if (partition === null) return reply(null, null);
      const { logEndOffset, logStartOffset, localLogStartOffset } = partition.log;
      const epochs = partition.log.epochs.entries;
      const { retentionMs, retentionBytes, cleanupDelete, isCopyDisabled } = partition.logConfig;
      return reply(null, {
        epochs: [...epochs],
        logEndOffset,
        logStartOffset,
        localLogStartOffset,
        term: { ...name, leaderEpoch: partition.leaderEpoch },
        clusterId: this.parts.cluster().clusterId,
        isLeader: partition.role === 'leader',
        rules: { retentionMs, retentionBytes, cleanupDelete, isCopyDisabled },
      });
    });
  }

  private setTiered(partition: Partition, offset: number, epoch: number): Backlog | null {
    const { log } = partition;
    // A follower may have truncated its log since it was checked.
    const isOnDisk = offset >= log.localLogStartOffset;
    if (isOnDisk && (offset >= log.logEndOffset || log.epochs.forOffset(offset) !== epoch)) return null;
    const hasRisen = offset > log.retention.highestTieredOffset;
    log.retention.setHighestTieredOffset(offset);
    if (hasRisen) this.freeDisk(partition);
    return log.retention.sealedSegments().backlog;
  }

  private freeDisk(partition: Partition): void {
    const { clock, logger } = this.parts;
    partition.log.retention.apply(clock.wallMs(), (error, segments) => {
      if (error !== null) logger.warn({ err: error, partition: partition.name }, 'retention failed');
      else if (segments > 0) {
        partition.host.segmentsDeleted?.(partition.name, segments, partition.log.retention.lastDeletion);
        partition.logChanged('start');
      }
    });
  }
}
