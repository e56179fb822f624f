/** Decides whether a node with no formatted log directories formats them itself, and otherwise explains what to do. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { Uuid } from '../base/brands.ts';
import { errnoOf } from '../io/disk/errors.ts';
import { cleanShutdownFileName } from '../log/files/checkpoints.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { unnamedDirectoryProblem } from '../metadata/config/default-log-directory.ts';
import { bootstrapFileName } from '../quorum/bootstrap-checkpoint.ts';
import { KraftStorageError } from '../quorum/kraft-storage.ts';
import { metaPropertiesFileName } from '../quorum/meta-properties.ts';
import { quorumStateCopyName } from '../quorum/quorum-state-file.ts';
import { snapshotFileName } from '../quorum/raft-snapshots.ts';
import { metadataLogDirectory } from '../quorum/raft-startup.ts';
import { isThisMachine } from './machine-name.ts';
import { runningMarkerName } from './running-marker.ts';

/** How many file names of a directory an error message lists. */
const namesShown = 3;

const firstSnapshot = snapshotFileName({ offset: 0, epoch: 0 });

/**
 * The entries allowed in an empty directory: `lost+found`, the hidden files that `rm -rf DIR/*` leaves, and the
 * leftovers of an interrupted format.
 */
const namesWithoutData: ReadonlySet<string> = new Set([
  'lost+found',
  '.lock',
  cleanShutdownFileName,
  runningMarkerName,
  quorumStateCopyName,
  bootstrapFileName,
  `${bootstrapFileName}.tmp`,
  `${metaPropertiesFileName}.tmp`,
]);

/**
 * Whether the node may format its directories. Nothing is created or changed: a refused start leaves no trace.
 *
 * A wrong path, another working directory, a disk that is not mounted and a deleted meta.properties all look like a new
 * node. So a node with a configuration file is formatted by command, unless `millrace.format.new.directories` is set.
 * Throws KraftStorageError if the node cannot start with what is there.
 *
 * @param file the configuration file as it was given; undefined without one.
 */
export function mayFormat(config: BrokerConfig, file: string | undefined): boolean {
  const paths = [...new Set([...config.logDirs, config.metadataLogDir].map((path) => resolve(path)))];
  const found = new Map(paths.map((path) => [path, namesIn(path)]));
  // A directory that cannot be read is reported when the directories are opened. If it is the metadata directory, the
  // start ends there.
  if (found.get(resolve(config.metadataLogDir)) === null) return false;
  if ([...found.values()].some((names) => names?.includes(metaPropertiesFileName))) return false;
  const unnamed = unnamedDirectoryProblem(config);
  if (unnamed !== null)
    throw new KraftStorageError('not-formatted', `No readable meta.properties files found. ${unnamed}`);
  rejectEncodingMismatch([...config.logDirs, config.metadataLogDir]);
  const isAllowed = file === undefined || config.values.boolean('millrace.format.new.directories');
  const used = paths.map((path) => ({ path, names: dataIn(path, found.get(path) ?? []) }));
  const inUse = used.find(({ names }) => names.length > 0);
  if (isAllowed && isStandalone(config) && inUse === undefined) return true;
  const reason =
    inUse === undefined
      ? `If this node has data, check log.dirs and whether its disks are mounted.${relativeHint(config)}`
      : `${inUse.path} holds ${formatNames(inUse.names)}: a node never formats a directory with files in it by itself.`;
  const advice =
    file === undefined
      ? 'Start in another working directory, or specify an empty directory with --override log.dirs=PATH'
      : formatAdvice(config, file);
  throw new KraftStorageError(
    'not-formatted',
    `No readable meta.properties files found. Looked in ${paths.join(', ')}. ${reason} ${advice}`,
  );
}

/**
 * Apache Kafka reads its properties as ISO-8859-1, so `müller` in a UTF-8 file becomes the directory `mÃ¼ller`. Throws
 * KraftStorageError if only the mis-decoded directory exists.
 */
function rejectEncodingMismatch(directories: readonly string[]): void {
  for (const directory of directories) {
    const path = resolve(directory);
    const other = resolve(Buffer.from(directory, 'utf8').toString('latin1'));
    if (other === path || namesIn(other)?.includes(metaPropertiesFileName) !== true) continue;
    throw new KraftStorageError(
      'not-formatted',
      `No readable meta.properties files found in ${path}, but ${other} has one: Apache Kafka reads a configuration file ` +
        `as ISO-8859-1, Millrace as UTF-8. Rename the directory: mv '${other}' '${path}'`,
    );
  }
}

