import type { Clock } from '../../base/clock.ts';
import { controllerListenerLimits } from '../../base/limits.ts';
import type { Transport, TransportEvents } from '../../base/transport.ts';
import { Dispatcher } from '../../broker/dispatch.ts';
import { Connections } from '../../connections/connections.ts';
import { ListenerSettingsCache } from '../../connections/listener-settings.ts';
import { noDynamicConfigs, resolveBroker } from '../../metadata/config/resolve.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import { ConnectionCounts } from '../../net/connection-counts.ts';
import { Pulse } from '../../threads/pulse.ts';
import type { ControllerServices } from './controller-services.ts';
import { controllerHandlers } from './controller-table.ts';
import { HeapIngress } from './heap-ingress.ts';

export interface ControllerListenerOptions {
  readonly services: ControllerServices;
  readonly clock: Clock;
  /** Runs a function after the pending events. */
  readonly defer: (run: () => void) => void;
  readonly fatal: (error: unknown) => void;
  /** Counters of this thread. */
  readonly metrics: Metrics;
}

/**
 * The connections of the controller's listeners. They have the same limits as brokers' listeners (size, number, idle
 * time, requests at once), but are counted separately: the controller stays reachable whatever clients do to a broker's
 * listeners.
 */
export class ControllerListener {
  readonly memory: HeapIngress;
  private readonly options: ControllerListenerOptions;
  private readonly connections: Connections;
  private readonly listeners: ListenerSettingsCache;
  private isTurnDue = false;

  constructor(options: ControllerListenerOptions) {
    this.options = options;
    const { services, clock } = options;
    const { values, maxConnectionsPerIpOverrides } = services.config;
    const effective = resolveBroker(services.config, noDynamicConfigs);
    this.listeners = new ListenerSettingsCache(() => effective);
    const requestTurn = (): void => this.requestTurn();
    this.memory = new HeapIngress(values.number('queued.max.request.bytes'), requestTurn);
    this.connections = new Connections({
      memory: this.memory,
      dispatcher: new Dispatcher({
        rows: controllerHandlers(services, options.metrics, clock),
        logger: services.logger,
      }),
      clock,
      logger: services.logger,
      metrics: options.metrics,
      counts: new ConnectionCounts(ConnectionCounts.allocate(1), 0, () => ({
        maxConnections: values.number('max.connections'),
        maxConnectionsPerIp: values.number('max.connections.per.ip'),
        perIpOverrides: maxConnectionsPerIpOverrides,
        ceiling: controllerListenerLimits.connections,
        keptForBrokers: 0,
        maxWaiting: controllerListenerLimits.connections,
      })),
      listenerLimit: (name) => this.listeners.of(name).maxConnections,
      pulse: new Pulse(Pulse.allocate(1), 0),
      requestsAtOnce: values.number('queued.max.requests'),
      idleMs: () => values.number('connections.max.idle.ms'),
      authorizer: services.authorizer,
      sasl: services.logins.sasl,
      isMemoryShort: () => this.memory.isShort,
      requestTurn,
    });
  }

  get size(): number {
    return this.connections.size;
  }

  accept(transport: Transport, listenerName: string): TransportEvents | null {
    return this.connections.accept(transport, this.listeners.of(listenerName));
  }

  /** Runs periodic work. Called about once a second. */
  tick(): void {
    this.connections.tick();
  }

  close(): void {
    this.connections.closeAll();
  }

  private requestTurn(): void {
    if (this.isTurnDue) return;
    this.isTurnDue = true;
    this.options.defer(() => {
      this.isTurnDue = false;
      try {
        this.connections.flush();
        this.memory.retryWaiting();
      } catch (error) {
        this.options.fatal(error);
      }
    });
  }
}
