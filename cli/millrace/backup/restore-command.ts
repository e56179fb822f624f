/** `millrace backup restore`: disaster recovery of a whole cluster, or a point-in-time restore of some topics. */

import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { isReadOnlyError } from '#engine/base/object-store.ts';
import type { BackupDestination } from '#features/backup/format/destination.ts';
import { DamagedBackup } from '#features/backup/format/documents.ts';
import { Lock } from '#features/backup/locks.ts';
import { mixedClusters } from '#features/backup/restore/clusters.ts';
import { execute } from '#features/backup/restore/execute.ts';
import { makePlan, type RestoreOptions, type RestorePlan } from '#features/backup/restore/plan.ts';
import { CommandError } from '#features/common/command-error.ts';
import { readTime } from '#features/common/text/time.ts';
import type { CommonOptions, Context } from '../context.ts';
import { Progress } from '../progress.ts';
import { type StoreFlags, withBackups } from './open-destination.ts';
import { RestoreReport } from './restore-report.ts';

interface Flags extends CommonOptions, StoreFlags {
  readonly from: string;
  readonly cluster?: string;
  readonly backup?: string;
  readonly at?: string;
  readonly replicationFactor?: number;
  readonly acceptDifferences?: true;
  readonly verify?: true;
  readonly topics?: readonly string[];
  readonly as?: string;
  readonly dryRun?: true;
  readonly copy?: true;
  readonly skipExisting?: true;
  readonly skipActiveGroups?: true;
  readonly keepRetention?: true;
}

/** The number of partitions restored concurrently. Each buffers about 20 MB. */
const copyLanes = 4;
/** The concurrency of an instant restore, where partitions only wait for their logs to be initialized. */
const instantLanes = 16;

export async function restore(command: Command, context: Context): Promise<void> {
  const flags = command.optsWithGlobals<Flags>();
  if (flags.as !== undefined && (flags.topics?.length !== 1 || flags.topics[0]!.includes('*')))
    throw new CommandError('--as needs --topics with one topic');
  const report = new RestoreReport(context, flags.format);
  const at = flags.at === undefined ? null : readTime(flags.at);
  if (at !== null) report.say(at.explanation);
  const options: RestoreOptions = {
    topics: flags.topics ?? null,
    as: flags.as ?? null,
    clusterId: flags.cluster ?? null,
    backupId: flags.backup ?? null,
    replicationFactor: flags.replicationFactor,
    verify: flags.verify === true,
    atMs: at?.timeMs ?? null,
    copy: flags.copy === true,
    skipExisting: flags.skipExisting === true,
    skipActiveGroups: flags.skipActiveGroups === true,
    keepRetention: flags.keepRetention === true,
  };
  await withBackups(flags, context, async (place) => {
    // Check first, because taking the lock would create a mistyped directory.
    const ids = await place.backupIds();
    if (ids.length === 0) throw new CommandError(`${place.objects.address} has no backup`);
    const warning = options.clusterId === null && options.backupId === null ? await mixedClusters(place, ids) : null;
    if (warning !== null) report.say(warning);
    await using _lock = flags.dryRun === true ? null : await lockOf(place, report);
    await context.withClient(command, async (client) => {
      const plan = await makePlan(client, place, options);
      report.plan(plan);
      if (plan.obstacle !== null) throw new CommandError(plan.obstacle);
      if (flags.dryRun === true) return report.end(plan, null);
      if (flags.acceptDifferences !== true && plan.differences.some(({ needsFlag }) => needsFlag)) {
        throw new CommandError('Nothing was restored. To proceed with the differences above, add --accept-differences');
      }
      const partitionCount = plan.topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
      const maxLanes = plan.topics.every(({ isAtOnce }) => isAtOnce) ? instantLanes : copyLanes;
      const withLanes = (lanes: readonly Client[]): Promise<void> =>
        lanes.length >= Math.min(maxLanes, partitionCount)
          ? run(lanes, place, plan, report, context)
          : context.withClient(command, (lane) => withLanes([...lanes, lane]));
      return withLanes([client]);
    });
  });
}

/** Returns null if the destination is read-only, such as a snapshot or with read-only credentials. */
async function lockOf({ objects }: BackupDestination, report: RestoreReport): Promise<Lock | null> {
  try {
    return await Lock.take(objects, 'use', undefined, { onWait: (text) => report.say(text) });
  } catch (error) {
    if (!isReadOnlyError(error)) throw error;
    report.say(`No lock can be written, so do not prune during the restore: ${error.message}`);
    return null;
  }
}

async function run(
  lanes: readonly Client[],
  place: BackupDestination,
  plan: RestorePlan,
  report: RestoreReport,
  context: Context,
) {
  const shown = new Progress(context.streams.stderr, 'bytes copied');
  let hasClosedTopics = false;
  try {
    const outcome = await execute(lanes, place, plan, {
      copied: (bytes) => shown.add(bytes),
      closed: (areClosed) => (hasClosedTopics = areClosed),
    });
    shown.end();
    report.end(plan, { ...outcome, copiedBytes: shown.count });
  } catch (error) {
    shown.end();
    if (hasClosedTopics) report.say('The topics are not open to clients yet. Run the same command again to resume.');
    if (hasClosedTopics && error instanceof DamagedBackup) {
      report.say(
        'If the damage persists, delete these topics, and add --verify --accept-differences to restore the intact segments.',
      );
    }
    throw error;
  }
}
