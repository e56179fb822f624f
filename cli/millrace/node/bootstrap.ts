/** `millrace node bootstrap`: formats and starts a node from its folder. See docs/decisions/0069. */

import { chmodSync, existsSync, lchownSync, lstatSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { listenerMaterial } from '#engine/io/tls/listener-material.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { protocolOf, usesTls } from '#engine/security/protocols.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { runningNodes } from '../../kit/server/stop-nodes.ts';
import { defaults, nodeFiles } from '../init/names.ts';
import { unitNotes } from '../init/unit-notes.ts';
import { ownerOnly, replaceFile, withFileErrors } from '../secret-files.ts';
import { shellWord } from '../shell-word.ts';
import { asOwnerOf, ownerOf } from './directories.ts';
import { emptyDirectories, formatFirst, type InitialFormat, readInitialFormat } from './first-format.ts';
import { advertisedHost, runShell, startLocally } from './switches.ts';

export interface BootstrapFlags {
  readonly systemd?: true;
  readonly startWith?: string;
  readonly replace?: true;
}

/** A node is ready only with a quorum, so waiting for it would keep the next host from being started. */
const systemdCommand = 'systemctl enable --now --no-block millrace';

/** Skips the steps that are done. Throws CommandError. */
export async function bootstrapNode(directory: string, flags: BootstrapFlags, say: PrintLine): Promise<void> {
  const file = resolve(directory, nodeFiles.properties);
  const stored = readInitialFormat(directory);
  const config = readBrokerConfig(file);
  // A sole initial controller that others have joined must not found the cluster again.
  const joins = flags.replace && stored.voterCount === 1 && config.bootstrapServers.length > 1;
  const initial = joins ? { ...stored, initialControllers: undefined, voterCount: 0, scram: [] } : stored;
  await requireCertificates(config);
  if (flags.systemd) requireUnitPaths(directory, config);
  const startWith = flags.systemd ? systemdCommand : flags.startWith;
  const marker = join(directory, nodeFiles.formatted);
  const isFirst = !hasMarker(marker, config);
  const isRunning = runningNodes().some((each) => each.file === file);
  const empty = await emptyDirectories(config, initial.clusterId);
  if (empty.length > 0 && isRunning) throw new CommandError(`Node ${config.nodeId} is running. Stop it first.`);
  // A new machine has no marker, so only the flag shows that its node has existed.
  if (empty.length > 0 && (!isFirst || flags.replace)) {
    requireReplacement(empty, config, initial, isFirst ? '--replace says' : `${marker} shows`, flags);
  }
  protectFiles(directory, startWith === undefined ? null : config.metadataLogDir);
  if (empty.length > 0) {
    say(`Formatting ${empty.join(', ')} for cluster ${initial.clusterId}.`);
    // Without a start command, the node runs as the user of this one.
    await formatFirst(config, initial, empty, (work) => (startWith === undefined ? work() : asOwnerOf(empty[0], work)));
  }
  if (isFirst) replaceFile(marker, markerText(config));
  if (flags.systemd && isFirst) for (const note of unitNotes([config.metadataLogDir, ...config.logDirs])) say(note);
  if (isRunning) say(`Node ${config.nodeId} is already running.`);
  else if (startWith === undefined) await startLocally({ say }, config.nodeId, [file]);
  else await runShell({ say }, startWith, config.nodeId, advertisedHost(config));
}

/** A host that is added again has the marker of its retired node. */
function hasMarker(path: string, { nodeId }: BrokerConfig): boolean {
  if (!existsSync(path)) return false;
  try {
    return Number(/^Node (\d+) /.exec(readFileSync(path, 'utf8'))?.[1] ?? nodeId) === nodeId;
  } catch (error) {
    // Root may have written it, and then it counts for every node.
    if (errnoOf(error) === 'EACCES') return true;
    throw new CommandError(`Cannot read ${path}: ${(error as Error).message}`);
  }
}

function markerText({ nodeId }: BrokerConfig): string {
  return `Node ${nodeId} was formatted by ${new Date().toISOString()}. This file keeps it from being formatted again.\n`;
}

/** systemd is not waited for, so the likeliest reason for a failed start is reported here. */
async function requireCertificates(config: BrokerConfig): Promise<void> {
  const effective = resolveBroker(config, noDynamicConfigs);
  const [listener] = config.controllerListenerNames;
  try {
    if (usesTls(protocolOf(effective.protocolMap, listener))) await listenerMaterial(effective, listener);
  } catch (error) {
    if (!(error instanceof KeyStoreError)) throw error;
    throw new CommandError(`${error.message}\nCopy the node's whole folder to the --config-dir of \`millrace init\`.`);
  }
}

function requireUnitPaths(directory: string, { logDirs, metadataLogDir }: BrokerConfig): void {
  if (resolve(directory) !== defaults.configDir) {
    throw new CommandError(`The systemd unit reads ${defaults.configDir}. Start a unit of your own with --start-with.`);
  }
  const ofRoot = [metadataLogDir, ...logDirs].find((path) => ownerOf(path).uid === 0);
  if (ofRoot === undefined) return;
  const advice = `mkdir -p ${shellWord(ofRoot)} && chown -R millrace: ${shellWord(ofRoot)}`;
  throw new CommandError(`The service cannot write to ${ofRoot}. Mount its disk, and run: ${advice}`);
}

/** A disk that is not mounted looks like a new one. */
function requireReplacement(
  empty: readonly string[],
  config: BrokerConfig,
  { voterCount }: InitialFormat,
  evidence: string,
  { replace }: BootstrapFlags,
): void {
  const found = `${evidence} that node ${config.nodeId} was formatted, but ${empty.join(', ')} is empty.`;
  const check = `${found} Check that its disk is mounted.`;
  if (voterCount === 1 && empty.includes(resolve(config.metadataLogDir))) {
    const advice = 'If the disk is lost, create a new cluster with `millrace init`, and restore a backup into it.';
    throw new CommandError(`${check} Formatting the only controller would start an empty cluster. ${advice}`);
  }
  if (!replace) throw new CommandError(`${check} If the disk was replaced, add --replace.`);
}

/** Copying may have widened the files' permissions. Root also hands them to the owner of `logDirectory`, if given. */
function protectFiles(directory: string, logDirectory: string | null): void {
  const owner = logDirectory !== null && process.geteuid?.() === 0 ? ownerOf(logDirectory) : null;
  for (const name of [nodeFiles.properties, nodeFiles.keyStore, nodeFiles.trustStore, nodeFiles.format]) {
    const path = join(directory, name);
    withFileErrors(`Cannot restrict ${path} to its owner`, () => {
      // The target of a link belongs to whatever manages it.
      const found = lstatSync(path, { throwIfNoEntry: false });
      if (found?.isFile() !== true) return;
      if ((found.mode & 0o077) !== 0) chmodSync(path, ownerOnly.file);
      if (owner !== null) lchownSync(path, owner.uid, owner.gid);
    });
  }
}
