import type { NodeId, Offset } from '../base/brands.ts';
import type { BrokerState } from '../metadata/image/states.ts';
import type { SilentHost } from '../protocol/silent-hosts.ts';

/** The active controller's own observations. */
export interface LocalView {
  readonly nowMs: number;
  readonly brokers: readonly BrokerState[];
  /** The hosts that this node cannot reach. */
  readonly silent: readonly SilentHost[];
  /** How long ago the broker last fetched the metadata log; Infinity if it never did from this controller. */
  msSinceFetch(id: NodeId): number;
}

interface Report {
  readonly epoch: Offset;
  readonly atMs: number;
  readonly silent: readonly SilentHost[];
}

/**
 * A broker that returns with the same registration was fenced by mistake. For this long, only its session timeout
 * applies.
 */
export const distrustMs = 300_000;

function includesBroker(hosts: readonly SilentHost[], { id, epoch }: BrokerState): boolean {
  return hosts.some((host) => host.id === id && host.epoch === epoch);
}

/**
 * Decides whether a broker's host is unreachable. That requires that the host does not respond to the controller, that
 * the broker has been silent for just as long, and that a majority of the nodes cannot reach the host either. The nodes
 * are the unfenced brokers and the controller. They include the suspected broker and any that report nothing, so
 * neither a single node nor the smaller side of a network partition is ever a majority.
 */
export class Witnesses {
  private readonly nodeId: NodeId;
  private readonly silenceMs: number;
  /** The last heartbeat of each broker. */
  private readonly reports = new Map<NodeId, Report>();
  private readonly fenced = new Map<NodeId, { readonly epoch: Offset; readonly atMs: number }>();

  constructor(nodeId: NodeId, silenceMs: number) {
    this.nodeId = nodeId;
    this.silenceMs = silenceMs;
  }

  /** Replaces the broker's previous report with that of its latest heartbeat. */
  heard(id: NodeId, epoch: Offset, silent: readonly SilentHost[], nowMs: number): void {
    this.reports.set(id, { epoch, atMs: nowMs, silent });
  }

  /** Records that the broker was fenced because its host is unreachable. */
  recordFenced({ id, epoch }: BrokerState, nowMs: number): void {
    this.fenced.set(id, { epoch, atMs: nowMs });
  }

  /** Forgets brokers that are no longer registered. */
  keepOnly(isRegistered: (id: NodeId) => boolean): void {
    for (const known of [this.reports, this.fenced])
      for (const id of known.keys()) if (!isRegistered(id)) known.delete(id);
  }

  unreachable(view: LocalView): BrokerState[] {
    const others = view.brokers.filter(({ id, fenced }) => !fenced && id !== this.nodeId);
    return others.filter((broker) => {
      if (!includesBroker(view.silent, broker)) return false;
      if (this.hasRecentContact(broker, view) || this.hasReturned(broker, view.nowMs)) return false;
      const witnesses = others.filter((other) => other !== broker && this.reportsSilent(other, broker, view.nowMs));
      return 2 * (witnesses.length + 1) > others.length + 1;
    });
  }

  private hasRecentContact(broker: BrokerState, view: LocalView): boolean {
    return this.recentReport(broker, view.nowMs) !== undefined || view.msSinceFetch(broker.id) < this.silenceMs;
  }

  private hasReturned({ id, epoch }: BrokerState, nowMs: number): boolean {
    const last = this.fenced.get(id);
    return last?.epoch === epoch && nowMs - last.atMs < distrustMs;
  }

  private reportsSilent(witness: BrokerState, broker: BrokerState, nowMs: number): boolean {
    return includesBroker(this.recentReport(witness, nowMs)?.silent ?? [], broker);
  }

  private recentReport({ id, epoch }: BrokerState, nowMs: number): Report | undefined {
    const report = this.reports.get(id);
    return report?.epoch === epoch && nowMs - report.atMs < this.silenceMs ? report : undefined;
  }
}
