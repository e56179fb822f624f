import {
  type TierCounter,
  type TierFigures,
  type TierGauge,
  type TierReport,
  tierCounters,
  tierGauges,
} from '../protocol/tier-report.ts';

export type Gauges = Readonly<Record<TierGauge, number>>;

function noFigures(): TierFigures {
  return Object.fromEntries([...tierCounters, ...tierGauges].map((name) => [name, 0])) as TierFigures;
}

/** The counters of tiered storage, by topic. */
export class TierCounts {
  copyThrottledMs = 0;
  private readonly total = noFigures();
  private readonly byTopic = new Map<string, TierFigures>();

  add(topic: string, counter: TierCounter, amount = 1): void {
    const figures = this.byTopic.get(topic) ?? noFigures();
    this.byTopic.set(topic, figures);
    figures[counter] += amount;
    this.total[counter] += amount;
  }

  /** `replicas`: all tiered replicas of the broker; followers have no gauges. Other topics are forgotten. */
  report(replicas: Iterable<{ readonly topic: string; readonly gauges: Gauges | null }>): Omit<TierReport, 'problems'> {
    const total = { ...this.total };
    const topics = new Map<string, TierFigures>();
    for (const { topic, gauges } of replicas) {
      const figures = topics.get(topic) ?? { ...(this.byTopic.get(topic) ?? noFigures()) };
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
