/**
 * The files that identify a node's log directories: meta.properties in each, and the first snapshot in a controller's
 * metadata directory. Clusters formatted at a metadata.version before 4.4 also get a bootstrap.checkpoint in each
 * directory, for older versions of Apache Kafka. The files match those of Apache Kafka's storage tool.
 */

import type { DirectoryId, NodeId, Uuid } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Checksum } from '../base/codec.ts';
import { type DirectoryEntry, type Disk, DiskError } from '../base/disk.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { promised } from '../base/promised.ts';
import type { Random } from '../base/random.ts';
import { isJournalName } from '../log/journal/journal-file.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { randomDirectoryId, randomUuid } from '../protocol/uuid.ts';
import type { Voter, VoterEndpoint } from '../raft/types.ts';
import {
  bootstrapFeatureRecord,
  bootstrapFileName,
  decodeBootstrapCheckpoint,
  defaultFeatureLevels,
  encodeBootstrapCheckpoint,
  encodeFirstSnapshot,
  type FeatureLevel,
  type InitialQuorum,
} from './bootstrap-checkpoint.ts';
import {
  decodeMetaProperties,
  encodeMetaProperties,
  type MetaProperties,
  MetaPropertiesError,
  metaPropertiesFileName,
} from './meta-properties.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import { snapshotFileName } from './raft-snapshots.ts';
import { metadataLogDirectory } from './raft-startup.ts';

export type KraftStorageErrorReason =
  /** No directory was ever formatted, and this node may not format them by itself. */
  | 'not-formatted'
  /** The metadata directory was not formatted, but others were. */
  | 'no-metadata-directory'
  | 'corrupt'
  | 'other-node'
  | 'other-cluster'
  /** Two directories have the same id: one is a copy. */
  | 'same-directory'
  /** A registered directory is missing, and another has no meta.properties. */
  | 'missing-directory'
  /** A metadata log was found outside the metadata directory. */
  | 'misplaced-metadata-log';

/** A storage problem that prevents startup. The message is one line for the user. */
export class KraftStorageError extends Error {
  override readonly name = 'KraftStorageError';
  readonly reason: KraftStorageErrorReason;
  /** The cluster ID of the formatted directories, for `no-metadata-directory`. */
  readonly clusterId: Uuid | undefined;

  constructor(reason: KraftStorageErrorReason, message: string, clusterId?: Uuid) {
    super(message);
    this.reason = reason;
    this.clusterId = clusterId;
  }
}

const firstSnapshotPath = `${metadataLogDirectory}/${snapshotFileName({ offset: 0, epoch: 0 })}`;
/** From 4.4-IV0 on, nodes read the bootstrap records from the first snapshot (KIP-1170). */
const unifiedFormatLevel = 31;

export interface KraftStorageEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly codec: MetadataRecordCodec;
}

export interface LogDirectories {
  /** log.dirs, and metadata.log.dir if it is not among them. */
  readonly disks: readonly Disk[];
  /** The disk that holds `__cluster_metadata-0`: metadata.log.dir, or else the first of log.dirs. */
  readonly metadata: Disk;
}

/** How the quorum is bootstrapped. */
export type QuorumFormat =
  /** This node is the only voter; others may join later (`--standalone`). */
  | { readonly kind: 'standalone'; readonly endpoints: readonly VoterEndpoint[] }
  /** These are the voters, among them this node with its directory id (`--initial-controllers`). */
  | { readonly kind: 'initial-controllers'; readonly voters: readonly Voter[] }
  /** The voters come from controller.quorum.voters, or this node is not a voter (`--no-initial-controllers`). */
  | { readonly kind: 'configured' };

export interface FormatOptions {
  readonly nodeId: NodeId;
  /** Generated if absent. */
  readonly clusterId?: Uuid;
  readonly quorum: QuorumFormat;
  /** Defaults to this release's feature levels for a new cluster. */
  readonly features?: readonly FeatureLevel[];
}

export interface LoadedStorage {
  readonly clusterId: Uuid;
  readonly nodeId: NodeId;
  /** Directory ids by the disk's root. */
  readonly directoryIds: ReadonlyMap<string, DirectoryId>;
  readonly metadataDirectoryId: DirectoryId;
  /** Roots of directories without meta.properties; `claimDirectory` makes them this node's. */
  readonly newDirectories: readonly string[];
}

/** What is written into one directory. */
export interface DirectoryFormat {
  readonly clusterId: Uuid;
  readonly nodeId: NodeId;
  readonly directoryId: DirectoryId;
  readonly features: readonly FeatureLevel[];
  /** SCRAM credentials of the initial users. */
  readonly users?: readonly MetadataRecord[];
  /** The quorum with which the cluster begins, for a controller's metadata directory; null for others. */
  readonly quorum: InitialQuorum | null;
}

/**
 * Formats an empty directory for a node. It writes meta.properties last, since that marks the directory as formatted.
 * Throws DiskError.
 */
