import type { NodeId, Uuid } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Checksum, Compression } from '../base/codec.ts';
import type { Disk } from '../base/disk.ts';
import type { PeerFailures } from '../base/failure-log.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { NodeNetwork } from '../io/net/node-network.ts';
import type { ThreadTls } from '../io/net/thread-tls.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { RaftTraffic } from '../metrics/raft-traffic.ts';
import {
  formatStorage,
  isUnformatted,
  type KraftStorageEnvironment,
  type LoadedStorage,
  loadStorage,
} from '../quorum/kraft-storage.ts';
import type { MetadataRecordCodec } from '../quorum/metadata-record-codec.ts';
import { AddressBook } from '../quorum/network/address-book.ts';
import { RaftNetwork } from '../quorum/network/raft-network.ts';
import { metadataLogConfig, openPartitionRaftLog } from '../quorum/partition-raft-log.ts';
import { staticVoters } from '../quorum/quorum-voters.ts';
import { RaftDriver } from '../quorum/raft-driver.ts';
import { openRaftStorage } from '../quorum/raft-startup.ts';
import { recoverMetadata } from '../quorum/recover-metadata.ts';
import { defaultRaftTimings, type VoterEndpoint } from '../raft/types.ts';
import { controllerAuthentication } from './controller-authentication.ts';
import { ObservedChannel } from './observed-channel.ts';
import { millraceVersion } from './version.ts';

export interface QuorumEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly logger: Logger;
  readonly network: NodeNetwork;
}

/**
 * Checks that the directories belong to this node. If all are empty and `newClusterId` is given, formats them for that
 * cluster. Throws KraftStorageError.
 */
export async function prepareStorage(
  config: BrokerConfig,
  directories: readonly Disk[],
  metadata: Disk,
  newClusterId: Uuid | null,
  environment: KraftStorageEnvironment & { readonly logger: Logger },
): Promise<LoadedStorage> {
  const disks = directories.includes(metadata) ? directories : [...directories, metadata];
  const named = { disks, metadata };
  if (newClusterId === null || !(await isUnformatted(named))) return loadStorage(named, config.nodeId, environment);
  const endpoints = namedEndpoints(config.advertisedControllerListeners);
  const quorum =
    config.voters.length > 0 ? ({ kind: 'configured' } as const) : ({ kind: 'standalone', endpoints } as const);
  const storage = await formatStorage(named, { nodeId: config.nodeId, clusterId: newClusterId, quorum }, environment);
  const roots = disks.map(({ root }) => root).join(', ');
  const cluster =
    config.voters.length > 1 ? `a cluster of ${config.voters.length} controllers` : 'a new cluster of one node';
  environment.logger.info(
    { clusterId: storage.clusterId, nodeId: storage.nodeId },
    `formatted ${roots} for ${cluster}`,
  );
  return storage;
}

/** This node's replica of the metadata log, and what it needs to work with other nodes. */
export interface Quorum {
  readonly traffic: RaftTraffic;
  readonly raft: RaftDriver;
  readonly book: AddressBook;
  readonly network: RaftNetwork;
}

/** If nobody has set controller.quorum.auto.join.enable, a controller joins only in the place of its former directory. */
export function joinOptions({ values, originals }: BrokerConfig): { autoJoin: boolean; replacesVoter: boolean } {
  const key = 'controller.quorum.auto.join.enable';
  return { autoJoin: values.boolean(key), replacesVoter: !originals.has(key) };
}

function isAlone(config: BrokerConfig): boolean {
  return config.isController && config.voters.length <= 1 && config.bootstrapServers.length <= 1;
}

