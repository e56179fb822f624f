import type { Disk, DiskFile, Done } from '../../base/disk.ts';
import { isDurable, type LogConfig } from '../../base/log-config.ts';
import { DiskView } from './disk-view.ts';

class BackgroundDisk extends DiskView {
  readonly writeFiles: Disk['writeFiles'] =
    this.disk.writeFiles &&
    ((path, writes, done, syncsDirectory) => this.disk.writeFiles!(path, writes, done, syncsDirectory, true));

  override sync(file: DiskFile, done: Done<void>): void {
    this.disk.sync(file, done, true);
  }

  override syncDirectory(path: string, done: Done<void>): void {
    this.disk.syncDirectory(path, done, true);
  }

  override replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory?: boolean): void {
    this.disk.replaceFile(path, bytes, done, syncsDirectory, true);
  }

  override remove(path: string, done: Done<void>): void {
    this.disk.remove(path, done, true);
  }

  override removeFiles(directory: string, names: readonly string[], done: Done<void>): void {
    this.disk.removeFiles(directory, names, done, true);
  }
}

/**
 * The disk for a log's flushes and deletions that no request waits for. A log that is durable or has `flush.messages`
 * has none, because the flush of the next append would have to wait for them.
 */
export function backgroundDiskOf({ disk, config }: { readonly disk: Disk; readonly config: LogConfig }): Disk {
  return !isDurable(config) && config.flushMessages >= Number.MAX_SAFE_INTEGER ? new BackgroundDisk(disk) : disk;
}
