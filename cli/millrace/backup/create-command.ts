/** `millrace backup create`: takes a backup once or periodically. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { StoreError } from '#engine/base/object-store.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { BackupMetrics } from '#features/backup/backup-metrics.ts';
import { type BackupResult, type CreateOptions, createBackup } from '#features/backup/create.ts';
import type { BackupDestination } from '#features/backup/format/destination.ts';
import type { Manifest } from '#features/backup/format/manifest.ts';
import { isComplete, warningText } from '#features/backup/omissions.ts';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { CommonOptions, Context } from '../context.ts';
import { Progress } from '../progress.ts';
import { renewalNotes } from '../renewal-notes.ts';
import { type Properties, type StoreFlags, withDestination } from './open-destination.ts';

/** Suits a daily backup, with two hours of slack. */
const defaultLateAfterMs = 26 * 3_600_000;
/** A failed backup is retried after this time, unless the next one is due sooner. */
const retryMs = 60_000;

export interface CreateFlags extends CommonOptions, StoreFlags {
  readonly to: string;
  readonly topics?: readonly string[];
  readonly every?: number;
  readonly full?: true;
  readonly throttle?: number;
  readonly parallel: number;
  readonly segmentSize: number;
  readonly metrics?: { readonly host: string; readonly port: number };
  readonly metricsFile?: string;
  readonly lateAfter?: number;
}

class IncompleteBackup extends CommandError {
  constructor({ id }: Manifest) {
    super(`Backup ${id} is incomplete. It was stored, but replaces no complete backup`);
  }
}

export async function create(command: Command, context: Context): Promise<void> {
  const flags = command.optsWithGlobals<CreateFlags>();
  const { every, metricsFile } = flags;
  if (flags.metrics !== undefined && every === undefined) {
    throw new CommandError('--metrics needs --every; for a single backup, use --metrics-file');
  }
  const note = (text: string): void => void context.streams.stderr.write(`${printable(text)}\n`);
  await withDestination(flags.to, flags, context, async (place, properties) => {
    const lateAfterMs = flags.lateAfter ?? (every === undefined ? defaultLateAfterMs : 3 * every);
    using metrics = new BackupMetrics(place.objects.address, flags.topics ?? null, lateAfterMs);
    using signals = new CommandSignals();
    if (flags.metrics !== undefined) await metrics.listen(flags.metrics);
    if (metricsFile !== undefined && !existsSync(metricsFile)) metrics.write(metricsFile);
    const tier = await openTier(properties, note);
    let isFull = flags.full === true;
    const once = async (): Promise<void> => {
      const options = { ...optionsOf(flags), tier, signal: signals.signal, note, isFull };
      const { manifest } = await createOnce(command, context, place, options);
      isFull = false;
      if (!isComplete(manifest)) throw new IncompleteBackup(manifest);
      metrics.last = manifest;
      if (metricsFile !== undefined) metrics.write(metricsFile);
    };
    const failed = (error: Error): void => {
      metrics.failureCount++;
      for (const line of `${new Date().toISOString()} The backup failed: ${error.message}`.split('\n')) note(line);
    };
    try {
      await (every === undefined ? once() : repeat(every, once, failed, signals.signal));
    } catch (error) {
      if (!signals.signal.aborted) throw error;
      // Stopping the periodic service is not a failure.
      context.status = every === undefined ? signals.status : 0;
      if (every === undefined)
        note('The backup was interrupted; the next one resumes it, or `millrace backup prune` clears it.');
    } finally {
      tier?.objects.close();
    }
  });
}

function optionsOf({ topics, throttle, parallel, segmentSize }: CreateFlags) {
  const bytesPerSecond = throttle ?? Number.POSITIVE_INFINITY;
  return { topics: topics ?? null, bytesPerSecond, parallel, segmentBytes: segmentSize };
}

/** Runs until it throws because of an abort, invalid settings or a bug. */
async function repeat(everyMs: number, once: () => Promise<void>, failed: (error: Error) => void, signal: AbortSignal) {
  for (;;) {
    let dueMs = performance.now() + everyMs;
    try {
      await once();
    } catch (error) {
      const isRecoverable =
        error instanceof StoreError || (error instanceof CommandError && !(error instanceof SettingsError));
      if (signal.aborted || !isRecoverable) throw error;
      failed(error as Error);
      // The cause of an omission usually lasts, and each attempt would store another backup.
      if (!(error instanceof IncompleteBackup)) dueMs = Math.min(dueMs, performance.now() + retryMs);
    }
    await sleep(Math.max(0, dueMs - performance.now()), undefined, { signal });
  }
}

async function openTier(properties: Properties, note: (text: string) => void): Promise<SegmentStore | null> {
  const isOn = (key: string): boolean => isTrue(properties.get(key));
  if (!isOn('remote.log.storage.system.enable')) return null;
  let tier: SegmentStore;
  try {
    tier = await openSegmentStore(properties, process.env, 'writable', renewalNotes());
  } catch (error) {
    throw new CommandError((error as Error).message);
  }
  const isEncrypted = [...properties.keys()].some((key) => key.endsWith('encryption.enabled') && isOn(key));
  if (tier.layout === 'aiven' && !isEncrypted) return tier;
  tier.objects.close();
  note("Tiered segments are read through the brokers, because they are encrypted or not in Aiven's layout.");
  return null;
}

function createOnce(
  command: Command,
  context: Context,
  place: BackupDestination,
  options: Omit<CreateOptions, 'progress'>,
) {
  return context.withClient(command, async (client, { format }) => {
    const progress = new Progress(context.streams.stderr, 'bytes read');
    const startMs = performance.now();
    const creating = createBackup(client, place, { ...options, progress: (bytes) => progress.add(bytes) });
    const created = await creating.finally(() => progress.end());
    for (const warning of created.manifest.warnings) options.note(warningText(warning));
    context.say(summaryOf(created, (performance.now() - startMs) / 1000, format));
    return created;
  });
}

function summaryOf({ manifest, groupCount, fromTierBytes }: BackupResult, seconds: number, format: string): string {
  const { id, topics, addedBytes, warnings } = manifest;
  const partitions = topics.reduce((sum, { partitionCount }) => sum + partitionCount, 0);
  const sizeBytes = topics.reduce((sum, topic) => sum + topic.sizeBytes, 0);
  if (format === 'json') {
    const counts = { topics: topics.length, partitions, groups: groupCount, sizeBytes, addedBytes, fromTierBytes };
    return JSON.stringify({
      id,
      time: new Date(manifest.takenAtMs),
      ...counts,
      seconds,
      warnings,
      isComplete: isComplete(manifest),
    });
  }
  const counts = [
    countText(topics.length, 'topic'),
    countText(partitions, 'partition'),
    countText(groupCount, 'group'),
  ];
  const ofTier = fromTierBytes > 0 ? `, ${sizeText(fromTierBytes)} of it from tiered storage` : '';
  const work = `Copied ${sizeText(addedBytes)} in ${seconds.toFixed(1)} s${ofTier}.`;
  return `Backup ${id}: ${counts.join(', ')}, ${sizeText(sizeBytes)}. ${work}`;
}
