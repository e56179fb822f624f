import type { Clock } from '../../base/clock.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { ProduceCall, ProducePort } from '../../broker/ports.ts';
import type { ShardPlacement, Slot } from '../../metadata/columns/shard-placement.ts';
import { produceEntry, produceEntryWords } from '../../protocol/produce-entry.ts';

/**
 * Resolves the owner of each Produce batch at send time, and holds the request while any of its partitions is being
 * handed off. No request overtakes a held one for the same partition.
 */
export class RoutedProduce implements ProducePort {
  private readonly router: ProducePort;
  private readonly placement: ShardPlacement;
  private readonly clock: Clock;
  private held: (() => void)[] = [];
  private readonly heldSlots = new Set<Slot>();

  constructor(router: ProducePort, placement: ShardPlacement, clock: Clock) {
    this.router = router;
    this.placement = placement;
    this.clock = clock;
  }

  start(call: ProduceCall, resume: () => void): boolean {
    if (this.placement.version === 0 || this.route(call)) return this.router.start(call, resume);
    for (let index = 0; index < call.count; index++) this.heldSlots.add(this.slotOf(call, index));
    if (this.held.push(resume) === 1) this.clock.schedule(handoffLimits.retryMs, () => this.retry());
    return false;
  }

  private route(call: ProduceCall): boolean {
    for (let index = 0; index < call.count; index++) {
      const slot = this.slotOf(call, index);
      const owner = this.placement.settledOwnerOf(slot);
      if (owner === -1 || (this.held.length > 0 && this.heldSlots.has(slot))) return false;
      call.shards[index] = owner;
    }
    return true;
  }

  private slotOf({ words }: ProduceCall, index: number): Slot {
    return this.placement.slotOfRow(words[index * produceEntryWords + produceEntry.row]!);
  }

  private retry(): void {
    const { held } = this;
    this.held = [];
    this.heldSlots.clear();
    for (const resume of held) resume();
  }
}
