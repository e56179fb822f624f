/** Below the controller's limit on the records of one request. */
export const changesPerRequest = 1000;

export function* inChunks<T>(items: readonly T[], size = changesPerRequest): Generator<readonly T[]> {
  for (let from = 0; from < items.length; from += size) yield items.slice(from, from + size);
}
