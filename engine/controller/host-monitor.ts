import type { NodeId, Offset } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { OpenProbeConnection } from '../base/host-line.ts';
import type { Logger } from '../base/logger.ts';
import { sameList } from '../metadata/image/partition-state.ts';
import type { BrokerState, ControllerState, Endpoint } from '../metadata/image/states.ts';
import { maxMonitoredHosts, type SilentHost, silentHostsFeature } from '../protocol/silent-hosts.ts';
import { type HostState, MonitoredHost } from './monitored-host.ts';

export interface HostMonitorOptions {
  /** This node, which need not be monitored. */
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly openLine: OpenProbeConnection;
  /** millrace.host.silence.ms */
  readonly silenceMs: number;
  /** The endpoint by which nodes reach the broker; undefined if that is not known. */
  endpointOf(broker: BrokerState): Endpoint | undefined;
  /** Called with the brokers whose hosts are unreachable, whenever that set changes. */
  changed(ids: readonly NodeId[]): void;
}

/** The part of the host monitor that other parts of a node use. */
export type SilentHosts = Pick<HostMonitor, 'silenceMs' | 'silent'>;

/** Monitors the hosts of all other unfenced brokers, on every node. */
export class HostMonitor {
  private readonly options: HostMonitorOptions;
  private readonly monitored = new Map<NodeId, { readonly epoch: Offset; readonly host: MonitoredHost }>();
  /** The hosts that have been logged as monitored. */
  private readonly seen = new Set<NodeId>();
  private reported: readonly NodeId[] = [];
  private isClosed = false;

  constructor(options: HostMonitorOptions) {
    this.options = options;
  }

  get silenceMs(): number {
    return this.options.silenceMs;
  }

  silent(): SilentHost[] {
    return [...this.monitored].filter(([, { host }]) => host.isSilent).map(([id, { epoch }]) => ({ id, epoch }));
  }

  /**
   * The unreachable hosts to report in a heartbeat. Empty unless the controller has registered support for such
   * reports.
   */
  reportableTo(controller: ControllerState | undefined): SilentHost[] {
    return controller?.features.some(({ name }) => name === silentHostsFeature.name) === true ? this.silent() : [];
  }

  /** Updates the monitored hosts to match the current brokers. */
  update(brokers: ReadonlyMap<NodeId, BrokerState>): void {
    if (this.isClosed) return;
    for (const [id, { epoch, host }] of this.monitored) {
      const broker = brokers.get(id);
      if (broker?.epoch === epoch && !broker.fenced) continue;
      host.close();
      this.monitored.delete(id);
      this.seen.delete(id);
    }
    for (const broker of brokers.values()) {
      if (!broker.fenced && broker.id !== this.options.nodeId && !this.monitored.has(broker.id)) this.monitor(broker);
    }
    this.report();
  }

  close(): void {
    this.isClosed = true;
    for (const { host } of this.monitored.values()) host.close();
    this.monitored.clear();
  }

  private monitor(broker: BrokerState): void {
    const { clock, openLine, silenceMs } = this.options;
    const endpoint = this.options.endpointOf(broker);
    if (endpoint === undefined || this.monitored.size >= maxMonitoredHosts) return;
    const changed = (state: HostState, before: HostState): void => this.hostChanged(broker, state, before);
    const host = new MonitoredHost({ endpoint, clock, openLine, silenceMs, changed });
    this.monitored.set(broker.id, { epoch: broker.epoch, host });
  }

  private hostChanged({ id: brokerId, epoch }: BrokerState, state: HostState, before: HostState): void {
    const { logger } = this.options;
    if (state === 'silent') logger.warn({ brokerId, epoch }, 'the host of a broker is unreachable');
    else if (state === 'reachable' && (before === 'silent' || !this.seen.has(brokerId))) {
      this.seen.add(brokerId);
      const level = before === 'silent' ? 'info' : 'debug';
      logger[level]({ brokerId, epoch }, 'the host of a broker is reachable, and is being monitored');
    }
    this.report();
  }

  private report(): void {
    const ids = this.silent().map(({ id }) => id);
    if (sameList(ids, this.reported)) return;
    this.reported = ids;
    this.options.changed(ids);
  }
}
