import { setImmediate } from 'node:timers';
import type { Listener } from '../base/transport.ts';
import { ControllerListener } from '../controller-access/listener/controller-listener.ts';
import type { ControllerServices } from '../controller-access/listener/controller-services.ts';
import { systemClock } from '../io/clock.ts';
import { freeAddress } from '../io/net/bind-addresses.ts';
import { listen } from '../io/net/listener.ts';
import type { ThreadTls } from '../io/net/thread-tls.ts';
import type { Metrics } from '../metrics/metrics.ts';

const idleCheckMs = 1000;

/** The sockets of the controller's listeners, which the coordinator serves itself. */
export class ControllerSockets {
  private readonly services: ControllerServices;
  private readonly tls: ThreadTls;
  private readonly controllerListener: ControllerListener;
  private listeners: readonly Listener[] = [];
  private timer: NodeJS.Timeout | undefined;

  constructor(services: ControllerServices, tls: ThreadTls, metrics: Metrics, fatal: (error: unknown) => void) {
    this.services = services;
    this.tls = tls;
    this.controllerListener = new ControllerListener({
      services,
      clock: systemClock,
      defer: setImmediate,
      metrics,
      fatal,
    });
  }

  /** Rejects with BindError. */
  async listen(): Promise<void> {
    const { config, logger } = this.services;
    const bound = config.controllerListeners.map(async (endpoint) => ({
      ...endpoint,
      host: await freeAddress(endpoint, config.listeners),
    }));
    this.listeners = await Promise.all(
      (await Promise.all(bound)).map(({ listener, host, port }) =>
        listen({
          host,
          port,
          tls: this.tls.serverOf(listener),
          accept: (transport) => this.controllerListener.accept(transport, listener),
          failed: (error) => logger.warn({ err: error, listener }, 'a connection could not be accepted'),
        }),
      ),
    );
    this.timer = setInterval(() => this.controllerListener.tick(), idleCheckMs);
  }

  close(): void {
    clearInterval(this.timer);
    for (const listener of this.listeners) listener.close(() => {});
    this.listeners = [];
    this.controllerListener.close();
  }
}
