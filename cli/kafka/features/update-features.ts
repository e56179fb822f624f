import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorMessage } from '#engine/protocol/errors.ts';
import { defaultFeatureLevel, features, metadataVersionFeature } from '#engine/protocol/features.ts';
import type { UpdateFeaturesResponse } from '#engine/protocol/generated/update-features-response.js';
import { CommandError } from '#features/common/command-error.ts';
import { parseFeatureLevel, releaseMetadataVersion } from '#features/common/storage/feature-levels.ts';
import type { Arguments } from '../../kit/argument-parser.ts';

export type Change = 'upgrade' | 'downgrade' | 'disable';

/** The UpdateFeatures upgrade types (KIP-584). */
const upgradeType = { upgrade: 1, safeDowngrade: 2, unsafeDowngrade: 3 } as const;
const timeoutMs = 60_000;

/** The new levels by feature. Throws CommandError. */
export function newLevels(change: Change, given: Arguments): ReadonlyMap<string, number> {
  const names = given.values('feature');
  const release = given.value('release-version');
  const metadata = given.value('metadata');
  if (release !== undefined) {
    if (names.length > 0 || metadata !== undefined) {
      throw new CommandError('Can not specify `release-version` with other feature flags.');
    }
    return levelsOfRelease(change, releaseMetadataVersion(release));
  }
  const levels = new Map<string, number>();
  if (metadata !== undefined) levels.set(metadataVersionFeature, releaseMetadataVersion(metadata));
  for (const text of names) {
    const { name, level } = change === 'disable' ? { name: text, level: 0 } : parseFeatureLevel(text);
    if (levels.has(name)) throw new CommandError(`Feature ${name} was specified more than once.`);
    levels.set(name, level);
  }
  return levels;
}

function levelsOfRelease(change: Change, metadataVersion: number): ReadonlyMap<string, number> {
  const levels = features.map((row) => [row.name, defaultFeatureLevel(row, metadataVersion)] as const);
  // An upgrade skips features whose target level is 0.
  const wanted = levels.filter(([, level]) => change !== 'upgrade' || level > 0);
  return new Map([[metadataVersionFeature, metadataVersion], ...wanted]);
}

/** Prints the result for each feature. Throws CommandError if an update was rejected, or KafkaError. */
export async function updateFeatures(
  client: Client,
  change: Change,
  levels: ReadonlyMap<string, number>,
  flags: { readonly isDryRun: boolean; readonly isUnsafe: boolean },
  say: (line: string) => void,
): Promise<void> {
  if (levels.size === 0) throw new CommandError(`You must specify at least one feature to ${change}`);
  const downgrade = flags.isUnsafe ? upgradeType.unsafeDowngrade : upgradeType.safeDowngrade;
  const type = change === 'upgrade' ? upgradeType.upgrade : downgrade;
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => {
    return { feature, maxVersionLevel, upgradeType: type };
  });
  const request = { timeoutMs, featureUpdates, validateOnly: flags.isDryRun };
  const response = await client.call(apiKey.UpdateFeatures, request, { controller: true, timeoutMs });
  let failureCount = 0;
  for (const [name, level] of [...levels].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const error = featureUpdateError(response, name);
    if (error !== null) failureCount++;
    say(
      error === null
        ? successText(change, name, level, flags.isDryRun)
        : failureText(change, name, level, flags.isDryRun, error),
    );
  }
  if (failureCount > 0) throw new CommandError(`${failureCount} out of ${levels.size} operation(s) failed.`);
}

/** Newer versions return a single error for all features. */
function featureUpdateError(
  { errorCode, errorMessage: text, results }: UpdateFeaturesResponse,
  name: string,
): string | null {
  const own = results.find(({ feature }) => feature === name);
  const [code, said] = errorCode !== 0 || own === undefined ? [errorCode, text] : [own.errorCode, own.errorMessage];
  return code === 0 ? null : (said ?? errorMessage(code));
}

function successText(change: Change, name: string, level: number, isDryRun: boolean): string {
  const done = change === 'disable' ? 'disabled' : `${change}d to ${level}`;
  return `${name} ${isDryRun ? 'can be' : 'was'} ${done}.`;
}

function failureText(change: Change, name: string, level: number, isDryRun: boolean, why: string): string {
  const wanted = change === 'disable' ? `disable ${name}` : `${change} ${name} to ${level}`;
  return `${isDryRun ? 'Can' : 'Could'} not ${wanted}. ${why}`;
}
