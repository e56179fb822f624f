import assert from 'node:assert/strict';

const growth = 8;
/** Between what is in proportion (8 times) and what goes by the square (64 times). */
const maxTimes = growth ** 1.5;
const tries = 5;
const minMs = 50;

/**
 * Asserts that the CPU time of `run` goes by the size that it is given, and not by its square: what a few bytes ask for
 * must not hold a thread up. Whoever grows too fast does so in every try.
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

/** Of one run of as many as the kernel's clock, which ticks some hundred times a second, can tell from none. */
async function cpuMs(run: () => unknown): Promise<number> {
  const before = process.threadCpuUsage();
  for (let runs = 1; ; runs++) {
    await run();
    const { user, system } = process.threadCpuUsage(before);
    const ms = (user + system) / 1000;
    if (ms >= minMs) return ms / runs;
  }
}
