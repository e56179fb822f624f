/** The messages of DescribeStrayLogs, and those of AlterScrub that remove stray logs. */
import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';

/** The most stray logs of one log directory in a response, and the most in a request. */
export const maxStrayLogs = 1000;

export interface StrayLogName {
  /** The log directory, as in `log.dirs`. */
  readonly directory: string;
  readonly name: string;
}

export interface DescribedStrayLog extends StrayLogName {
  readonly sizeBytes: number;
  /** For how long it has been a stray log, at least. Null if that is unknown. */
  readonly ageMs: number | null;
  /** Why it cannot be removed now, or null if it can. */
  readonly keptBecause: string | null;
}

export interface StrayLogQuery {
  /**
   * Reads the log directories again, and returns the first names after `after`. Without it, the response may come from
   * an earlier listing, and has fewer logs.
   */
  readonly page?: { readonly after: string } | undefined;
}

export interface StrayLogReport {
  /** All of the broker's stray logs, or all after the requested name. */
  readonly count: number;
  /** The first of them, by name. */
  readonly logs: readonly DescribedStrayLog[];
  /** The log directories that could not be read, and so may have more. */
  readonly unreadDirectories: readonly string[];
}

export interface StrayLogRemoval extends StrayLogName {
  /** `absent`: there is no such stray log, perhaps because another request has removed it. */
  readonly outcome: 'removed' | 'absent' | 'kept';
  readonly keptBecause: string | null;
}

const nameFields = { directory: v.string(), name: v.string() };

export const strayLogNamesShape = v.pipe(v.array(shape.fields<StrayLogName>(nameFields)), v.maxLength(maxStrayLogs));

export const strayLogRemovalShape = shape.fields<StrayLogRemoval>({
  ...nameFields,
  outcome: shape.oneOf('removed', 'absent', 'kept'),
  keptBecause: v.nullable(v.string()),
});

export const strayLogQueryShape = shape.fields<StrayLogQuery>({
  page: v.optional(shape.fields<NonNullable<StrayLogQuery['page']>>({ after: v.string() })),
});

export const strayLogReportShape = shape.fields<StrayLogReport>({
  count: shape.whole(0),
  logs: v.array(
    shape.fields<DescribedStrayLog>({
      ...nameFields,
      sizeBytes: shape.whole(0),
      ageMs: v.nullable(shape.finite),
      keptBecause: v.nullable(v.string()),
    }),
  ),
  unreadDirectories: v.array(v.string()),
});

/** Such a name has no path separator, and cannot be that of a partition or of anything else in a log directory. */
export function isStrayLogName(name: string): boolean {
  return name.length <= 255 && /^[\w.-]+-\d{1,10}\.[0-9a-fA-F]{32}-stray$/.test(name);
}
