import pMap, { pMapStop } from 'p-map';

/**
 * `pMap` for work that writes. `pMap` rejects at the first failure, so its caller would close a file or release a lease
 * under writes that still run. This starts no more items either, but throws only once the running ones have finished.
 */
export async function inParallel<T>(
  items: Iterable<T>,
  concurrency: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  const attempt = (item: T) =>
    failures.length > 0 ? pMapStop : work(item).catch((error: unknown) => failures.push(error));
  await pMap(items, attempt, { concurrency });
  if (failures.length > 0) throw failures[0];
}