export async function formatDirectory(
  disk: Disk,
  format: DirectoryFormat,
  { clock, checksum, codec }: KraftStorageEnvironment,
): Promise<void> {
  const { clusterId, nodeId, directoryId, features, users = [], quorum } = format;
  const writing = { checksum, codec, nowMs: clock.wallMs() };
  const records = [...features.map(bootstrapFeatureRecord), ...users];
  const isUnified = features.some(({ name, level }) => name === metadataVersionFeature && level >= unifiedFormatLevel);
  if (quorum !== null && (isUnified || quorum.voters.length > 0)) {
    await promised<void>((done) => disk.makeDirectory(metadataLogDirectory, done));
    await replace(disk, firstSnapshotPath, encodeFirstSnapshot(quorum, isUnified ? records : [], writing));
  }
  if (!isUnified) await replace(disk, bootstrapFileName, encodeBootstrapCheckpoint(records, writing));
  const properties = { clusterId, nodeId, directoryId, journals: await journalsIn(disk) };
  await replace(disk, metaPropertiesFileName, encodeMetaProperties(properties, writing.nowMs));
}

/**
 * Formats empty directories. The node counts as formatted once the metadata directory has its meta.properties. A crash
 * before that leaves an unformatted node; a later one leaves empty directories, which the next start formats.
 */
export async function formatStorage(
  directories: LogDirectories,
  options: FormatOptions,
  environment: KraftStorageEnvironment,
): Promise<LoadedStorage> {
  const { random } = environment;
  const clusterId = options.clusterId ?? randomUuid(random);
  const { nodeId, quorum } = options;
  const features = options.features ?? defaultFeatureLevels();
  const directoryIds = new Map(directories.disks.map((disk) => [disk.root, randomDirectoryId(random)]));
  const { metadata } = directories;
  const mine = quorum.kind === 'initial-controllers' ? ownVoter(quorum.voters, nodeId) : undefined;
  if (mine !== undefined) directoryIds.set(metadata.root, mine.directoryId);
  const metadataDirectoryId = directoryIds.get(metadata.root)!;
  for (const disk of [metadata, ...directories.disks.filter((each) => each !== metadata)]) {
    const directoryId = directoryIds.get(disk.root)!;
    const voters = initialVoters(quorum, nodeId, directoryId);
    const first = disk === metadata ? { kraftVersion: voters.length > 0 ? 1 : 0, voters } : null;
    await formatDirectory(disk, { clusterId, nodeId, directoryId, features, quorum: first }, environment);
  }
  return { clusterId, nodeId, directoryIds, metadataDirectoryId, newDirectories: [] };
}

export function ownVoter(voters: readonly Voter[], nodeId: NodeId): Voter | undefined {
  return voters.find((voter) => voter.id === nodeId);
}

/** The voters of the first snapshot; `directoryId` is that of this node's metadata directory. */
export function initialVoters(quorum: QuorumFormat, nodeId: NodeId, directoryId: DirectoryId): readonly Voter[] {
  switch (quorum.kind) {
    case 'standalone':
      return [{ id: nodeId, directoryId, endpoints: quorum.endpoints, minKraftVersion: 0, maxKraftVersion: 1 }];
    case 'initial-controllers':
      return quorum.voters;
    case 'configured':
      return [];
  }
}

/** Whether no directory holds a meta.properties file. Throws DiskError. */
export async function isUnformatted(directories: LogDirectories): Promise<boolean> {
  for (const disk of directories.disks) {
    if ((await readIfPresent(disk, metaPropertiesFileName)) !== null) return false;
  }
  return true;
}

/**
 * Checks that the directories belong to this node and to one cluster. Those without meta.properties get an id but are
 * not written to: only the metadata can tell a new directory from a disk that is not mounted. Throws KraftStorageError
 * or DiskError.
 */
export async function loadStorage(
  directories: LogDirectories,
  nodeId: NodeId,
  environment: KraftStorageEnvironment,
): Promise<LoadedStorage> {
  const found = new Map<Disk, MetaProperties>();
  for (const disk of directories.disks) {
    const properties = await readMetaProperties(disk);
    if (properties !== null) found.set(disk, properties);
  }
  const clusterId = verified(directories, found, nodeId);
  await rejectMisplacedLogs(directories);
  // A killed process may have created files or log directories without syncing their parent. Anything written there
  // from now on could be lost with the directory entry.
  for (const disk of directories.disks) await promised<void>((done) => disk.syncDirectory('.', done));
  const directoryIds = new Map<string, DirectoryId>();
  const newDirectories: string[] = [];
  for (const disk of directories.disks) {
    const known = found.get(disk);
    const directoryId = known?.directoryId ?? randomDirectoryId(environment.random);
    directoryIds.set(disk.root, directoryId);
    if (known === undefined) newDirectories.push(disk.root);
    if (known !== undefined && known.directoryId === null) {
      const properties = { ...known, directoryId };
      await replace(disk, metaPropertiesFileName, encodeMetaProperties(properties, environment.clock.wallMs()));
    }
  }
  const metadataDirectoryId = directoryIds.get(directories.metadata.root)!;
  return { clusterId, nodeId, directoryIds, metadataDirectoryId, newDirectories };
}

