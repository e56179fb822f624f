/** Adapts a backed-up topic's config to the target cluster. Pure. */
import { mirrorNameKey, mirrorStartKey, sourceEpochKey, sourceTopicIdKey } from '#engine/base/mirror.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { timeText } from '../../common/text/time.ts';
import type { TopicEntry } from '../format/manifest.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

export interface AdaptedTopic {
  readonly replicationFactor: number;
  readonly configs: Map<string, string>;
  /** What differs from the backup, and why. */
  readonly notes: string[];
}

const isTieringKey = (key: string): boolean => key.startsWith('remote.') || key.startsWith('local.retention.');

/** `wantedFactor` is the value of `--replication-factor`. */
export function adaptToCluster(
  entry: TopicEntry,
  brokerCount: number,
  hasTier: boolean,
  wantedFactor?: number,
): AdaptedTopic {
  const configs = new Map(Object.entries(entry.configs));
  const notes: string[] = [];
  const replicationFactor = wantedFactor ?? Math.min(entry.replicationFactor, brokerCount);
  if (replicationFactor < entry.replicationFactor) {
    const reason = wantedFactor === undefined ? ': there are no more brokers' : '';
    notes.push(`the replication factor is ${replicationFactor}, not ${entry.replicationFactor}${reason}`);
    if (Number(configs.get('min.insync.replicas')) > replicationFactor) {
      configs.set('min.insync.replicas', String(replicationFactor));
      notes.push(`min.insync.replicas is lowered to ${replicationFactor}`);
    }
  }
  if (!hasTier && isTrue(configs.get('remote.storage.enable'))) {
    notes.push('the cluster has no tiered storage, so all records go to its disks');
  }
  for (const key of configs.keys()) {
    // Throttles refer to the brokers of a past reassignment.
    if (key.endsWith('.throttled.replicas') || key === restoreKey || (!hasTier && isTieringKey(key)))
      configs.delete(key);
  }
  configs.delete(sourceEpochKey);
  if (configs.delete(mirrorNameKey)) {
    // With this key, a later mirror of the same source would mistake the topic for a complete, promoted one.
    configs.delete(sourceTopicIdKey);
    configs.delete(mirrorStartKey);
    notes.push('it was mirrored, and is restored as a writable topic');
  }
  // With copying disabled, local retention must equal total retention, which changes during a restore. The defaults
  // track it.
  if (isTrue(configs.get('remote.log.copy.disable'))) {
    for (const key of ['local.retention.ms', 'local.retention.bytes']) configs.delete(key);
  }
  return { replicationFactor, configs, notes };
}

/** What the topic had from its brokers, and would not get from the target's. It must become a config of the topic. */
export function differingDefaults({ inheritedConfigs = {} }: TopicEntry, topicDefaults: ReadonlyMap<string, string>) {
  return Object.entries(inheritedConfigs).filter(([key, value]) => topicDefaults.get(key) !== value);
}

/** The subjects that must exist before a topic of this name accepts records. */
export function checkedSubjects(name: string, configs: ReadonlyMap<string, string>): string[] {
  const parts = ['key', 'value'].filter((part) => isTrue(configs.get(`confluent.${part}.schema.validation`)));
  return parts.map((part) => `${name}-${part}`);
}

/** The configs in effect during the restore, which disable retention and compaction. */
export function whileRestoring(configs: ReadonlyMap<string, string>, source: string): Map<string, string> {
  return new Map([...configs, ...restoringConfigs(source)]);
}

export function restoringConfigs(source: string): Map<string, string> {
  return new Map([
    ['cleanup.policy', 'delete'],
    ['retention.ms', '-1'],
    ['retention.bytes', '-1'],
    [restoreKey, source],
  ]);
}

export interface Contents {
  /** The latest timestamp in the oldest segment; Infinity without records. */
  readonly oldestMs: number;
  /** The size of the largest partition. */
  readonly sizeBytes: number;
}

export interface RetentionRisk {
  readonly key: string;
  /** A value that would retain the records. */
  readonly value: string;
  readonly text: string;
}

/**
 * The retention limits that would immediately delete restored records. `effective` is the topic's config including
 * defaults.
 */
export function retentionRisks(
  effective: ReadonlyMap<string, string>,
  contents: Contents,
  nowMs: number,
): RetentionRisk[] {
  if (effective.get('cleanup.policy')?.includes('delete') === false) return [];
  const found: RetentionRisk[] = [];
  const retentionMs = Number(effective.get('retention.ms'));
  const ageMs = nowMs - contents.oldestMs;
  if (retentionMs >= 0 && ageMs > retentionMs) {
    const value = String(Math.ceil((ageMs + Math.max(retentionMs, dayMs)) / hourMs) * hourMs);
    const text = `records from ${timeText(contents.oldestMs)} are older than retention.ms=${retentionMs}`;
    found.push({ key: 'retention.ms', value, text });
  }
  const retentionBytes = Number(effective.get('retention.bytes'));
  if (retentionBytes >= 0 && contents.sizeBytes > retentionBytes + Number(effective.get('segment.bytes'))) {
    const text = `a partition has ${contents.sizeBytes} bytes, more than retention.bytes=${retentionBytes}`;
    found.push({ key: 'retention.bytes', value: String(contents.sizeBytes + retentionBytes), text });
  }
  return found;
}
