/** Figures about the process. */
export interface ProcessFacts {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  /** Undefined if the system does not tell. */
  readonly openFiles: number | undefined;
  readonly maxOpenFiles: number;
  readonly startedAtSeconds: number;
  /** The counters in /proc/self/io; empty if the system has none. */
  readonly io: ReadonlyMap<string, number>;
}