/** Formats one of `newDirectories` for this node. Throws DiskError. */
export async function claimDirectory(disk: Disk, { clusterId, nodeId, directoryIds }: LoadedStorage, clock: Clock) {
  const properties = { clusterId, nodeId, directoryId: directoryIds.get(disk.root)!, journals: await journalsIn(disk) };
  await replace(disk, metaPropertiesFileName, encodeMetaProperties(properties, clock.wallMs()));
}

/** A directory that has lost only its meta.properties still needs its journals. */
async function journalsIn(disk: Disk): Promise<string[]> {
  const entries = await promised<readonly DirectoryEntry[]>((done) => disk.list('.', done));
  return entries.map(({ name }) => name).filter(isJournalName);
}

/** Replaces the journals that meta.properties lists. Throws KraftStorageError or DiskError. */
export async function listJournals(disk: Disk, journals: readonly string[], clock: Clock): Promise<void> {
  const properties = await readMetaProperties(disk);
  if (properties === null) throw new KraftStorageError('corrupt', `${disk.root}/${metaPropertiesFileName} is missing.`);
  await replace(disk, metaPropertiesFileName, encodeMetaProperties({ ...properties, journals }, clock.wallMs()));
}

/** The cluster that all formatted directories agree on. */
function verified({ metadata }: LogDirectories, found: ReadonlyMap<Disk, MetaProperties>, nodeId: NodeId): Uuid {
  const [first] = found;
  if (first === undefined) {
    throw new KraftStorageError('not-formatted', 'No readable meta.properties files found.');
  }
  const [firstDisk, { clusterId }] = first;
  const owners = new Map<DirectoryId, string>();
  for (const [disk, properties] of found) {
    const path = `${disk.root}/${metaPropertiesFileName}`;
    if (properties.nodeId !== nodeId) {
      const advice = 'set node.id to it if the data was moved here, or specify another directory in log.dirs';
      throw new KraftStorageError(
        'other-node',
        `${path} belongs to node ${properties.nodeId}, but node.id is ${nodeId}: ${advice}.`,
      );
    }
    if (properties.clusterId !== clusterId) {
      const both = `${properties.clusterId}, but ${firstDisk.root} to ${clusterId}`;
      throw new KraftStorageError('other-cluster', `${path} belongs to cluster ${both}: log.dirs mixes clusters.`);
    }
    if (properties.directoryId === null) continue;
    const owner = owners.get(properties.directoryId);
    if (owner !== undefined) {
      const id = properties.directoryId;
      throw new KraftStorageError('same-directory', `${disk.root} and ${owner} both have the directory.id ${id}.`);
    }
    owners.set(properties.directoryId, disk.root);
  }
  if (!found.has(metadata)) {
    throw new KraftStorageError(
      'no-metadata-directory',
      `No meta.properties found in the metadata directory ${metadata.root}, though ${firstDisk.root} is formatted.`,
      clusterId,
    );
  }
  return clusterId;
}

async function rejectMisplacedLogs({ disks, metadata }: LogDirectories): Promise<void> {
  for (const disk of disks) {
    if (disk === metadata) continue;
    if ((await promised<number>((done) => disk.size(metadataLogDirectory, done))) >= 0) {
      throw new KraftStorageError(
        'misplaced-metadata-log',
        `${disk.root} holds ${metadataLogDirectory}, but the metadata directory is ${metadata.root}.`,
      );
    }
  }
}

/** Null if there is no such file. Throws KraftStorageError (`corrupt`) or DiskError. */
export async function readMetaProperties(disk: Disk): Promise<MetaProperties | null> {
  const bytes = await readIfPresent(disk, metaPropertiesFileName);
  if (bytes === null) return null;
  try {
    return decodeMetaProperties(bytes);
  } catch (error) {
    if (!(error instanceof MetaPropertiesError)) throw error;
    const path = `${disk.root}/${metaPropertiesFileName}`;
    throw new KraftStorageError('corrupt', `${path} is not readable: ${error.message}.`);
  }
}

/** The records with which a new cluster begins. Throws MetadataCorruptError, ProtocolError or DiskError. */
export async function readBootstrapRecords(
  metadata: Disk,
  environment: KraftStorageEnvironment,
): Promise<MetadataRecord[]> {
  for (const path of [bootstrapFileName, firstSnapshotPath]) {
    const bytes = await readIfPresent(metadata, path);
    if (bytes === null) continue;
    const records = decodeBootstrapCheckpoint(path, bytes, environment.checksum, environment.codec);
    if (records.length > 0) return records;
  }
  return defaultFeatureLevels().map(bootstrapFeatureRecord);
}

async function readIfPresent(disk: Disk, path: string): Promise<Uint8Array | null> {
  try {
    return await promised<Uint8Array>((done) => disk.readFile(path, metadataLogLimits.smallFileBytes, done));
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return null;
    throw error;
  }
}

function replace(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  return promised<void>((done) => disk.replaceFile(path, bytes, done));
}
