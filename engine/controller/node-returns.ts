import type { Uuid } from '../base/brands.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import type { BrokerState, ControllerState } from '../metadata/image/states.ts';

/**
 * When each running process came into service: a broker when it was unfenced, and a controller when it registered.
 * Standby controllers note this too, so it survives a failover. One that has just started takes all nodes for new.
 */
export class NodeReturns {
  private brokers: ReadonlyMap<Uuid, number> = new Map();
  private controllers: ReadonlyMap<Uuid, number> = new Map();

  update(image: Pick<CommittedView, 'brokers' | 'controllers'>, nowMs: number): void {
    const noted = (known: ReadonlyMap<Uuid, number>, nodes: readonly { readonly incarnationId: Uuid }[]) =>
      new Map(nodes.map(({ incarnationId }) => [incarnationId, known.get(incarnationId) ?? nowMs]));
    const served = [...image.brokers.values()].filter((each) => !each.fenced || this.brokers.has(each.incarnationId));
    this.brokers = noted(this.brokers, served);
    this.controllers = noted(this.controllers, [...image.controllers.values()]);
  }

  /** How long a process has been back; 0 if that is not committed yet, and Infinity if it is not in service. */
  msSinceReturn(broker: BrokerState | undefined, controller: ControllerState | undefined, nowMs: number): number {
    if (broker?.fenced === false) return nowMs - (this.brokers.get(broker.incarnationId) ?? nowMs);
    if (controller !== undefined) return nowMs - (this.controllers.get(controller.incarnationId) ?? nowMs);
    return Number.POSITIVE_INFINITY;
  }
}
