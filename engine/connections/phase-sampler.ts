import type { Clock } from '../base/clock.ts';
import type { phasedApis } from '../metrics/cell-layout.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { Exchange } from '../net/exchange.ts';
import { apiKey } from '../protocol/generated/api-rows.js';

type PhasedApi = (typeof phasedApis)[number];

/** For each API. Timing every request would add five readings of the clock to it. */
const sampleIntervalMs = 20;

/** Times the phases of some requests, which correspond to those of Apache Kafka's RequestMetrics. */
export class PhaseSampler {
  private readonly nowMs: () => number;
  private readonly metrics: Metrics;
  /** By API key. */
  private readonly nextSampleMs = new Float64Array(apiKey.Metadata + 1);
  private readonly beingSent: { readonly api: PhasedApi; readonly sinceMs: number }[] = [];

  constructor(clock: Clock, metrics: Metrics) {
    this.nowMs = () => clock.monotonicMs();
    this.metrics = metrics;
  }

  /** Call this before the request's handler. */
  starting(exchange: Exchange): void {
    const { apiKey: key, startedAtMs } = exchange;
    if (key > apiKey.Metadata || key === apiKey.ListOffsets || startedAtMs < this.nextSampleMs[key]) return;
    const { nowMs } = this;
    exchange.phases = { nowMs, startedMs: nowMs(), handledMs: 0, respondedMs: 0 };
  }

  /** Call this when the handler has returned. */
  started({ phases, apiKey: key }: Exchange): void {
    if (phases === undefined) return;
    phases.handledMs = this.nowMs();
    this.nextSampleMs[key] = phases.handledMs + sampleIntervalMs;
  }

  sending(exchange: Exchange): void {
    if (exchange.phases === undefined) return;
    const { startedMs, handledMs, respondedMs } = exchange.phases;
    const [readyMs, sinceMs] = [Math.max(handledMs, respondedMs), this.nowMs()];
    for (const api of apisOf(exchange)) {
      this.metrics.countTime(`${api} local`, handledMs - startedMs);
      this.metrics.countTime(`${api} remote`, readyMs - handledMs);
      this.metrics.countTime(`${api} responsequeue`, sinceMs - readyMs);
      this.beingSent.push({ api, sinceMs });
    }
  }

  /** A connection has written its responses. */
  sent(): void {
    if (this.beingSent.length === 0) return;
    for (const { api, sinceMs } of this.beingSent.splice(0))
      this.metrics.countTime(`${api} responsesend`, this.nowMs() - sinceMs);
  }
}

function apisOf({ apiKey: key, isFromReplica }: Exchange): PhasedApi[] {
  if (key === apiKey.Fetch) return ['Fetch', isFromReplica ? 'FetchFollower' : 'FetchConsumer'];
  return [key === apiKey.Produce ? 'Produce' : 'Metadata'];
}
