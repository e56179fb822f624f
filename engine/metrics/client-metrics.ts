import type { ClientPush } from '../protocol/client-push.ts';
import type { Label, MetricFamily } from './exposition.ts';

/** One data point of a push, with its own and its resource's attributes. */
export interface PushedPoint {
  readonly name: string;
  readonly attributes: readonly Label[];
  readonly value: number;
  /** Whether the point is a monotonic sum. */
  readonly isCounter: boolean;
  /** Whether the value is the change since the last push. */
  readonly isDelta: boolean;
}

export const clientMetricLimits = {
  /** Further points of a push are left out. */
  points: 2000,
  /** Further attributes of a point are left out. */
  attributes: 16,
  /** A series is dropped if the combined length of its name and labels exceeds this. */
  seriesLength: 1200,
  /** A client's metrics stay for three of its intervals, and at least this long. */
  keptMs: 60_000,
} as const;

interface Series {
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly labels: readonly Label[];
  readonly value: number;
}

interface KnownClient {
  readonly user: string;
  readonly series: ReadonlyMap<string, Series>;
  readonly goneAtMs: number;
}

const help = 'Pushed by a client (KIP-714).';
/** Labels with a special meaning in Prometheus. */
const reservedLabels: ReadonlySet<string> = new Set(['le', 'quantile', 'job', 'instance']);

/** The latest metrics pushed by each client, with deltas accumulated. */
export class ClientMetrics {
  /** A push is `partial` if limits caused some of its metrics to be dropped. */
  readonly pushes = { accepted: 0, partial: 0, unreadable: 0 };
  private readonly maxSeries: number;
  private readonly read: (bytes: Uint8Array) => readonly PushedPoint[] | null;
  private readonly clients = new Map<string, KnownClient>();
  private seriesCount = 0;
  private readonly seriesOfUser = new Map<string, number>();
  private expiredAtMs = Number.NEGATIVE_INFINITY;

  /** `read` returns null for a malformed payload. */
  constructor(maxSeries: number, read: (bytes: Uint8Array) => readonly PushedPoint[] | null) {
    this.maxSeries = maxSeries;
    this.read = read;
  }

  take(push: ClientPush, nowMs: number): void {
    const points = this.read(push.metrics)?.filter(({ name }) => isSubscribed(name, push));
    if (points === undefined) {
      this.pushes.unreadable += 1;
      return;
    }
    if (nowMs - this.expiredAtMs >= 1000) this.expire(nowMs);
    // With the user in the key, a client cannot replace the metrics of another user's client.
    const key = `${push.instanceId} ${push.user}`;
    const before = this.clients.get(key)?.series;
    this.forget(key);
    this.makeRoom(push.user, Math.min(clientMetricLimits.points, points.length));
    const room = Math.min(clientMetricLimits.points, this.maxSeries - this.seriesCount);
    const series = new Map<string, Series>();
    let isPartial = points.length > room;
    for (const point of points.slice(0, room)) {
      const next = seriesOf(point, push);
      const id = JSON.stringify([next.name, next.labels]);
      const earlier = point.isDelta ? (before?.get(id)?.value ?? 0) : 0;
      if (id.length > clientMetricLimits.seriesLength) isPartial = true;
      else series.set(id, { ...next, value: earlier + next.value });
    }
    this.pushes[isPartial ? 'partial' : 'accepted'] += 1;
    if (series.size === 0) return;
    const keptMs = Math.max(clientMetricLimits.keptMs, push.isLast ? 0 : 3 * push.intervalMs);
    this.clients.set(key, { user: push.user, series, goneAtMs: nowMs + keptMs });
    this.count(push.user, series.size);
  }

  /** A metric name can have only one type, so the first wins if clients use it for both a counter and a gauge. */
  families(nowMs: number): MetricFamily[] {
    this.expire(nowMs);
    const families = new Map<string, MetricFamily>();
    for (const { series } of this.clients.values()) {
      for (const { name, type, labels, value } of series.values()) {
        const stem = name.replace(/(_total|_created)+$/, '');
        const family = families.get(stem) ?? { name, type, help, samples: [] };
        families.set(stem, family);
        if (family.name === name && family.type === type) family.samples.push({ suffix: '', labels, value });
      }
    }
    return [...families.values()];
  }

  private expire(nowMs: number): void {
    this.expiredAtMs = nowMs;
    for (const [key, { goneAtMs }] of this.clients) if (goneAtMs <= nowMs) this.forget(key);
  }

  private forget(key: string): void {
    const client = this.clients.get(key);
    if (client !== undefined) this.count(client.user, -client.series.size);
    this.clients.delete(key);
  }

  private count(user: string, added: number): void {
    const own = (this.seriesOfUser.get(user) ?? 0) + added;
    if (own === 0) this.seriesOfUser.delete(user);
    else this.seriesOfUser.set(user, own);
    this.seriesCount += added;
  }

  /** If the table is full, evicts the oldest pushes of users above their fair share for a user below it. */
  private makeRoom(user: string, wanted: number): void {
    const share = this.maxSeries / (this.seriesOfUser.size + (this.seriesOfUser.has(user) ? 0 : 1));
    const entitled = Math.min(wanted, Math.floor(share) - (this.seriesOfUser.get(user) ?? 0));
    for (const [key, client] of this.clients) {
      if (this.maxSeries - this.seriesCount >= entitled) return;
      if (this.seriesOfUser.get(client.user)! > share) this.forget(key);
    }
  }
}

function isSubscribed(name: string, { subscribed }: ClientPush): boolean {
  return subscribed.some((prefix) => prefix === '*' || name.startsWith(prefix));
}

/** The prefix keeps clients from posing as the node, and the broker's labels come before those of the client. */
function seriesOf({ name: given, attributes, value, isCounter }: PushedPoint, push: ClientPush): Series {
  const plain = sanitizeName(given);
  const prefixed = plain.startsWith('org_apache_kafka_') ? plain : `client_${plain}`;
  const labels = new Map([
    ['client_id', push.clientId],
    ['client_instance_id', push.instanceId],
    ['user', push.user],
  ]);
  for (const [key, text] of attributes.slice(0, clientMetricLimits.attributes)) {
    const label = sanitizeName(key).replace(/^[\d_]+/, '');
    if (label !== '' && text !== '' && !labels.has(label) && !reservedLabels.has(label)) labels.set(label, text);
  }
  return {
    name: isCounter && !prefixed.endsWith('_total') ? `${prefixed}_total` : prefixed,
    type: isCounter ? 'counter' : 'gauge',
    labels: [...labels].sort(([a], [b]) => (a < b ? -1 : 1)),
    value,
  };
}

const sanitizeName = (text: string): string => text.replace(/\W/g, '_');
