/** The steps of a run, each with its time, CPU time, longest hold, and the waiting times of a steady client. */

import { RunMonitor } from './monitor.ts';
import type { SteadyClient } from './steady-client.ts';

export class Steps {
  readonly figures: Record<string, number> = {};
  readonly monitor = new RunMonitor();
  steady: SteadyClient | undefined;
  private readonly said: (step: string) => void;
  /** Whether the nodes report how long their threads are held. */
  private readonly hasHolds: boolean;

  constructor(hasHolds: boolean, said: (step: string) => void) {
    this.hasHolds = hasHolds;
    this.said = said;
  }

  async run(step: string, work: () => Promise<void>): Promise<void> {
    this.said(step);
    this.monitor.step(step);
    const before = this.monitor.cpuSeconds();
    const startedAtMs = performance.now();
    await work();
    this.figures[`${step} s`] = (performance.now() - startedAtMs) / 1000;
    this.figures[`${step} CPU s`] = this.monitor.cpuSeconds() - before;
    if (this.hasHolds) this.figures[`${step} hold ms`] = this.monitor.longestHold();
    const waits = await this.steady?.take();
    if (waits === undefined) return;
    this.figures[`${step} client p99 ms`] = waits.p99Ms;
    this.figures[`${step} client max ms`] = waits.maxMs;
  }

  async endSteady(): Promise<void> {
    const { steady } = this;
    this.steady = undefined;
    await steady?.end();
  }
}
