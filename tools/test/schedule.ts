/** Schedules test files, running just enough of them in parallel to keep the cores busy. */
import type { FileCosts } from './file-costs.ts';

/** The fraction of a core that must be idle before another file starts. */
const minIdleCores = 0.25;

export class Schedule {
  readonly fileCount: number;
  private readonly cores: number;
  private readonly maxConcurrent: number;
  private readonly sharing: ReadonlySet<string>;
  private readonly waiting: string[];
  private runningCount = 0;

  /**
   * @param sharing the files that may share a process
   * @param cores the number of cores to keep busy
   * @param maxConcurrent a cap, because even idle files need memory, ports and occasional prompt responses
   */
  constructor(
    files: readonly string[],
    sharing: ReadonlySet<string>,
    costs: FileCosts,
    cores: number,
    maxConcurrent = 2 * cores,
  ) {
    this.fileCount = files.length;
    this.cores = cores;
    this.maxConcurrent = maxConcurrent;
    this.sharing = sharing;
    // Sharing files are short. They run last and in the given order, so new costs do not change which follows which.
    const wallSeconds = (file: string): number => (sharing.has(file) ? -1 : (costs.get(file)?.wallSeconds ?? 0));
    this.waiting = [...files].sort((a, b) => wallSeconds(b) - wallSeconds(a));
  }

  /**
   * Returns the files to start now in new processes, longest first: one for each free core, or one extra if the running
   * files are mostly waiting.
   *
   * @param idleCores the number of cores that were recently idle
   */
  take(idleCores: number): readonly string[] {
    const wanted = Math.max(this.cores, this.runningCount + (idleCores >= minIdleCores ? 1 : 0));
    const files = this.waiting.splice(0, Math.min(wanted, this.maxConcurrent) - this.runningCount);
    this.runningCount += files.length;
    return files;
  }

  /** Returns the next file for the process that has just run `previous`, if both may share a process. */
  takeAfter(previous: string): string | undefined {
    return this.sharing.has(previous) && this.sharing.has(this.waiting[0]) ? this.waiting.shift() : undefined;
  }

  /** Records that a process has exited. */
  ended(): void {
    this.runningCount--;
  }
}
