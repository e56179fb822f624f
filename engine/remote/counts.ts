import {
  type TierCounter,
  type TierGauge,
  type TierMetrics,
  type TierReport,
  tierCounters,
  tierGauges,
} from '../protocol/tier-report.ts';

export type Gauges = Readonly<Record<TierGauge, number>>;

function emptyMetrics(): TierMetrics {
  return Object.fromEntries([...tierCounters, ...tierGauges].map((name) => [name, 0])) as TierMetrics;
}

/** The counters of tiered storage, by topic. */
export class TierCounts {
  copyThrottledMs = 0;
  private readonly total = emptyMetrics();
  private readonly byTopic = new Map<string, TierMetrics>();

  add(topic: string, counter: TierCounter, amount = 1): void {
    const figures = this.byTopic.get(topic) ?? emptyMetrics();
    this.byTopic.set(topic, figures);
    figures[counter] += amount;
    this.total[counter] += amount;
  }

  /** `replicas`: all tiered replicas of the broker; followers have no gauges. Other topics are forgotten. */
  report(replicas: Iterable<{ readonly topic: string; readonly gauges: Gauges | null }>): Omit<TierReport, 'problems'> {
    const total = { ...this.total };
    const topics = new Map<string, TierMetrics>();
    for (const { topic, gauges } of replicas) {
      const figures = topics.get(topic) ?? { ...(this.byTopic.get(topic) ?? emptyMetrics()) };
      topics.set(topic, figures);
      for (const name of tierGauges) {
        figures[name] += gauges?.[name] ?? 0;
        total[name] += gauges?.[name] ?? 0;
      }
    }
    for (const topic of this.byTopic.keys()) if (!topics.has(topic)) this.byTopic.delete(topic);
    return { total, topics: [...topics], copyThrottledMs: this.copyThrottledMs };
  }
}
