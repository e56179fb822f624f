import type { Disk } from '../../base/disk.ts';
import type { Random } from '../../base/random.ts';
import type { LogDone } from '../../log/common/log-error.ts';
import {
  deletedDirectoryName,
  futureDirectoryName,
  parseDirectoryName,
  randomDirectoryId,
  strayDirectoryName,
} from '../../log/files/file-names.ts';
import type { RemovedPartition } from '../../metadata/delta.ts';
import type { ReplicaHost } from './host.ts';

/**
 * Logs that are no longer in use: their directories are renamed at once, and deleted after `file.delete.delay.ms`. Those
 * whose removal this node has not seen are kept as stray logs.
 */
export class LogRetirement {
  private readonly host: ReplicaHost;
  private readonly random: Random;

  constructor(host: ReplicaHost, random: Random) {
    this.host = host;
    this.random = random;
  }

  /** Renames a closed log, whose directory is `name`. */
  retireClosed(disk: Disk, name: string, removed: RemovedPartition, retired: LogDone<string | null>): void {
    const nameOf = removed.isSeen ? deletedDirectoryName : strayDirectoryName;
    const target = nameOf(removed.topic, removed.partition, this.randomHex());
    disk.rename(name, target, (error) => {
      if (error?.code === 'ENOENT') retired(null, null);
      else retired(error, error === null ? target : null);
    });
  }

  /** Retires a future log that is not open. */
  retireFuture(disk: Disk, removed: RemovedPartition, done: () => void): void {
    const name = futureDirectoryName(removed.topic, removed.partition, removed.topicId);
    this.retireClosed(disk, name, removed, (error, renamed) => {
      this.retired(name, disk, error, renamed);
      done();
    });
  }

  /** Handles the result of the rename. */
  retired(log: string, disk: Disk | undefined, error: Error | null, renamed: string | null): void {
    const { logger } = this.host;
    if (error !== null) logger.error({ err: error, log }, 'a deleted log could not be renamed');
    else if (renamed === null || disk === undefined) return;
    else if (parseDirectoryName(renamed).kind === 'deleted') this.deleteLater(disk, renamed);
    else {
      disk.health?.strayAdded();
      logger.warn(
        { directory: disk.root, log, stray: renamed },
        'the metadata no longer has this replica, but this node has not seen its removal; the log is marked as stray',
      );
    }
  }

  randomHex(): string {
    return randomDirectoryId(this.random);
  }

  private deleteLater(disk: Disk, name: string): void {
    const { host } = this;
    host.clock.schedule(host.fileDeleteDelayMs(), () => {
      disk.removeDirectory(name, (error) => {
        if (error !== null) host.logger.error({ err: error, directory: name }, 'a deleted log could not be removed');
      });
    });
  }
}
