import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { PartitionRequest } from '../../broker/partition-requests.ts';
import { topicNameHashOfString } from '../../metadata/columns/placement.ts';
import type { ShardPlacement, Slot } from '../../metadata/columns/shard-placement.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';

type ResponseCallback = (responses: unknown) => void;

export interface RoutedRequestsOptions {
  readonly self: ThreadIndex;
  readonly placement: ShardPlacement;
  readonly clock: Clock;
  readonly requests: ShardRequests;
  respondLocally(request: PartitionRequest, respond: ResponseCallback): void;
}

/**
 * Hides handoffs from requests about partitions. A request waits while one of its partitions is being handed off, and
 * items whose owner has changed are forwarded to the new one.
 */
export class RoutedRequests {
  private readonly options: RoutedRequestsOptions;
  private readonly pending = new Set<readonly Slot[]>();

  constructor(options: RoutedRequestsOptions) {
    this.options = options;
  }

  /** The slots of the requests that this shard is serving. */
  busySlots(): Slot[] {
    return [...this.pending].flat();
  }

  respond(request: PartitionRequest, respond: ResponseCallback): void {
    const { placement, clock, self } = this.options;
    const slots = request.items.map((item) =>
      'row' in item
        ? placement.slotOfRow(item.row)
        : placement.slotOf(topicNameHashOfString(item.topic), item.partition),
    );
    const owners = slots.map((slot) => placement.settledOwnerOf(slot));
    if (owners.includes(-1)) clock.schedule(handoffLimits.retryMs, () => this.respond(request, respond));
    else if (owners.some((owner) => owner !== self)) this.forwardToOwners(request, owners, respond);
    else {
      this.pending.add(slots);
      this.options.respondLocally(request, (responses) => {
        this.pending.delete(slots);
        respond(responses);
      });
    }
  }

  /**
   * Waits for any handoff of the partition to finish. If this shard is then the owner, it remains so until `serve`
   * calls `ended`.
   */
  ifOwned(
    name: { readonly topic: string; readonly partition: number },
    serve: (ended: () => void) => void,
    otherwise: (owner: ThreadIndex) => void,
  ): void {
    const { placement, clock, self } = this.options;
    const slots = [placement.slotOf(topicNameHashOfString(name.topic), name.partition)];
    const owner = placement.settledOwnerOf(slots[0]);
    if (owner === -1) clock.schedule(handoffLimits.retryMs, () => this.ifOwned(name, serve, otherwise));
    else if (owner !== self) otherwise(owner);
    else {
      this.pending.add(slots);
      serve(() => this.pending.delete(slots));
    }
  }

  private forwardToOwners(request: PartitionRequest, owners: readonly ThreadIndex[], respond: ResponseCallback): void {
    const byOwner = Map.groupBy(owners.keys(), (index) => owners[index]!);
    const responses: unknown[] = new Array(owners.length);
    let left = byOwner.size;
    let hasOwnerDied = false;
    for (const [owner, indexes] of byOwner) {
      const items = indexes.map((index) => request.items[index]);
      this.options.requests.ask(owner, { ...request, items } as PartitionRequest, (given) => {
        if (given === undefined) hasOwnerDied = true;
        else for (const [at, index] of indexes.entries()) responses[index] = given[at];
        if (--left === 0) respond(hasOwnerDied ? undefined : responses);
      });
    }
  }
}
