import type { Disk } from '#engine/base/disk.ts';
import type { Logger } from '#engine/base/logger.ts';
import type { Random } from '#engine/base/random.ts';
import { rulesOfDefinitions } from '#engine/controller/config-definitions.ts';
import { Controller } from '#engine/controller/controller.ts';
import type { SilentHosts } from '#engine/controller/host-monitor.ts';
import { digests } from '#engine/io/digests.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import type { ImageChanges } from '#engine/metadata/image/states.ts';
import { loadStorage, readBootstrapRecords } from '#engine/quorum/kraft-storage.ts';
import { metadataLogConfig, openPartitionRaftLog } from '#engine/quorum/partition-raft-log.ts';
import { RaftDriver } from '#engine/quorum/raft-driver.ts';
import type { RaftDriverOptions } from '#engine/quorum/raft-driver-options.ts';
import { openRaftStorage, type RaftStorage } from '#engine/quorum/raft-startup.ts';
import { recoverMetadata } from '#engine/quorum/recover-metadata.ts';
import { defaultSnapshotSettings } from '#engine/quorum/snapshot-manager.ts';
import { defaultRaftTimings } from '#engine/raft/types.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { serverProperties, settings } from '../../support/worlds/controller-fixture.ts';
import { metadataCodec } from '../../support/worlds/metadata-log-fixture.ts';
import type { NodeClock } from '../world/node-clock.ts';
import { ObservedRaftLog } from './observed-raft-log.ts';
import { clusterId, directoryIdOf, type Setup, tierProperties, voterOf } from './setup.ts';

const configs = rulesOfDefinitions(parseBrokerConfig(serverProperties));
const configsWithTier = rulesOfDefinitions(parseBrokerConfig(new Map([...serverProperties, ...tierProperties])));

export interface QuorumEnvironment {
  readonly nodeId: number;
  readonly setup: Setup;
  readonly clock: NodeClock;
  readonly random: Random;
  readonly logger: Logger;
  readonly send: NonNullable<RaftDriverOptions['send']>;
  readonly votersChanged: () => void;
  readonly hosts: SilentHosts | undefined;
  /** Called when the committed image advances. */
  readonly committed: (changes: ImageChanges) => void;
  readonly failed: (error: unknown) => void;
}

/** The quorum components of a node: the metadata log, the Raft driver and the controller. */
export interface QuorumPart {
  readonly storage: RaftStorage;
  readonly log: ObservedRaftLog;
  readonly driver: RaftDriver;
  readonly image: MetadataImage;
  readonly controller: Controller;
}

/** Opens the stored state without starting the driver. */
export async function openQuorumPart(disk: Disk, environment: QuorumEnvironment): Promise<QuorumPart> {
  const { nodeId, setup, clock, random, logger } = environment;
  const storageEnvironment = { clock, random, checksum, codec: metadataCodec };
  await loadStorage({ disks: [disk], metadata: disk }, nodeId, storageEnvironment);
  const isAlone = setup.voters.length === 1 && setup.voters[0] === nodeId;
  await recoverMetadata({
    disk,
    checksum,
    logger,
    nodeId,
    clusterId,
    isController: setup.voters.includes(nodeId),
    isAlone,
  });
  const bootstrap = await readBootstrapRecords(disk, storageEnvironment);
  const logEnvironment = { clock, random, checksum, compression, logger, checksAllInvariants: true };
  let log: ObservedRaftLog | null = null;
  const storage = await openRaftStorage(disk, checksum, logger, async (start) => {
    const config = metadataLogConfig(setup.segmentBytes, 604_800_000);
    log = new ObservedRaftLog(await openPartitionRaftLog(disk, logEnvironment, config, start));
    return log;
  });
  const driver = openDriver(storage, environment);
  const image = new MetadataImage();
  const minIsr = setup.groups + setup.transactions > 0 ? 2 : 1;
  const controller = new Controller({
    digests,
    log: driver,
    image,
    settings: { ...settings, nodeId, clusterId, minInsyncReplicas: setup.hasDefaultMinIsr === true ? null : minIsr },
    configs: setup.properties.has('remote.log.storage.system.enable') ? configsWithTier : configs,
    bootstrap,
    clock,
    random,
    logger,
    clientLog: logger,
    sessionTimeoutMs: setup.hosts?.sessionTimeoutMs ?? 3_000,
    hosts: environment.hosts,
    maxIdleIntervalMs: 500,
    hasLostMetadata: () => driver.losses.hasLostMetadata,
    committed: environment.committed,
  });
  driver.register(controller);
  return { storage, log: log!, driver, image, controller };
}

function openDriver(storage: RaftStorage, environment: QuorumEnvironment): RaftDriver {
  const { nodeId, setup, clock, random, logger, send, failed } = environment;
  const bootstrapServers = setup.dynamicVoters ? setup.voters.length : 0;
  return new RaftDriver(storage, {
    raft: {
      ...defaultRaftTimings,
      local: { id: nodeId, directoryId: directoryIdOf(nodeId) },
      endpoints: setup.voters.includes(nodeId) ? voterOf(nodeId).endpoints : [],
      canBeVoter: setup.voters.includes(nodeId),
      bootstrapServers,
    },
    clusterId,
    staticVoters: setup.dynamicVoters ? [] : setup.voters.map(voterOf),
    clock,
    random,
    checksum,
    codec: metadataCodec,
    logger,
    snapshots: {
      ...defaultSnapshotSettings,
      maxBytesBetween: setup.snapshotEveryBytes,
      retentionBytes: setup.retentionBytes,
    },
    send,
    votersChanged: environment.votersChanged,
    onFailure: failed,
  });
}
