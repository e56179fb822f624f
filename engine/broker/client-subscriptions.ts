import { JavaPattern } from '../base/java-pattern/java-pattern.ts';
import { PatternEffortError } from '../base/java-pattern/run.ts';

/** The configs of one subscription to client metrics. The controller has checked them. */
export type SubscriptionConfigs = ReadonlyMap<string, string>;

/** What one client is asked to push. */
export interface RequestedMetrics {
  /** Prefixes of names, sorted; `*` stands for all. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

interface Subscription extends RequestedMetrics {
  readonly match: ReadonlyMap<string, JavaPattern>;
}

const longestIntervalMs = 300_000;

const parsed = new WeakMap<SubscriptionConfigs, Subscription>();

/** All metrics of the subscriptions that match a client, at the shortest of their intervals (KIP-714). */
export function requestedMetricsOf(
  subscriptions: Iterable<SubscriptionConfigs>,
  attributes: Readonly<Record<string, string | null>>,
): RequestedMetrics {
  const fits = ([name, pattern]: [string, JavaPattern]): boolean => matches(pattern, attributes[name] ?? null);
  const matching = [...subscriptions].map(subscriptionOf).filter(({ match }) => match.entries().every(fits));
  const metrics = new Set(matching.flatMap((each) => each.metrics));
  return {
    metrics: metrics.has('*') ? ['*'] : [...metrics].sort(),
    intervalMs: matching.reduce((min, { intervalMs }) => Math.min(min, intervalMs), longestIntervalMs),
  };
}

/** A match that exceeds the step limit counts as a mismatch. */
function matches(pattern: JavaPattern, text: string | null): boolean {
  try {
    return text !== null && pattern.matches(text);
  } catch (error) {
    if (error instanceof PatternEffortError) return false;
    throw error;
  }
}

function subscriptionOf(configs: SubscriptionConfigs): Subscription {
  const known = parsed.get(configs);
  if (known !== undefined) return known;
  const list = (key: string): string[] =>
    (configs.get(key) ?? '').split(',').flatMap((item) => (item.trim() === '' ? [] : [item.trim()]));
  const pairs = list('match').map((pair) => pair.split('=').map((part) => part.trim()));
  const subscription = {
    metrics: list('metrics'),
    intervalMs: Number(configs.get('interval.ms') ?? longestIntervalMs),
    match: new Map(pairs.map(([name, pattern]) => [name!, new JavaPattern(pattern!)])),
  };
  parsed.set(configs, subscription);
  return subscription;
}
