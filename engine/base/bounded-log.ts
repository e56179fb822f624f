import type { Logger } from './logger.ts';

/** Further sources share one limit and one count. */
const maxSources = 100;
/** All sources together get this many times the lines of one, so that one's flood does not hide what others do. */
const sourcesAtLimit = 3;
const maxTextLength = 500;
const maxListLength = 100;

interface Counts {
  written: number;
  omitted: number;
}

export interface BoundedLogOptions {
  readonly logger: Logger;
  /** For each event and source. */
  readonly maxLinesPerMinute: number;
  /** Calls `run` in a minute, without keeping the thread alive. */
  readonly afterMinute: (run: () => void) => void;
}

/** Limits one thread's lines about events, and logs how many it has omitted. An omitted line costs two lookups. */
export class BoundedLog {
  /** Grows whenever the limits start again. */
  minute = 0;
  private readonly options: BoundedLogOptions;
  private readonly events = new Map<string, { written: number; readonly sources: Map<string, Counts> }>();

  constructor(options: BoundedLogOptions) {
    this.options = options;
  }

  /** Counts an event, and returns whether to `write` its line. `event` is a fixed text, and `source` its cause. */
  admits(event: string, source: string, isRepeated = false): boolean {
    const { maxLinesPerMinute, afterMinute } = this.options;
    if (this.events.size === 0) afterMinute(() => this.endMinute());
    let all = this.events.get(event);
    if (all === undefined) {
      all = { written: 0, sources: new Map() };
      this.events.set(event, all);
    }
    const own = all.sources.get(source) ?? addSource(all.sources, source);
    // The last lines are kept for the first line of each further source, which several floods would otherwise hide.
    const reserved = own.written === 0 ? 0 : Math.min(maxLinesPerMinute, Math.max(0, maxSources - all.sources.size));
    if (
      isRepeated ||
      own.written >= maxLinesPerMinute ||
      all.written + reserved >= sourcesAtLimit * maxLinesPerMinute
    ) {
      own.omitted += 1;
      return false;
    }
    own.written += 1;
    all.written += 1;
    return true;
  }

  write(fields: object, message: string): void {
    this.options.logger.info(shortened(fields) as object, shortened(message) as string);
  }

  /** Call this also before the thread stops. */
  endMinute(): void {
    for (const [event, { sources }] of this.events) {
      for (const [source, { omitted }] of sources) {
        if (omitted > 0) this.write({ event, source, omitted }, 'similar log lines were omitted in the last minute');
      }
    }
    this.events.clear();
    this.minute += 1;
  }
}

function addSource(sources: Map<string, Counts>, source: string): Counts {
  const key = sources.size < maxSources ? source : 'others';
  const counts = sources.get(key) ?? { written: 0, omitted: 0 };
  sources.set(key, counts);
  return counts;
}

/** Clients choose the lengths of names and lists. */
function shortened(value: unknown): unknown {
  if (typeof value === 'string') return value.length > maxTextLength ? `${value.slice(0, maxTextLength)}…` : value;
  if (typeof value !== 'object' || value === null) return value;
  const all = Object.entries(value);
  const kept = all.slice(0, maxListLength).map(([key, each]) => [shortened(key), shortened(each)]);
  if (all.length > kept.length) kept.push(['…', `${all.length - kept.length} more`]);
  return Array.isArray(value) ? kept.map(([, each]) => each) : Object.fromEntries(kept);
}
