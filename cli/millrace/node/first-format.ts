/** Formats a node as its `format.properties` says. */
import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Uuid } from '#engine/base/brands.ts';
import { dataIn } from '#engine/coordinator/first-start.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { isUuid } from '#engine/protocol/uuid.ts';
import { CommandError } from '#features/common/command-error.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { format, type RunAs } from '#features/common/storage/format.ts';
import { formatDefaults } from '#features/common/storage/format-node.ts';
import { planFormat } from '#features/common/storage/format-plan.ts';
import { withUnknownHistory } from '#features/common/storage/unknown-history.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { formatKeys, nodeFiles } from '../init/names.ts';
import { withFileErrors } from '../secret-files.ts';
import { readDirectories, requireOwnDirectories } from './directories.ts';

export interface InitialFormat {
  readonly clusterId: Uuid;
  /** Undefined for a node that joins the cluster. */
  readonly initialControllers: string | undefined;
  readonly voterCount: number;
  readonly scram: readonly string[];
}

/** Throws CommandError. */
export function readInitialFormat(directory: string): InitialFormat {
  const path = join(directory, nodeFiles.format);
  const properties = withHint(() => readPropertiesAsWritten(path));
  const text = (key: string): string | undefined => properties.get(key)?.trim();
  const [clusterId = '', initialControllers, scram] = Object.values(formatKeys).map(text);
  if (!isUuid(clusterId)) throw new CommandError(`${path} has no valid ${formatKeys.clusterId}.`);
  if (initialControllers !== undefined && scram === undefined)
    throw new CommandError(`${path} has no ${formatKeys.scram}.`);
  const voterCount = initialControllers?.split(',').length ?? 0;
  return { clusterId, initialControllers, voterCount, scram: scram === undefined ? [] : [scram] };
}

function withHint<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    throw new CommandError(
      `${error.message}\nRun this as root or the owner of a node's folder from \`millrace init\`.`,
    );
  }
}

/** The directories to format. Throws CommandError if any belongs to another node, or is unformatted but has files. */
export async function emptyDirectories(config: BrokerConfig, clusterId: Uuid): Promise<string[]> {
  const directories = await readDirectories(config);
  requireOwnDirectories(directories, config.nodeId, clusterId);
  const paths = directories.filter(({ meta }) => meta === null).map(({ path }) => path);
  for (const path of paths) {
    // Unlike existsSync, this does not take an inaccessible directory for a missing one.
    const list = (): string[] => (statSync(path, { throwIfNoEntry: false }) === undefined ? [] : readdirSync(path));
    const names = dataIn(path, withFileErrors(`Cannot read ${path}`, list));
    if (names.length === 0) continue;
    throw new CommandError(`${path} has no meta.properties, but holds ${namesText(names)}, so it is not formatted.`);
  }
  return paths;
}

/** Throws CommandError. */
export async function formatFirst(
  config: BrokerConfig,
  initial: InitialFormat,
  empty: readonly string[],
  runAs: RunAs,
): Promise<void> {
  const plan = planFormat(config, { ...formatDefaults, ...initial, noInitialControllers: initial.voterCount === 0 });
  const metadataPath = resolve(config.metadataLogDir);
  const mayHaveVoted = initial.voterCount > 1 && empty.includes(metadataPath);
  const run: RunAs = (work) => runAs(mayHaveVoted ? () => withUnknownHistory(metadataPath, plan, work) : work);
  await format(config, plan, true, () => {}, run);
}
