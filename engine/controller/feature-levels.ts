import { configResourceType } from '../metadata/config/codes.ts';
import { chosenMinIsrText, minIsrKey, storedMinIsr } from '../metadata/config/min-insync-replicas.ts';
import type { SupportedRange } from '../metadata/image/states.ts';
import { hasControllerRegistration } from '../metadata/record-versions.ts';
import { features, metadataVersionFeature, metadataVersions } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import type { DecisionContext } from './decision.ts';
import { configRecord, featureLevelRecord } from './records.ts';

/** Upgrade types of UpdateFeatures (KIP-778). */
export const upgradeType = { unknown: 0, upgrade: 1, safeDowngrade: 2, unsafeDowngrade: 3 } as const;

export const elrFeature = 'eligible.leader.replicas.version';
export const kraftFeature = 'kraft.version';

/**
 * The records that set a feature to a level, or why that is refused. `proposed`: the levels that the same request sets.
 */
export function updateFeature(
  context: DecisionContext,
  name: string,
  level: number,
  type: number,
  proposed: ReadonlyMap<string, number>,
): readonly MetadataRecord[] | string {
  const invalid = (why: string) => `Invalid update version ${level} for feature ${name}. ${why}`;
  if (type < upgradeType.upgrade || type > upgradeType.unsafeDowngrade) {
    return invalid('The controller does not support the given upgrade type.');
  }
  if (level < 0) return invalid('A feature version cannot be less than 0.');
  const unsupported = reasonNotSupported(context, name, level);
  if (unsupported !== null) return invalid(unsupported);
  // The quorum itself keeps the level of kraft.version, in control records and not among the features.
  const current = name === kraftFeature ? (context.kraftVersion ?? level) : context.image.featureLevel(name);
  if (level < current && type === upgradeType.upgrade) {
    const how = 'without setting the upgrade type to either safe or unsafe downgrade.';
    return invalid(`Can't downgrade the version of this feature ${how}`);
  }
  if (level > current && type !== upgradeType.upgrade) return invalid("Can't downgrade to a newer version.");
  if (name === metadataVersionFeature) return updateMetadataVersion(current, level, type);
  if (name === kraftFeature) return updateKraftVersion(context, current, level, type, invalid);
  const missing = missingDependency(context, name, level, proposed);
  if (missing !== null) return invalid(missing);
  const turnsElrOn = name === elrFeature && level > 0 && current === 0;
  return [...(turnsElrOn ? elrSafetyRecords(context) : []), featureLevelRecord(name, level)];
}

/**
 * This record is written so that the request can wait for its commit: the quorum's own records for the level are
 * committed with it.
 */
function updateKraftVersion(
  context: DecisionContext,
  current: number,
  level: number,
  type: number,
  invalid: (why: string) => string,
): readonly MetadataRecord[] | string {
  if (type !== upgradeType.upgrade) {
    return level === current ? [] : invalid("Can't downgrade the version of this feature.");
  }
  if (context.kraftUpgradeError?.(level) === 'not-supported-by-all') {
    return `Invalid upgrade of kraft.version to KRAFT_VERSION_${level} because not all of the voters support it`;
  }
  return [{ apiKey: recordKey.noOp, version: 0, message: {} }];
}

function updateMetadataVersion(current: number, level: number, type: number): readonly MetadataRecord[] | string {
  if (level < current) {
    const refuse = (why: string) => `Unsupported metadata.version downgrade from ${current} to ${level}. ${why}`;
    const lossy = metadataVersions.some((row) => row.level > level && row.level <= current && row.changesMetadata);
    if (lossy && type === upgradeType.unsafeDowngrade) {
      return refuse('Unsafe metadata downgrade is not supported in this version.');
    }
    if (lossy) {
      return refuse('Refusing to perform the requested downgrade because it might delete metadata information.');
    }
  }
  return [featureLevelRecord(metadataVersionFeature, level)];
}

/** This controller, every broker and every other controller must support the level. */
function reasonNotSupported(context: DecisionContext, name: string, level: number): string | null {
  const local = context.settings.supportedFeatures.find((range) => range.name === name);
  const who = `Local controller ${context.settings.nodeId}`;
  if (local === undefined) return `${who} does not support this feature.`;
  if (level < local.minSupportedVersion || level > local.maxSupportedVersion) {
    return `${who} only supports versions ${local.minSupportedVersion}-${local.maxSupportedVersion}`;
  }
  for (const [id, broker] of context.image.brokers()) {
    const reason = reasonNotSupportedBy(`Broker ${id}`, broker.features, name, level);
    if (reason !== null) return reason;
  }
  for (const [id, controller] of context.image.controllers()) {
    if (id === context.settings.nodeId) continue;
    const reason = reasonNotSupportedBy(`Controller ${id}`, controller.features, name, level);
    if (reason !== null) return reason;
  }
  return unregisteredController(context);
}

/**
 * The features of a configured controller that never registered are unknown. In older clusters, controllers do not
 * register.
 */
function unregisteredController({ image, settings }: DecisionContext): string | null {
  if (!hasControllerRegistration(image.featureLevel(metadataVersionFeature))) return null;
  const registered = new Set([settings.nodeId, ...[...image.controllers()].map(([id]) => id)]);
  const missing = settings.configuredVoters.find((id) => !registered.has(id));
  return missing === undefined ? null : `controller ${missing} has not registered, and may not support this feature`;
}

const noVersions = { minSupportedVersion: 0, maxSupportedVersion: 0 };

function reasonNotSupportedBy(
  who: string,
  ranges: readonly SupportedRange[],
  name: string,
  level: number,
): string | null {
  const range = ranges.find((one) => one.name === name);
  const { minSupportedVersion: min, maxSupportedVersion: max } = range ?? noVersions;
  if (max === 0) return level === 0 ? null : `${who} does not support this feature.`;
  return level < min || level > max ? `${who} only supports versions ${min}-${max}` : null;
}

function missingDependency(
  context: DecisionContext,
  name: string,
  level: number,
  proposed: ReadonlyMap<string, number>,
): string | null {
  const needs = features.find((row) => row.name === name)?.levels[level]?.needs ?? {};
  for (const [other, min] of Object.entries(needs)) {
    const has = proposed.get(other) ?? context.image.featureLevel(other);
    if (has < min) return `${name} could not be set to ${level} because it depends on ${other} level ${min}`;
  }
  return null;
}

/**
 * With ELR on, the cluster's default of min.insync.replicas decides which replicas may lead (KIP-966): it must exist,
 * and no broker may have a value of its own.
 */
export function elrSafetyRecords(context: DecisionContext): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  if (!context.image.configs(configResourceType.broker, '').has(minIsrKey)) {
    const inFile = context.settings.minInsyncReplicas;
    const value = inFile === null ? storedMinIsr.unset : chosenMinIsrText(String(inFile));
    records.push(configRecord(configResourceType.broker, '', minIsrKey, value));
  }
  for (const [, { type, name, values }] of context.image.allConfigs()) {
    if (type === configResourceType.broker && name !== '' && values.has(minIsrKey)) {
      records.push(configRecord(type, name, minIsrKey, null));
    }
  }
  return records;
}
