/** The process's resource usage. */
export interface ProcessStats {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  /** Undefined if the operating system does not report it. */
  readonly openFiles: number | undefined;
  readonly maxOpenFiles: number;
  readonly startedAtSeconds: number;
  /** The counters in /proc/self/io; empty if the system has none. */
  readonly io: ReadonlyMap<string, number>;
}
