/**
 * Deletes backups, then every part and segment that no remaining backup references. Manifests are deleted first, so an
 * interrupted prune leaves no incomplete backup.
 */

import { inParallel } from '#engine/base/in-parallel.ts';
import { listAll, StoreError } from '#engine/base/object-store.ts';
import { CommandError } from '../common/command-error.ts';
import { requestsAtOnce } from '../common/requests-at-once.ts';
import { type BackupDestination, folders } from './format/destination.ts';
import { DamagedBackup } from './format/documents.ts';
import { type BackupSummary, summariesOf } from './generations.ts';
import { Lock } from './locks.ts';

const dayMs = 86_400_000;

/** A backup is retained if any rule matches it. Without rules, all are retained. */
export interface KeepRules {
  readonly keepLast?: number | undefined;
  readonly keepWithinMs?: number | undefined;
  /** Keeps the last backup of this many days (UTC), skipping days without a backup. */
  readonly keepDaily?: number | undefined;
}

export interface PruneOptions extends KeepRules {
  /** Backups to delete regardless of the rules. */
  readonly remove: readonly string[];
  readonly unpin: readonly string[];
  readonly isDryRun: boolean;
  readonly signal?: AbortSignal;
  note(text: string): void;
}

export interface PruneResult {
  readonly removed: readonly string[];
  readonly keptCount: number;
  /** The backups retained only because they are pinned. */
  readonly pinned: readonly string[];
  readonly objectCount: number;
  readonly sizeBytes: number;
}

/**
 * Rules apply to each generation separately, and each generation's newest backup is always retained. They apply once
 * more to its complete backups alone, so that an incomplete one never displaces one of those.
 */
export function keptBy({ keepLast, keepWithinMs, keepDaily }: KeepRules, all: readonly BackupSummary[], nowMs: number) {
  const keepsAll = keepLast === undefined && keepWithinMs === undefined && keepDaily === undefined;
  const kept = new Set<string>();
  const generations = [...Map.groupBy(all, ({ generation }) => generation).values()];
  for (const series of generations.flatMap((own) => [own, own.filter(({ isComplete }) => isComplete)])) {
    const days = new Set<number>();
    for (const [index, { id, takenAtMs }] of series.sort((a, b) => b.takenAtMs - a.takenAtMs).entries()) {
      const isDaily = days.size < days.add(Math.floor(takenAtMs / dayMs)).size && days.size <= (keepDaily ?? 0);
      const isRecent = keepWithinMs !== undefined && nowMs - takenAtMs <= keepWithinMs;
      if (keepsAll || index < (keepLast ?? 1) || isDaily || isRecent) kept.add(id);
    }
  }
  return kept;
}

/** Throws CommandError, StoreError. */
export async function prune(place: BackupDestination, options: PruneOptions): Promise<PruneResult> {
  const { objects } = place;
  const waiting = { onWait: options.note, ...(options.signal && { signal: options.signal }) };
  await using lock = options.isDryRun ? null : await Lock.take(objects, 'prune', undefined, waiting);
  const { kept, used, ...plan } = await planPrune(place, options).catch((error: unknown) => {
    if (!(error instanceof DamagedBackup)) throw error;
    const advice = '`millrace backup verify --all` lists the damaged backups; --remove and --unpin remove them.';
    throw new CommandError(`${error.message}\nNothing was removed, because it is not known what is in use. ${advice}`);
  });
  const remove = (keys: readonly string[]) =>
    inParallel(keys, requestsAtOnce, async (key) => {
      options.signal?.throwIfAborted();
      lock?.check();
      if (lock !== null) await objects.delete(key);
    });
  await remove(options.unpin.map((name) => folders.pins + name));
  await remove(plan.removed.map((id) => folders.backups + id));
  const unused: { readonly key: string; readonly sizeBytes: number }[] = [];
  // No backup is running, so these checkpoints belong to interrupted backups, whose segments are deleted too.
  for await (const { key, sizeBytes } of listAll(objects, folders.checkpoints)) unused.push({ key, sizeBytes });
  for await (const { key, sizeBytes } of listAll(objects, folders.parts)) {
    const name = key.slice(folders.parts.length);
    if (/^[0-9a-f]{64}$/.test(name) && !used.has(name)) unused.push({ key, sizeBytes });
  }
  for await (const { key, sizeBytes, segment } of place.segments.list(null)) {
    if (!used.has(segment.topicId + segment.segmentId)) unused.push({ key, sizeBytes });
  }
  await remove(unused.map(({ key }) => key));
  if (lock !== null) await abortUploads(place, lock, options);
  const sizeBytes = unused.reduce((sum, each) => sum + each.sizeBytes, 0);
  return { ...plan, keptCount: kept.length, objectCount: unused.length, sizeBytes };
}

async function abortUploads({ objects }: BackupDestination, lock: Lock, { note }: PruneOptions): Promise<void> {
  try {
    // Skip the locks folder, where waiting commands may be writing.
    for (const folder of [folders.backups, folders.parts, folders.segments, folders.pins, folders.checkpoints]) {
      for await (const upload of objects.unfinishedUploads(folder)) {
        lock.check();
        await objects.abortUpload(upload);
      }
    }
  } catch (error) {
    if (!(error instanceof StoreError && error.reason === 'forbidden')) throw error;
    const advice = 'On S3 this needs s3:ListBucketMultipartUploads and s3:AbortMultipartUpload';
    note(`Warning: the unfinished uploads of interrupted backups were not removed (${error.message}). ${advice}.`);
  }
}

async function planPrune(place: BackupDestination, options: PruneOptions) {
  const ids = await place.backupIds();
  const pinNames = await place.pinNames();
  for (const id of options.remove) if (!ids.includes(id)) throw new CommandError(`There is no backup ${id}`);
  for (const name of options.unpin) if (!pinNames.includes(name)) throw new CommandError(`There is no pin ${name}`);
  const pins = new Set<string>();
  for (const name of pinNames.filter((each) => !options.unpin.includes(each))) {
    const { backupId, clusterId } = await place.pin(name);
    if (options.remove.includes(backupId)) {
      throw new CommandError(
        `Cluster ${clusterId} reads backup ${backupId}; if it no longer does, add --unpin ${name}`,
      );
    }
    pins.add(backupId);
  }
  const left = ids.filter((id) => !options.remove.includes(id));
  const all = await summariesOf(left, (id) => place.manifest(id));
  const byRules = keptBy(options, all, Date.now());
  const [kept, removed] = [true, false].map((stays) => ids.filter((id) => (byRules.has(id) || pins.has(id)) === stays));
  return {
    kept: kept!,
    removed: removed!,
    pinned: kept!.filter((id) => !byRules.has(id)),
    used: await usedBy(place, kept!),
  };
}

/**
 * The referenced part names and segments (topic ID plus segment ID). Reads all parts, so that a corrupt list stops the
 * prune.
 */
async function usedBy(place: BackupDestination, ids: readonly string[]): Promise<Set<string>> {
  const used = new Set<string>();
  const read = new Set<string>();
  for (const id of ids) {
    const { topics, groups, access } = await place.manifest(id);
    used.add(groups).add(access);
    await inParallel(topics, requestsAtOnce, async (topic) => {
      if (read.size === read.add(topic.id + topic.parts.join()).size) return;
      for (const name of topic.parts) used.add(name);
      for (const { segments } of await place.partitions(topic)) {
        for (const { segmentId } of segments) used.add(topic.id + segmentId);
      }
    });
  }
  return used;
}
