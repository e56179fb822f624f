import { reasonOf } from '../base/failure-log.ts';
import { transportLimits } from '../base/io-limits.ts';
import { addressToBind, freeAddress, lockPort, sharesPort } from '../io/net/bind-addresses.ts';
import { probeBind } from '../io/net/bind-probe.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';
import { usesTls } from '../security/protocols.ts';
import type { ShardCommand, ShardListener, ShardReport } from '../shard/shard-task.ts';
import type { NodeOptions } from './node-options.ts';
import { isUnauthenticated, warnAboutAccess } from './supported.ts';
import type { TlsStores } from './tls-stores.ts';

/** The retry intervals for a restarted shard that cannot open its listeners, and for a listener added at runtime. */
const shardRetryMs = 250;
const listenerRetryMs = 5000;

export interface BrokerListenersOptions {
  readonly node: Pick<NodeOptions, 'config' | 'logger' | 'ports'>;
  readonly stores: Pick<TlsStores, 'effective' | 'materials' | 'settled'>;
  /** Whether several threads can listen on one port here. */
  readonly reusePort: boolean;
  readonly homeShards: number;
  send(shard: number, command: ShardCommand): void;
  broadcast(command: ShardCommand): void;
}

/** Decides which addresses the shards listen on, and follows the dynamic config `listeners`. */
export class BrokerListeners {
  private readonly options: BrokerListenersOptions;
  /** Only home shards listen. Without SO_REUSEPORT, one shard listens for all. */
  private readonly shards: number;
  private readonly open = new Map<ConfiguredEndpoint, ShardListener>();
  /** The listener that is being opened, and the shards that have not done so yet. */
  private opening: (PromiseWithResolvers<void> & { readonly name: string; readonly shards: Set<number> }) | undefined;
  /** Changes are made one after the other. Undefined unless the broker serves clients. */
  private changes: Promise<void> | undefined;
  private seen: TlsStores['effective'] | undefined;
  private retry: NodeJS.Timeout | undefined;
  private loggedReasons = new Set<string>();

  constructor(options: BrokerListenersOptions) {
    this.options = options;
    this.shards = options.reusePort ? options.homeShards : 1;
  }

  /** Rejects if a listener of the properties file cannot be bound. */
  async start(): Promise<void> {
    const { node, reusePort, stores } = this.options;
    const { brokerListeners } = node.config;
    if (!reusePort) node.ports?.release(brokerListeners);
    for (const endpoint of brokerListeners) {
      if (stores.effective.brokerListeners.includes(endpoint)) await this.add(endpoint);
    }
    this.changes = Promise.resolve();
    this.configChanged();
    await this.changes;
  }

  /** Call this when all shards have applied an image. */
  configChanged(): void {
    const { effective } = this.options.stores;
    if (this.changes === undefined || effective === this.seen) return;
    this.seen = effective;
    this.scheduleChange();
  }

  /** A shard was restarted or added. */
  attach(shard: number): void {
    if (shard >= this.shards || this.open.size === 0) return;
    const { originals, values } = this.options.node.config;
    // Kafka's default of 50 loses connections when many come at once.
    const isSet = originals.has('socket.listen.backlog.size');
    const backlog = isSet ? values.number('socket.listen.backlog.size') : transportLimits.backlog;
    this.options.send(shard, { kind: 'listen', listeners: [...this.open.values()], backlog });
  }

  reported(shard: number, report: Extract<ShardReport, { kind: 'listening' | 'listenFailed' }>): void {
    const opening = this.opening?.name === report.listener ? this.opening : undefined;
    if (report.kind === 'listening') {
      if (opening?.shards.delete(shard) === true && opening.shards.size === 0) opening.resolve();
    } else if (opening !== undefined) {
      opening.reject(Object.assign(new Error(report.message), { reason: report.reason }));
    } else if (this.open.values().some(({ name }) => name === report.listener)) {
      this.options.node.logger.error({ shard, reason: report.message }, 'a restarted shard cannot listen; retrying');
      setTimeout(() => this.attach(shard), shardRetryMs);
    }
  }

  close(): void {
    this.changes = undefined;
    this.open.clear();
    this.opening?.resolve();
    clearTimeout(this.retry);
  }

  private scheduleChange(): void {
    clearTimeout(this.retry);
    this.changes = this.changes?.then(() => this.change());
  }

  private async change(): Promise<void> {
    const { stores, node } = this.options;
    await stores.settled;
    const wanted = stores.effective.brokerListeners;
    for (const endpoint of this.open.keys()) {
      if (wanted.some((each) => isSame(each, endpoint))) continue;
      this.remove(endpoint);
      node.logger.info({ listener: endpoint.listener }, 'a listener was removed');
    }
    const reasons = new Set<string>();
    for (const endpoint of wanted) {
      if (this.changes === undefined || this.open.keys().some((each) => isSame(each, endpoint))) continue;
      const { listener, host, port } = endpoint;
      try {
        await this.add(endpoint);
        node.logger.info({ listener, host, port }, 'a listener was added');
        if (isUnauthenticated(stores.effective, endpoint)) warnAboutAccess(node.config, endpoint, node.logger);
      } catch (error) {
        this.remove(endpoint);
        const reason = reasonOf(error);
        if (!this.loggedReasons.has(reason))
          node.logger.error({ listener, reason }, 'a listener cannot be added; retrying');
        reasons.add(reason);
      }
    }
    this.loggedReasons = reasons;
    if (reasons.size > 0) this.retry = setTimeout(() => this.scheduleChange(), listenerRetryMs).unref();
  }

  private async add(endpoint: ConfiguredEndpoint): Promise<void> {
    const { node, stores, reusePort, broadcast } = this.options;
    const { listener: name } = endpoint;
    if (usesTls(endpoint.securityProtocol)) {
      const material = stores.materials.get(name);
      if (material === undefined) throw new Error(`listener ${name} has no usable certificate`);
      // The shards know the certificates of the properties file from their start.
      if (this.changes !== undefined) broadcast({ kind: 'certificates', listener: name, material });
    }
    const all = [...stores.effective.brokerListeners, ...node.config.controllerListeners];
    const isHeld = node.ports?.holds(endpoint) === true;
    using _lock = await lockPort(endpoint.port);
    const host = await (isHeld ? addressToBind : freeAddress)(endpoint, all);
    const port = endpoint.port === 0 ? await probeBind(host, 0) : endpoint.port;
    // Without SO_REUSEPORT, the kernel itself keeps other processes off the port.
    const isShared = reusePort && (this.shards > 1 || isHeld || sharesPort(endpoint, all));
    this.open.set(endpoint, { name, host, port, reusePort: isShared });
    const shards = new Set(Array.from({ length: this.shards }, (_, shard) => shard));
    this.opening = { ...Promise.withResolvers<void>(), name, shards };
    for (const shard of [...shards]) this.attach(shard);
    await this.opening.promise.finally(() => {
      this.opening = undefined;
    });
  }

  private remove(endpoint: ConfiguredEndpoint): void {
    if (this.open.delete(endpoint)) this.options.broadcast({ kind: 'closeListener', listener: endpoint.listener });
  }
}

function isSame(a: ConfiguredEndpoint, b: ConfiguredEndpoint): boolean {
  return (
    a.listener === b.listener && a.host === b.host && a.port === b.port && a.securityProtocol === b.securityProtocol
  );
}
