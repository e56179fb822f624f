import { RecentRate } from '../base/recent-rate.ts';
import type { QuotaUse, TrafficReport } from '../protocol/traffic-report.ts';

/** Throttled clients have as many entries again, so that a crowd of others cannot hide them. */
const maxEntries = 500;
const maxKeyLength = 600;
const sweepIntervalMs = 5000;

type Rates = Readonly<Record<'used' | 'requests' | 'throttleMs', RecentRate>> & { throttledUntilMs: number };

/** One thread's recent use of client quotas, for metrics. */
export class QuotaUsage {
  /** By `QuotaLimit.sharedBy`. */
  private readonly entries = new Map<string, Rates>();
  private sweptMs = 0;
  private untrackedRequests = 0;

  record(sharedBy: string, amount: number, throttleMs: number, nowMs: number): void {
    const rates = this.entries.get(sharedBy) ?? this.add(sharedBy, throttleMs > 0, nowMs);
    if (rates === undefined) {
      this.untrackedRequests += 1;
      return;
    }
    rates.used.add(nowMs, amount);
    rates.requests.add(nowMs, 1);
    rates.throttleMs.add(nowMs, throttleMs);
    rates.throttledUntilMs = nowMs + throttleMs;
  }

  report(nowMs: number): Pick<TrafficReport, 'quotas' | 'untrackedRequests'> {
    this.sweep(nowMs);
    const quotas = Array.from(this.entries, ([sharedBy, rates]): QuotaUse => {
      const [key, user, clientId] = JSON.parse(sharedBy) as [string, string | null, string | null];
      const requests = rates.requests.sum(nowMs);
      return {
        key,
        user: user ?? '',
        clientId: clientId ?? '',
        perSecond: rates.used.perSecond(nowMs),
        requests: Math.max(1, requests),
        throttleMs: requests > 0 ? rates.throttleMs.sum(nowMs) : rates.throttledUntilMs - nowMs,
      };
    });
    return { quotas, untrackedRequests: this.untrackedRequests };
  }

  private add(sharedBy: string, isThrottled: boolean, nowMs: number): Rates | undefined {
    if (nowMs - this.sweptMs >= sweepIntervalMs) this.sweep(nowMs);
    if (this.entries.size >= (isThrottled ? 2 : 1) * maxEntries || sharedBy.length > maxKeyLength) return undefined;
    const rate = () => new RecentRate(nowMs);
    const rates = { used: rate(), requests: rate(), throttleMs: rate(), throttledUntilMs: 0 };
    this.entries.set(sharedBy, rates);
    return rates;
  }

  /** A client sends nothing while it is throttled, but must stay visible. */
  private sweep(nowMs: number): void {
    this.sweptMs = nowMs;
    for (const [sharedBy, { requests, throttledUntilMs }] of this.entries)
      if (requests.sum(nowMs) === 0 && throttledUntilMs <= nowMs) this.entries.delete(sharedBy);
  }
}
