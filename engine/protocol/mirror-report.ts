/** The messages of DescribeMirrors and PrepareMirrorPromotion. */
import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';
import { type MirrorDefinition, mirrorDefinitionShape } from '../base/mirror.ts';

/** Why a partition has stopped, and what `millrace mirror recover` does about it. */
export const failureRecoveries = {
  /** The source lacks records that are here, as after an unclean election. */
  diverged: 'truncate',
  /** The source has deleted records that were not copied yet. */
  overtaken: 'skip',
  recreated: 'recopy',
  /** The source may have compacted tombstones or markers that were not copied yet. */
  compacted: 'recopy',
  /** The topic is kept, and a promotion must waive it. */
  deleted: 'none',
  /** A batch cannot be appended here. */
  rejected: 'none',
} as const;

export type FailureReason = keyof typeof failureRecoveries;

export interface PartitionFailure {
  readonly partition: number;
  readonly reason: FailureReason;
  /** A sentence for operators. */
  readonly message: string;
  /** The log end offset here. */
  readonly endOffset: number;
  /** The offset to truncate to or to skip to; otherwise -1. */
  readonly recoveryOffset: number;
}

/** The partitions of a mirrored topic that one broker leads. */
export interface MirroredTopicReport {
  readonly topic: string;
  /** The number of partitions in the states LOG_ALIGNMENT, MIRRORING and FAILED. */
  readonly aligning: number;
  readonly mirroring: number;
  readonly failed: number;
  /** The sum, as of the source's last response. */
  readonly lagRecords: number;
  /** The longest time since any partition was caught up with the source. It grows while the source is unreachable. */
  readonly lagSeconds: number;
  /** Since the mirror thread started. */
  readonly copiedBytes: number;
  /** A report has at most `maxReportedFailures` for all topics of a mirror. */
  readonly failures: readonly PartitionFailure[];
  /** An error that is being retried, such as an unreachable source. */
  readonly error: string | null;
  /** Partitions whose lag is neither stored nor measured yet. */
  readonly unmeasured?: number | undefined;
  /** Partitions whose logs lack the oldest records that the source has. */
  readonly startingLate?: number | undefined;
  /**
   * Offsets that the source deleted before they were copied, and that were skipped because no local records were at
   * risk.
   */
  readonly skippedOffsets?: number | undefined;
}

export const maxReportedFailures = 10_000;

export const syncTasks = ['topics', 'groups', 'acls', 'schemas'] as const;
export type SyncTask = (typeof syncTasks)[number];

/** Which cluster owns a topic, a group or a transactional ID. Only what is at the source is overwritten from there. */
export const locations = ['source', 'moving', 'here'] as const;
export type MirrorLocation = (typeof locations)[number];

/** Sorted names. */
export type NamesByLocation = Readonly<Record<MirrorLocation, readonly string[]>>;

export function byLocation(entries: Iterable<readonly [string, MirrorLocation]>): NamesByLocation {
  const names = { source: [] as string[], moving: [] as string[], here: [] as string[] };
  for (const [name, location] of entries) names[location].push(name);
  for (const list of Object.values(names)) list.sort();
  return names;
}

export interface MirrorLocations {
  readonly topics: NamesByLocation;
  readonly groups: NamesByLocation;
  /** Those that copied ACLs name. A prefix ends with `*`. */
  readonly transactionalIds: NamesByLocation;
  /** Read-only topics for which the dead letters of groups that have moved wait. */
  readonly awaitedTopics: readonly string[];
}

/** A use of the source that concerns a topic after its cutover. */
export interface SourceActivity {
  readonly topic: string;
  readonly group?: string | undefined;
  readonly message: string;
}

/** One of the coordinator's periodic tasks. */
export interface SyncReport {
  readonly task: SyncTask;
  /** When its last successful run began; null if there was none since the mirror thread started. */
  readonly succeededAtMs: number | null;
  /** The last success stored by a previous coordinator, used until a run succeeds here. */
  readonly storedSuccessMs?: number | undefined;
  /** How many topics, groups, ACLs or schema versions are mirrored. */
  readonly count: number;
  /** Why the last run failed as a whole; null if it did not. */
  readonly error: string | null;
  /** Up to 100 messages that explain what the last run skipped. */
  readonly skipped: readonly string[];
  /** The entries of `skipped` that block a promotion. */
  readonly blockers?: readonly string[] | undefined;
  /** How many selected topics could not be added to the mirror. */
  readonly missingCount?: number | undefined;
  /** Up to 100 of the blockers, with their subjects. */
  readonly activity?: readonly SourceActivity[] | undefined;
}

/** What the mirror thread of one broker reports about a mirror. */
export interface MirrorReport {
  readonly name: string;
  /** The version of the definition that the thread has applied. Nothing of an earlier version is in flight. */
  readonly version: number;
  /** Empty if the mirror is STOPPED. */
  readonly topics: readonly MirroredTopicReport[];
  /** Empty unless this broker is the coordinator. */
  readonly sync: readonly SyncReport[];
  /** Only from the coordinator: the topics that a promotion has fenced at the source. */
  readonly fencedTopics?: readonly string[] | undefined;
  /** Only from the coordinator, once it has read the stored state. */
  readonly locations?: MirrorLocations | undefined;
}

