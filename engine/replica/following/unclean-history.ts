/**
 * Decides whether the records that a replica must truncate can have been committed. A leader that may lack committed
 * records notes its epoch, and every replica takes those epochs over before it copies from a leader or a peer.
 */
import type { NodeId } from '../../base/brands.ts';
import type { UncleanEpochs } from '../../log/manifest/manifest.ts';
import type { StrayReason } from '../../log/recovery/stray-log.ts';
import type { Partition } from '../partition/partition.ts';
import type { FollowerLog } from './followed-log.ts';

/** Resolves when the epochs are durable. If the disk fails, they last only while the log is open. */
export function raiseUncleanEpochs(partition: Partition, leaderEpoch: number, raised: Partial<UncleanEpochs>) {
  const { log, host, name } = partition;
  const known = log.evidence.uncleanEpochs;
  // A later epoch comes from a corrupt file or from before a restore, and would never be passed.
  const highest = (kind: keyof UncleanEpochs) => Math.min(leaderEpoch, Math.max(known[kind], raised[kind] ?? -1));
  const epochs = { unclean: highest('unclean'), unverified: highest('unverified') };
  return new Promise<void>((resolve) => {
    if (epochs.unclean === known.unclean && epochs.unverified === known.unverified) return resolve();
    return log.evidence.setUncleanEpochs(epochs, (error) => {
      if (error !== null) host.logger.warn({ err: error, partition: name }, 'a checkpoint was not written');
      resolve();
    });
  });
}

/** The high watermark of a log that was just opened comes from a checkpoint, and may be far too low. */
export function hasUncertainTail({ log, sleepState }: Partition): boolean {
  return log.activity.appendedBytes === 0 && !sleepState.hasHeardFromLeader && log.highWatermark < log.logEndOffset;
}

/** Why the records from `offset` on must be kept in a stray log, or null if they were never committed. */
export function reasonToKeep(follower: FollowerLog, leader: NodeId | undefined, offset: number): StrayReason | null {
  const { partition, leaderEpoch, knowsUncleanEpochs } = follower;
  const { log, host } = partition;
  if (offset < log.highWatermark) return 'mayBeCommitted';
  if (offset >= log.logEndOffset || !hasUncertainTail(partition)) return null;
  const recovery = host.uncleanRecovery;
  const brokerEpoch = leader === undefined ? undefined : host.replication.brokers.activeEpoch(leader);
  const hasKeptRunning = recovery?.restart.hasKeptRunning(brokerEpoch) === true;
  // A leader that was restored together with the controllers does not know that it lacks records.
  const mayBeRestored =
    log.epochs.latest >= leaderEpoch || recovery?.restart.mayFollowRestored(hasKeptRunning) === true;
  // The direct successor of the last leader has every committed record, unless it has restarted too.
  const isIntactSuccessor = hasKeptRunning && leaderEpoch === log.epochs.latest + 1;
  if (!knowsUncleanEpochs || mayBeRestored) return isIntactSuccessor ? null : 'mayBeCommitted';
  // Replicas without any files note no epoch, even if they have lost those files or one of them is elected uncleanly.
  if (offset === 0 && !isIntactSuccessor) return 'mayBeCommitted';
  const epoch = log.epochs.forOffset(offset);
  if (epoch < 0 || log.evidence.uncleanEpochs.unclean > epoch) return 'mayBeCommitted';
  return log.evidence.uncleanEpochs.unverified > epoch ? 'unverified' : null;
}
