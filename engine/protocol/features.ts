/**
 * Feature levels (KIP-584) of `metadata.version`, whose levels have names, and of the other features, as in Apache
 * Kafka 4.4.0.
 */
export interface MetadataVersionRow {
  readonly level: number;
  readonly name: string;
  /** Whether this level changed the record formats, so that downgrading below it loses metadata. */
  readonly changesMetadata: boolean;
}

const metadataVersionRows: readonly (readonly [level: number, name: string, changesMetadata: boolean])[] = [
  [7, '3.3-IV3', true],
  [8, '3.4-IV0', true],
  [9, '3.5-IV0', false],
  [10, '3.5-IV1', false],
  [11, '3.5-IV2', true],
  [12, '3.6-IV0', false],
  [13, '3.6-IV1', true],
  [14, '3.6-IV2', true],
  [15, '3.7-IV0', true],
  [16, '3.7-IV1', false],
  [17, '3.7-IV2', true],
  [18, '3.7-IV3', false],
  [19, '3.7-IV4', false],
  [20, '3.8-IV0', false],
  [21, '3.9-IV0', false],
  [22, '4.0-IV0', false],
  [23, '4.0-IV1', true],
  [24, '4.0-IV2', false],
  [25, '4.0-IV3', false],
  [26, '4.1-IV0', false],
  [27, '4.1-IV1', false],
  [28, '4.2-IV0', false],
  [29, '4.2-IV1', false],
  [30, '4.3-IV0', true],
  [31, '4.4-IV0', false],
  [32, '4.4-IV1', true],
  [33, '4.4-IV2', true],
  [34, '4.5-IV0', false],
];

/** Every known metadata.version, in ascending order without gaps. */
export const metadataVersions: readonly MetadataVersionRow[] = metadataVersionRows.map(
  ([level, name, changesMetadata]) => ({ level, name, changesMetadata }),
);

export const metadataVersionFeature = 'metadata.version';
export const minMetadataVersion = 7;
/** 4.4-IV2, the latest stable level and the default for new clusters. */
export const latestMetadataVersion = 33;

/** `4.4-IV2` for 33; null for a level that is not known. */
export function metadataVersionName(level: number): string | null {
  return metadataVersions[level - minMetadataVersion]?.name ?? null;
}

/** The level of a full name (`3.7-IV4`), or of a release (`3.7`: its last level); null if there is none. */
export function metadataVersionLevel(name: string): number | null {
  const found = metadataVersions.findLast((row) => row.name === name || row.name.startsWith(`${name}-IV`));
  return found?.level ?? null;
}

/** One level of a feature other than metadata.version. */
export interface FeatureLevelRow {
  readonly level: number;
  /** A cluster formatted with this metadata.version or a later one has the level from the start. */
  readonly defaultFrom: number;
  /** The levels of other features that this level depends on. */
  readonly needs: Readonly<Record<string, number>>;
}

export interface FeatureRow {
  readonly name: string;
  readonly minLevel: number;
  readonly maxLevel: number;
  readonly levels: readonly FeatureLevelRow[];
}

function feature(
  name: string,
  ...levels: (readonly [defaultFrom: number, needs?: Record<string, number>])[]
): FeatureRow {
  const rows = levels.map(([defaultFrom, needs = {}], level) => ({ level, defaultFrom, needs }));
  return { name, minLevel: 0, maxLevel: rows.length - 1, levels: rows };
}

/** The features of a production node, in Kafka's order; level 0 means off and is never recorded. */
export const features: readonly FeatureRow[] = [
  feature('kraft.version', [7], [21]),
  feature('transaction.version', [7], [24], [24]),
  feature('group.version', [7], [22]),
  feature('eligible.leader.replicas.version', [7], [26, { [metadataVersionFeature]: 23 }]),
  feature('share.version', [7], [28], [31]),
  feature('streams.version', [7], [29]),
];

export function featureRow(name: string): FeatureRow | undefined {
  return features.find((row) => row.name === name);
}

/** A feature's default level in a cluster formatted with `metadataVersion`. */
export function defaultFeatureLevel(row: FeatureRow, metadataVersion: number): number {
  return row.levels.findLast((level) => level.defaultFrom <= metadataVersion)?.level ?? 0;
}

/**
 * A broker registers with this feature if it tells its followers' written records from their flushed ones. The feature is
 * never finalized, so any controller accepts and stores it.
 */
export const flushQuorumFeature = { name: 'millrace.flush.quorum', minSupportedVersion: 0, maxSupportedVersion: 1 };

/** A controller registers this feature, which is never finalized, if its node is a broker too. */
export const brokerRoleFeature = { name: 'millrace.broker.role', minSupportedVersion: 0, maxSupportedVersion: 1 };
