/**
 * After a system crash or the loss of a disk, a broker may lack records that it has reported to its leaders. The next
 * restart would hide that, so its log directories have a marker until it is in sync again (docs/internals/replication.md).
 */
import type { DirectoryId, NodeId, PartitionRow } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import { pause } from '../base/pause.ts';
import { completed, promised } from '../base/promised.ts';
import { checkpointFileNames } from '../log/files/checkpoints.ts';
import { endDoubt } from '../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { OwnRegistrations } from '../quorum/own-registrations.ts';
import { type BrokerLoss, isOutdated } from '../replica/common/broker-restart.ts';
import { failDirectory, type NodeDirectory, previousBrokerEpoch } from './log-directories.ts';

/** The names say everything, so that no damage to a file can change its meaning. */
const lossMarkerNames: Readonly<Record<BrokerLoss, string>> = {
  unflushed: '.millrace_crashed',
  flushed: '.millrace_emptied',
};

const checkEveryMs = 1000;
const rowsAtOnce = 100_000;

type Former = Pick<OwnRegistrations, 'formerEpoch' | 'formerLogDirs'>;

/** Durably records what the broker may have lost, before anything else is written that would hide it. */
export async function markLoss(
  directories: readonly NodeDirectory[],
  directoryIds: readonly (DirectoryId | undefined)[],
  { formerEpoch, formerLogDirs }: Former,
): Promise<BrokerLoss | undefined> {
  const sizesOf = (name: string, among = directories) =>
    eachOnline(among, ({ disk }) => promised<number>((done) => disk.size(name, done)));
  const isIn = async (name: string) => (await sizesOf(name)).some((size) => size >= 0);
  const hasCrashed = isOutdated(previousBrokerEpoch(directories), formerEpoch);
  // A directory that is offline has no ID, and may be the one that seems to be gone.
  const isOneGone = !directoryIds.includes(undefined) && formerLogDirs.some((id) => !directoryIds.includes(id));
  // Older metadata versions register no directories, and then an added one cannot be told from an emptied one.
  const used = directories.filter((_, at) => formerLogDirs.length === 0 || formerLogDirs.includes(directoryIds[at]!));
  const isOneEmpty = hasCrashed && (await sizesOf(checkpointFileNames.highWatermark, used)).some((size) => size < 0);
  const isOneRestored = used.some(({ previousBrokerEpoch: epoch }) => epoch >= 0 && isOutdated(epoch, formerEpoch));
  const hasLostFlushed = isOneGone || isOneEmpty || isOneRestored || (await isIn(lossMarkerNames.flushed));
  if (!hasLostFlushed && !hasCrashed && !(await isIn(lossMarkerNames.unflushed))) return undefined;
  const loss = hasLostFlushed ? 'flushed' : 'unflushed';
  await eachOnline(directories, ({ disk }) =>
    completed((done) => disk.replaceFile(lossMarkerNames[loss], new Uint8Array(0), done)),
  );
  return loss;
}

export interface SyncWatch {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly clock: Clock;
  /** See `LastStop.lossEnded`. */
  readonly lossEnded: Int32Array;
  isClosed(): boolean;
}

/** Removes the markers once each of the broker's replicas has been seen in sync, and so has flushed what it had lost. */
export async function unmarkLossWhenInSync(directories: readonly NodeDirectory[], watch: SyncWatch): Promise<void> {
  const { nodeId, metadata, clock, isClosed } = watch;
  const { partitions, runtime } = metadata;
  const isInSync = (row: PartitionRow): boolean => {
    if (!partitions.isLive(row) || !partitions.hasReplica(row, nodeId) || partitions.replicaCount(row) === 1)
      return true;
    // A leader that is alone in the ISR may still be comparing its log with the others.
    const isr = partitions.isr(row);
    return isr.length > 1 && isr.includes(nodeId) && runtime.endDoubt(row) === endDoubt.none;
  };
  for (let row = 0; row < partitions.rowCount; row++) {
    if (row % rowsAtOnce === 0) await pause(clock, 0);
    while (!isClosed() && !isInSync(row)) await pause(clock, checkEveryMs);
    if (isClosed()) return;
  }
  for (const name of Object.values(lossMarkerNames))
    await eachOnline(directories, ({ disk }) => completed((done) => disk.remove(name, done)));
  Atomics.store(watch.lossEnded, 0, 1);
}

/** A directory in which the task fails goes offline, and has no result. */
async function eachOnline<T>(directories: readonly NodeDirectory[], task: (directory: NodeDirectory) => Promise<T>) {
  const results: T[] = [];
  for (const directory of directories) {
    if (!directory.disk.isOnline()) continue;
    await task(directory).then(
      (result) => results.push(result),
      (error: unknown) => failDirectory(directory.disk, error),
    );
  }
  return results;
}
