/** `kafka-storage.sh format`: formats the empty log directories of a node. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Disk, DiskError } from '#engine/base/disk.ts';
import { systemClock } from '#engine/io/clock.ts';
import { SystemRandom } from '#engine/io/random.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { unnamedDirectoryProblem } from '#engine/metadata/config/default-log-directory.ts';
import { metadataVersionName } from '#engine/protocol/features.ts';
import type { MetadataRecord } from '#engine/protocol/record-frame.ts';
import { randomDirectoryId } from '#engine/protocol/uuid.ts';
import {
  formatDirectory,
  initialVoters,
  type KraftStorageEnvironment,
  ownVoter,
} from '#engine/quorum/kraft-storage.ts';
import { type MetaProperties, metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { loadMetadataRecordCodec } from '#engine/quorum/metadata-record-codec.ts';
import { checksum } from '#native/checksum.ts';
import { CommandError } from '../command-error.ts';
import { recordOfUser } from './first-users.ts';
import type { FormatPlan } from './format-plan.ts';
import { logDirectoryPaths, makeDirectory, metaPropertiesOf, openDirectory } from './log-directories.ts';

/** Runs the part of the work that touches the log directories, for example as another user. */
export type RunAs = (work: () => Promise<void>) => Promise<void>;

/** Formats directories that are not formatted, and prints a line for each. Throws CommandError. */
export async function format(
  config: BrokerConfig,
  plan: FormatPlan,
  ignoreFormatted: boolean,
  say: (line: string) => void,
  runAs: RunAs = (work) => work(),
): Promise<void> {
  // The codecs are loaded first, because another user may have no permission to read the installation.
  const codec = await loadMetadataRecordCodec();
  const environment = { clock: systemClock, random: new SystemRandom(), checksum, codec };
  await runAs(() => formatDirectories(config, plan, ignoreFormatted, environment, say));
}

async function formatDirectories(
  config: BrokerConfig,
  plan: FormatPlan,
  ignoreFormatted: boolean,
  environment: KraftStorageEnvironment,
  say: (line: string) => void,
): Promise<void> {
  const unnamed = unnamedDirectoryProblem(config);
  if (unnamed !== null && !existsSync(join(config.logDirs[0], metaPropertiesFileName))) throw new CommandError(unnamed);
  const metadataPath = resolve(config.metadataLogDir);
  const empty: Disk[] = [];
  for (const path of logDirectoryPaths(config)) {
    makeDirectory(path);
    const disk = openDirectory(path);
    const found = await metaPropertiesOf(disk);
    if (found === null) {
      empty.push(disk);
      continue;
    }
    requireMatchingIds(path, found, config.nodeId, plan.clusterId);
    if (!ignoreFormatted) {
      throw new CommandError(
        `Log directory ${path} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
      );
    }
  }
  if (empty.length === 0) {
    say('All of the log directories are already formatted.');
    return;
  }
  say(bootstrapLine(plan));
  // Format the metadata directory first. The node then counts as formatted, and formats any remaining empty directories
  // at startup.
  empty.sort((a, b) => Number(b.root === metadataPath) - Number(a.root === metadataPath));
  const users = await Promise.all(plan.users.map(recordOfUser));
  for (const disk of empty) await formatOne(disk, config, disk.root === metadataPath, plan, users, environment, say);
}

async function formatOne(
  disk: Disk,
  { nodeId, isController }: BrokerConfig,
  isMetadata: boolean,
  { clusterId, quorum, levels }: FormatPlan,
  users: readonly MetadataRecord[],
  environment: KraftStorageEnvironment,
  say: (line: string) => void,
): Promise<void> {
  const isInitial = isMetadata && quorum.kind === 'initial-controllers';
  const mine = isInitial ? ownVoter(quorum.voters, nodeId) : undefined;
  const directoryId = mine?.directoryId ?? randomDirectoryId(environment.random);
  const voters = isMetadata ? initialVoters(quorum, nodeId, directoryId) : [];
  const kind = !isMetadata
    ? 'data'
    : ownVoter(voters, nodeId) !== undefined
      ? 'dynamic metadata voter'
      : voters.length > 0
        ? 'dynamic metadata'
        : 'metadata';
  say(
    `Formatting ${kind} directory ${disk.root} with metadata.version ${metadataVersionName(levels.metadataVersion)}.`,
  );
  try {
    const features = levels.recorded;
    const first = isMetadata && isController ? { kraftVersion: levels.kraftVersion, voters } : null;
    await formatDirectory(disk, { clusterId, nodeId, directoryId, features, users, quorum: first }, environment);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new CommandError(`Error while writing meta.properties file ${disk.root}: ${error.message}`);
  }
}

function requireMatchingIds(path: string, found: MetaProperties, nodeId: number, clusterId: string): void {
  const file = `${path}/meta.properties`;
  if (found.clusterId !== clusterId) {
    throw new CommandError(`Invalid cluster.id in: ${file}. Expected ${clusterId}, but read ${found.clusterId}`);
  }
  if (found.nodeId !== nodeId) {
    throw new CommandError(
      `Stored node id ${found.nodeId} doesn't match previous node id ${nodeId} in ${file}. If you moved your data, ` +
        'make sure your configured node id matches. If you intend to create a new node, you should remove all data ' +
        'in your data directories.',
    );
  }
}

/** The same text as in Apache Kafka's tool, for programs that read these lines. */
function bootstrapLine({ levels, users }: FormatPlan): string {
  const records = levels.recorded.map(
    ({ name, level }) => `ApiMessageAndVersion(FeatureLevelRecord(name='${name}', featureLevel=${level}) at version 0)`,
  );
  for (const { name, mechanism } of users) {
    records.push(
      `ApiMessageAndVersion(UserScramCredentialRecord(name='${name}', mechanism=${mechanism.number}) at version 0)`,
    );
  }
  const rest = `metadataVersionLevel=${levels.metadataVersion}, source=format command`;
  return `Bootstrap metadata: BootstrapMetadata(records=[${records.join(', ')}], ${rest})`;
}
