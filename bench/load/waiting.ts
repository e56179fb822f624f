/** How long the benchmarks wait for something that a broker should do soon. */
export const waitTimeoutMs = 120_000;
