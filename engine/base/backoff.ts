/** Any delay has reached its maximum by then. The limit keeps a first delay of 0 from being multiplied by infinity. */
const maxGrowthCount = 128;

/** The delay of a `Backoff` that has grown `count` times, for callers that keep the count or have changing limits. */
export function backoffDelayMs(firstMs: number, maxMs: number, count: number, factor = 2): number {
  return Math.min(firstMs * factor ** Math.min(count, maxGrowthCount), maxMs);
}

/** An exponential backoff. It only computes delays: waiting and jitter are up to its owner. */
export class Backoff {
  private readonly firstMs: number;
  private readonly maxMs: number;
  private readonly factor: number;
  private growthCount = 0;

  constructor(firstMs: number, maxMs: number, factor = 2) {
    this.firstMs = firstMs;
    this.maxMs = maxMs;
    this.factor = factor;
  }

  /** How often the delay has grown since the last `reset`, including at its maximum. */
  get count(): number {
    return this.growthCount;
  }

  get delayMs(): number {
    return backoffDelayMs(this.firstMs, this.maxMs, this.growthCount, this.factor);
  }

  /** Returns the current delay, and makes the following one longer. */
  nextMs(): number {
    const { delayMs } = this;
    this.grow();
    return delayMs;
  }

  grow(): void {
    this.growthCount += 1;
  }

  reset(): void {
    this.growthCount = 0;
  }
}
