import assert from 'node:assert/strict';

const growth = 8;
/** The threshold between linear growth (8 times) and quadratic growth (64 times). */
const maxTimes = growth ** 1.5;
const tries = 5;
const minMs = 50;

/**
 * Asserts that the CPU time of `run` grows linearly with its size rather than quadratically, so that a small input
 * cannot block a thread. Retries filter out noise, because quadratic code fails every attempt.
 */
export async function assertProportional(size: number, run: (size: number) => unknown): Promise<void> {
  await run(size);
  const found: number[] = [];
  while (found.length < tries) {
    const one = await cpuMs(() => run(size));
    const many = await cpuMs(() => run(size * growth));
    if (many < one * maxTimes) return;
    found.push(many / one);
  }
  assert.fail(`${growth} times the size takes ${found.map((times) => times.toFixed(1)).join(', ')} times as long`);
}

/** Returns the CPU time per run, averaged over enough runs for the kernel's clock of a few hundred hertz. */
async function cpuMs(run: () => unknown): Promise<number> {
  const before = process.threadCpuUsage();
  for (let runs = 1; ; runs++) {
    await run();
    const { user, system } = process.threadCpuUsage(before);
    const ms = (user + system) / 1000;
    if (ms >= minMs) return ms / runs;
  }
}
