import type { NodeId, Offset } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { OpenLine } from '../base/host-line.ts';
import type { Logger } from '../base/logger.ts';
import { sameList } from '../metadata/image/partition-state.ts';
import type { BrokerState, ControllerState, Endpoint } from '../metadata/image/states.ts';
import { maxWatchedHosts, type SilentHost, silentHostsFeature } from '../protocol/silent-hosts.ts';
import { type HostState, WatchedHost } from './watched-host.ts';

export interface HostWatchOptions {
  /** This node, which need not be monitored. */
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly openLine: OpenLine;
  /** millrace.host.silence.ms */
  readonly silenceMs: number;
  /** The endpoint by which nodes reach the broker; undefined if that is not known. */
  endpointOf(broker: BrokerState): Endpoint | undefined;
  /** A host became silent, or is no longer. Gets the brokers whose hosts are silent now. */
  changed(ids: readonly NodeId[]): void;
}

/** The part of the host monitor that other parts of a node use. */
export type SilentHosts = Pick<HostWatch, 'silenceMs' | 'silent'>;

/** Monitors the hosts of all other unfenced brokers, on every node. */
export class HostWatch {
  private readonly options: HostWatchOptions;
  private readonly watched = new Map<NodeId, { readonly epoch: Offset; readonly host: WatchedHost }>();
  /** The hosts that have been logged as monitored. */
  private readonly seen = new Set<NodeId>();
  private told: readonly NodeId[] = [];
  private isClosed = false;

  constructor(options: HostWatchOptions) {
    this.options = options;
  }

  get silenceMs(): number {
    return this.options.silenceMs;
  }

  silent(): SilentHost[] {
    return [...this.watched].filter(([, { host }]) => host.isSilent).map(([id, { epoch }]) => ({ id, epoch }));
  }

  /** What a heartbeat tells this controller: nothing, unless it has registered that it understands it. */
  toldTo(controller: ControllerState | undefined): SilentHost[] {
    return controller?.features.some(({ name }) => name === silentHostsFeature.name) === true ? this.silent() : [];
  }

  /** Takes the current brokers. */
  update(brokers: ReadonlyMap<NodeId, BrokerState>): void {
    if (this.isClosed) return;
    for (const [id, { epoch, host }] of this.watched) {
      const broker = brokers.get(id);
      if (broker?.epoch === epoch && !broker.fenced) continue;
      host.close();
      this.watched.delete(id);
      this.seen.delete(id);
    }
    for (const broker of brokers.values()) {
      if (!broker.fenced && broker.id !== this.options.nodeId && !this.watched.has(broker.id)) this.watch(broker);
    }
    this.tell();
  }

  close(): void {
    this.isClosed = true;
    for (const { host } of this.watched.values()) host.close();
    this.watched.clear();
  }

  private watch(broker: BrokerState): void {
    const { clock, openLine, silenceMs } = this.options;
    const endpoint = this.options.endpointOf(broker);
    if (endpoint === undefined || this.watched.size >= maxWatchedHosts) return;
    const changed = (state: HostState, before: HostState): void => this.hostChanged(broker, state, before);
    const host = new WatchedHost({ endpoint, clock, openLine, silenceMs, changed });
    this.watched.set(broker.id, { epoch: broker.epoch, host });
  }

  private hostChanged({ id: brokerId, epoch }: BrokerState, state: HostState, before: HostState): void {
    const { logger } = this.options;
    if (state === 'silent') logger.warn({ brokerId, epoch }, 'the host of a broker is unreachable');
    else if (state === 'answering' && (before === 'silent' || !this.seen.has(brokerId))) {
      this.seen.add(brokerId);
      logger.info({ brokerId, epoch }, 'the host of a broker is reachable, and is being monitored');
    }
    this.tell();
  }

  private tell(): void {
    const ids = this.silent().map(({ id }) => id);
    if (sameList(ids, this.told)) return;
    this.told = ids;
    this.options.changed(ids);
  }
}
