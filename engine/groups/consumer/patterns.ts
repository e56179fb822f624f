/** Subscriptions by regular expression: when a group's expressions are resolved, and the error for invalid ones. */
import { groupLimits } from '../../base/coordinator-limits.ts';

export interface PatternRefreshState {
  /** How many different expressions the members have, including the one in this heartbeat. */
  readonly patterns: number;
  /** For each expression, when it was resolved, and the version of the cluster's metadata at that time. */
  readonly resolved: ReadonlyMap<string, { readonly version: number; readonly timestampMs: number }>;
  /** This heartbeat has an expression that no member had before. */
  readonly hasNew: boolean;
  /** The version of the metadata with the newest topics. */
  readonly topicsVersion: number;
  /** group.consumer.regex.refresh.interval.ms */
  readonly refreshMs: number;
  /** Wall clock, as in `resolved`. */
  readonly nowMs: number;
}

/**
 * Whether all expressions of a group should be resolved now, at least ten seconds after the last time. The reason can
 * be a new expression, new topics, or the age of the last result. The caller checks that no search is in progress.
 */
export function arePatternsDue(needs: PatternRefreshState): boolean {
  const { patterns, resolved, hasNew, topicsVersion, refreshMs, nowMs } = needs;
  if (patterns === 0) return false;
  let lastMs = Number.NEGATIVE_INFINITY;
  let oldest = Number.POSITIVE_INFINITY;
  for (const { version, timestampMs } of resolved.values()) {
    lastMs = Math.max(lastMs, timestampMs);
    oldest = Math.min(oldest, version);
  }
  if (nowMs <= lastMs + groupLimits.minPatternRefreshMs) return false;
  return hasNew || patterns !== resolved.size || oldest < topicsVersion || nowMs > lastMs + refreshMs;
}

/** The message for INVALID_REGULAR_EXPRESSION. `fault` is the parser's error. */
export function invalidPatternText(pattern: string, fault: string): string {
  return `SubscribedTopicRegex \`${pattern}\` is not a valid regular expression: ${fault}.`;
}