/** Opens the metadata log and builds the Raft driver on it. The driver is started when its listeners are registered. */
export async function openQuorum(
  config: BrokerConfig,
  disk: Disk,
  { clusterId, metadataDirectoryId }: LoadedStorage,
  codec: MetadataRecordCodec,
  environment: QuorumEnvironment & { readonly nodeFailures: PeerFailures; readonly providerFailures: PeerFailures },
  tls: ThreadTls,
  onFailure: (error: unknown) => void,
): Promise<Quorum> {
  const { values, nodeId } = config;
  const { clock, random, checksum, logger } = environment;
  const logConfig = metadataLogConfig(
    values.numberOrNull('internal.metadata.log.segment.bytes') ?? values.number('metadata.log.segment.bytes'),
    values.number('metadata.log.segment.ms'),
  );
  const { isController } = config;
  await recoverMetadata({ disk, checksum, logger, nodeId, clusterId, isController, isAlone: isAlone(config) });
  const storage = await openRaftStorage(disk, checksum, logger, (logStartOffset) =>
    openPartitionRaftLog(disk, environment, logConfig, logStartOffset),
  );
  const endpoints = config.isController ? namedEndpoints(config.advertisedControllerListeners) : [];
  // If voters are configured, the quorum is found there, and bootstrap servers are ignored.
  const bootstrapServers = config.voters.length > 0 ? [] : config.bootstrapServers;
  const raft: RaftDriver = new RaftDriver(storage, {
    raft: {
      ...raftTimings(config),
      local: { id: nodeId as NodeId, directoryId: metadataDirectoryId },
      endpoints,
      canBeVoter: config.isController,
      ...joinOptions(config),
      bootstrapServers: bootstrapServers.length,
    },
    clusterId,
    staticVoters: staticVoters(config.voters, config.controllerListenerNames[0] ?? ''),
    clock,
    random,
    checksum,
    codec,
    logger,
    snapshots: snapshotSettings(config),
    send: (correlation, to, request) => {
      channel.sent(correlation, to);
      network.send(correlation, to, request);
    },
    votersChanged: () => book.votersChanged(),
    onFailure,
  });
  const listenerName = config.controllerListenerNames[0] ?? '';
  const book = new AddressBook({
    localId: nodeId as NodeId,
    ownEndpoints: endpoints,
    listenerName,
    bootstrapServers,
    voters: () => raft.voters,
    isStatic: () => raft.kraftVersion === 0,
  });
  const channel = new ObservedChannel(book, raft);
  const network = new RaftNetwork({
    book,
    connect: ({ host, port }, events, connected) =>
      channel.connect(events, (counted) =>
        environment.network.connect({ host, port, events: counted, connected, tls: tls.clientOf(listenerName) }),
      ),
    authentication: controllerAuthentication(config, random, logger, environment.providerFailures),
    failures: environment.nodeFailures,
    clock,
    logger,
    clientId: `raft-client-${nodeId}`,
    softwareVersion: millraceVersion(),
    wire: {
      clusterId,
      checksum,
      fetchMaxBytes: values.number('controller.quorum.fetch.max.bytes'),
      fetchSnapshotMaxBytes: values.number('controller.quorum.fetch.snapshot.max.bytes'),
      endpoints,
    },
    requestTimeoutMs: raftTimings(config).requestTimeoutMs,
    requester: channel,
  });
  return { raft, book, network, traffic: channel.traffic };
}

function raftTimings({ values }: BrokerConfig) {
  return {
    ...defaultRaftTimings,
    electionTimeoutMs: values.number('controller.quorum.election.timeout.ms'),
    electionBackoffMaxMs: values.number('controller.quorum.election.backoff.max.ms'),
    fetchTimeoutMs: values.number('controller.quorum.fetch.timeout.ms'),
    requestTimeoutMs: values.number('controller.quorum.request.timeout.ms'),
    retryBackoffMs: values.number('controller.quorum.retry.backoff.ms'),
  };
}

function snapshotSettings({ values }: BrokerConfig) {
  return {
    maxBytesBetween: values.number('metadata.log.max.record.bytes.between.snapshots'),
    maxIntervalMs: values.number('metadata.log.max.snapshot.interval.ms'),
    retentionBytes: values.number('metadata.max.retention.bytes'),
    retentionMs: values.number('metadata.max.retention.ms'),
  };
}

function namedEndpoints(listeners: BrokerConfig['advertisedControllerListeners']): VoterEndpoint[] {
  return listeners.map(({ listener, host, port }) => ({ name: listener, host, port }));
}
