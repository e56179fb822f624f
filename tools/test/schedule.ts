/** Which file of tests starts next: as many run side by side as keep the cores busy, and not more. */
import type { FileCosts } from './file-costs.ts';

/** So much of a core must be idle before one more file starts. */
const minIdleCores = 0.5;

export class Schedule {
  private readonly cores: number;
  private readonly maxConcurrent: number;
  private readonly waiting: string[];
  private runningCount = 0;

  /**
   * @param cores how many there are to keep busy
   * @param maxConcurrent files that only wait still need memory, ports and a prompt response now and then
   */
  constructor(files: readonly string[], costs: FileCosts, cores: number, maxConcurrent = 2 * cores) {
    this.cores = cores;
    this.maxConcurrent = maxConcurrent;
    const wallSeconds = (file: string): number => costs.get(file)?.wallSeconds ?? 0;
    this.waiting = [...files].sort((a, b) => wallSeconds(b) - wallSeconds(a));
  }

  /**
   * Takes the files that start now, the longest first: one for each core without a file, or else one more if the
   * running ones mostly wait.
   *
   * @param idleCores how many were idle of late
   */
  take(idleCores: number): readonly string[] {
    const wanted = Math.max(this.cores, this.runningCount + (idleCores >= minIdleCores ? 1 : 0));
    const files = this.waiting.splice(0, Math.min(wanted, this.maxConcurrent) - this.runningCount);
    this.runningCount += files.length;
    return files;
  }

  ended(): void {
    this.runningCount--;
  }
}
