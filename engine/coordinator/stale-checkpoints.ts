import { maintenanceLimits } from '../base/partition-limits.ts';
import type { ImageChanges } from '../metadata/image/states.ts';

/** Writes every checkpoint file without the lines of these topics. */
export type WriteWithout = (topics: ReadonlySet<string>) => Promise<void>;

/**
 * Removes the lines of deleted topics from the checkpoint files, before a new topic with the same name is published.
 * Checkpoint files name a log by its topic, so the old lines would be applied to the new topic: after a crash its log
 * would begin where the old one had begun, and be verified only from where the old one was flushed. The new topic has
 * no log before it is published.
 */
export class StaleCheckpoints {
  private readonly write: WriteWithout;
  /** Topics deleted since the files were last known to have no lines of deleted topics. */
  private readonly removed = new Set<string>();
  private cleared: object | null = null;
  /** Whether the files are being rewritten without the deleted topics. */
  private isClearing = false;

  constructor(write: WriteWithout) {
    this.write = write;
  }

  /** False: the image has to wait until `resume` is called. */
  mayPublish(changes: Pick<ImageChanges, 'createdTopics' | 'removedTopics'>, resume: () => void): boolean {
    if (changes === this.cleared) return true;
    for (const { topic } of changes.removedTopics.values()) this.removed.add(topic.name);
    const again = new Set<string>();
    for (const { name } of changes.createdTopics.values()) if (this.removed.has(name)) again.add(name);
    if (again.size > 0) {
      this.forget(again).then(() => {
        this.cleared = changes;
        resume();
      });
      return false;
    }
    if (this.removed.size > maintenanceLimits.removedTopics && !this.isClearing) void this.clear();
    return true;
  }

  private async clear(): Promise<void> {
    this.isClearing = true;
    await this.forget(new Set(this.removed));
    this.isClearing = false;
  }

  private async forget(topics: ReadonlySet<string>): Promise<void> {
    await this.write(topics);
    for (const name of topics) this.removed.delete(name);
  }
}
