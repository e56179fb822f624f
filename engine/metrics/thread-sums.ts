import { cellStart, countedApis, histogramCell, type MetricTimer, scalarCell, timerNames } from './cell-layout.ts';
import type { Sums } from './recent-sums.ts';

/** The keys of the cross-thread sums in `RecentSums`: the per-API histograms, followed by the global sums. */
export const sumKey = {
  totalTimes: (apiKey: number): number => apiKey,
  queueTimes: (apiKey: number): number => countedApis + apiKey,
  flushTimes: 2 * countedApis,
  commitTimes: 2 * countedApis + 1,
  /** Busy and idle milliseconds of the shards. */
  loop: 2 * countedApis + 2,
  /** The cells of all listeners. */
  listeners: 2 * countedApis + 3,
  timer: (name: MetricTimer): number => 2 * countedApis + 4 + timerNames.indexOf(name),
} as const;

/** Adds up the threads' histograms. Empty ones are left out. */
export function sumThreads(threads: readonly Float64Array[]): Sums {
  const sums = new Map<number, Float64Array>();
  const add = (key: number, start: number, length: number = histogramCell.each): void => {
    const sum = new Float64Array(length);
    let counted = false;
    for (const cells of threads) {
      for (let cell = 0; cell < length; cell++) {
        const value = cells[start + cell]!;
        if (value === 0) continue;
        sum[cell]! += value;
        counted = true;
      }
    }
    if (counted) sums.set(key, sum);
  };
  for (let apiKey = 0; apiKey < countedApis; apiKey++) {
    add(sumKey.totalTimes(apiKey), cellStart.totalTimes + apiKey * histogramCell.each);
    add(sumKey.queueTimes(apiKey), cellStart.queueTimes + apiKey * histogramCell.each);
  }
  add(sumKey.flushTimes, cellStart.flushTimes);
  add(sumKey.commitTimes, cellStart.commitTimes);
  add(sumKey.listeners, cellStart.listeners, cellStart.totalTimes - cellStart.listeners);
  for (const [at, name] of timerNames.entries()) add(sumKey.timer(name), cellStart.timers + at * histogramCell.each);
  const loop = new Float64Array(2);
  for (const cells of threads) {
    loop[0]! += cells[scalarCell.busyMs]!;
    loop[1]! += cells[scalarCell.idleMs]!;
  }
  sums.set(sumKey.loop, loop);
  return sums;
}