/** Whether the configuration names no other node of the quorum. */
function isStandalone(config: BrokerConfig): boolean {
  if (!config.isController || config.voters.length > 1) return false;
  if (config.voters.length === 1) return true;
  const ports = [...config.controllerListeners, ...config.advertisedControllerListeners].map(({ port }) => port);
  const [first, ...others] = config.bootstrapServers;
  // The port alone is not enough: controllers of one cluster often have the same one.
  return first !== undefined && others.length === 0 && ports.includes(first.port) && isThisMachine(first.host, config);
}

const tool = 'bin/kafka-storage.sh';
const clusterTool = 'bin/kafka-cluster.sh';

/** A service often starts in another working directory than the commands that formatted its directories. */
function relativeHint({ logDirs, metadataLogDir }: BrokerConfig): string {
  const relative = [...logDirs, metadataLogDir].find((path) => !isAbsolute(path));
  return relative === undefined ? '' : ` The path ${relative} is relative, so it depends on the working directory.`;
}

/** In a multi-node cluster, suggest only the command to join, because a new cluster would hide the existing one. */
function formatAdvice(config: BrokerConfig, file: string): string {
  // `millrace init` wrote this folder, and its IDs and first user.
  if (existsSync(join(dirname(file), 'format.properties'))) {
    return `To format it, run: millrace node bootstrap ${quoted(dirname(file))}, with --systemd for the service`;
  }
  if (isStandalone(config)) {
    const quorum = config.voters.length === 0 ? '--standalone ' : '';
    return `To format a new node, run: ${tool} format ${quorum}-t $(${tool} random-uuid) -c ${quoted(file)}`;
  }
  const other = otherController(config);
  const asked = other === undefined ? '' : `; ${clusterTool} cluster-id --bootstrap-controller ${other} shows its id`;
  const isDynamic = config.isController && config.voters.length === 0;
  const first = isDynamic ? ' The first controllers of a new cluster need --initial-controllers instead.' : '';
  const flags = isDynamic ? '--no-initial-controllers -t CLUSTER_ID' : '-t CLUSTER_ID';
  return `This node is one of several${asked}.${first} To format it for its cluster, run: ${tool} format ${flags} -c ${quoted(file)}`;
}

/** The address of a controller on another machine, or at least on another port. */
function otherController(config: BrokerConfig): string | undefined {
  const ports = config.controllerListeners.map(({ port }) => port);
  const named = config.voters.length > 0 ? config.voters : config.bootstrapServers;
  const other = named.find(({ host, port }) => !ports.includes(port) || !isThisMachine(host, config));
  return other && `${other.host.includes(':') ? `[${other.host}]` : other.host}:${other.port}`;
}

/** The command that formats the directories of a node whose cluster exists, for example after a disk was replaced. */
export function formatOthersCommand(config: BrokerConfig, clusterId: Uuid, file: string | undefined): string {
  const voters = config.isController && config.voters.length === 0 ? ' --no-initial-controllers' : '';
  return `${tool} format --ignore-formatted${voters} -t ${clusterId} -c ${quoted(file ?? 'FILE')}`;
}

export function quoted(file: string): string {
  return /^[\w./-]+$/.test(file) ? file : `'${file}'`;
}

/** Null if the directory cannot be read. */
function namesIn(path: string): string[] | null {
  try {
    return readdirSync(path);
  } catch (error) {
    return errnoOf(error) === 'ENOENT' ? [] : null;
  }
}

/** Those of a directory's entries that may be data, which a format must leave alone. */
export function dataIn(path: string, names: readonly string[]): string[] {
  return names.filter((name) => {
    if (name !== metadataLogDirectory) return !namesWithoutData.has(name);
    const inLog = namesIn(join(path, name));
    return inLog === null || inLog.some((each) => each !== firstSnapshot && each !== `${firstSnapshot}.tmp`);
  });
}

function formatNames(names: readonly string[]): string {
  const more = names.length - namesShown;
  return names.slice(0, namesShown).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
