/** How long the benchmarks wait for something that a broker should do soon. */
export const waitTimeoutMs = 120_000;

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