export interface DescribedMirror {
  readonly name: string;
  readonly definition: MirrorDefinition;
}

export interface MirrorDescriptions {
  readonly mirrors: readonly DescribedMirror[];
  /** Null if the mirror thread does not respond. */
  readonly reports: readonly MirrorReport[] | null;
  /** The broker's `mirrorLevel`. Only commands of 0.9.0 read it. */
  readonly level?: number | undefined;
}

export interface PromotionRequest {
  readonly mirror: string;
  /** Whether to deny writes to the mirrored topics at the source with ACLs first. */
  readonly fencesProducers: boolean;
  /** How long the source's end offsets must have been unchanged. */
  readonly quietMs: number;
  /** Patterns of the topics to promote. The default is all. */
  readonly topics?: readonly string[] | undefined;
  readonly waived?: Waivers | undefined;
  /** If set, it blocks the promotion that ACLs may hide topics or groups at the source. */
  readonly refusesHidden?: boolean | undefined;
  /** If set, the request removes the fence from these topics, and verifies nothing. */
  readonly removesFence?: boolean | undefined;
  /** If set, the request fences those of the topics that were cut over earlier, and verifies nothing. */
  readonly onlyFences?: boolean | undefined;
}

/** The topics and groups that the operator exempts from a promotion's checks. */
export interface Waivers {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  /** Topics that may lack their oldest records, and are otherwise verified. */
  readonly logStarts: readonly string[];
}

/** If there are no blockers, all of the source's records and offsets had been copied at the time of the response. */
export interface PromotionCheck {
  /** Up to 100 reasons why the promotion is blocked. */
  readonly blockers: readonly string[];
  /** Whether waiting cannot help. */
  readonly isFatal: boolean;
  /** The number of groups whose offsets were copied. */
  readonly groupCount: number;
  /** For `removesFence`: the topics whose fence was removed. */
  readonly unfenced?: readonly string[] | undefined;
  /** Why the source's lists of topics and groups may be incomplete. */
  readonly gaps?: readonly string[] | undefined;
}

/** A shard's requests to the mirror thread. The response is null if the thread does not respond in time. */
export interface MirrorThreadCalls {
  reports(onResponse: (reports: readonly MirrorReport[] | null) => void): void;
  prepare(request: PromotionRequest, onResponse: (check: PromotionCheck | null) => void): void;
}

const count = shape.whole(0);

const texts = v.array(v.string());

export const partitionFailureShape = shape.fields<PartitionFailure>({
  partition: count,
  reason: shape.oneOf(...(Object.keys(failureRecoveries) as FailureReason[])),
  message: v.string(),
  endOffset: shape.finite,
  recoveryOffset: shape.finite,
});

const topicReportShape = shape.fields<MirroredTopicReport>({
  topic: v.string(),
  aligning: count,
  mirroring: count,
  failed: count,
  lagRecords: shape.finite,
  lagSeconds: shape.finite,
  copiedBytes: shape.finite,
  failures: v.array(partitionFailureShape),
  error: v.nullable(v.string()),
  unmeasured: v.optional(count),
  startingLate: v.optional(count),
  skippedOffsets: v.optional(shape.finite),
});

export const sourceActivityShape = shape.fields<SourceActivity>({
  topic: v.string(),
  group: v.optional(v.string()),
  message: v.string(),
});

const syncReportShape = shape.fields<SyncReport>({
  task: shape.oneOf(...syncTasks),
  succeededAtMs: v.nullable(shape.finite),
  count,
  error: v.nullable(v.string()),
  skipped: texts,
  blockers: v.optional(texts),
  missingCount: v.optional(count),
  storedSuccessMs: v.optional(shape.finite),
  activity: v.optional(v.array(sourceActivityShape)),
});

const namesByLocationShape = shape.fields<NamesByLocation>({ source: texts, moving: texts, here: texts });

const locationsShape = shape.fields<MirrorLocations>({
  topics: namesByLocationShape,
  groups: namesByLocationShape,
  transactionalIds: namesByLocationShape,
  awaitedTopics: texts,
});

export const mirrorDescriptionsShape = shape.fields<MirrorDescriptions>({
  mirrors: v.array(shape.fields<DescribedMirror>({ name: v.string(), definition: mirrorDefinitionShape })),
  reports: v.nullable(
    v.array(
      shape.fields<MirrorReport>({
        name: v.string(),
        version: count,
        topics: v.array(topicReportShape),
        sync: v.array(syncReportShape),
        fencedTopics: v.optional(texts),
        locations: v.optional(locationsShape),
      }),
    ),
  ),
  level: v.optional(count),
});

export const promotionRequestShape = shape.fields<PromotionRequest>({
  mirror: v.string(),
  fencesProducers: v.boolean(),
  quietMs: shape.whole(0, 600_000),
  topics: v.optional(texts),
  waived: v.optional(shape.fields<Waivers>({ topics: texts, groups: texts, logStarts: texts })),
  refusesHidden: v.optional(v.boolean()),
  removesFence: v.optional(v.boolean()),
  onlyFences: v.optional(v.boolean()),
});

export const promotionCheckShape = shape.fields<PromotionCheck>({
  blockers: v.array(v.string()),
  isFatal: v.boolean(),
  groupCount: count,
  unfenced: v.optional(texts),
  gaps: v.optional(texts),
});
