import { assert } from '../base/assert.ts';
import type { ThreadIndex } from '../base/brands.ts';
import { type ShardPlacement, type Slot, slotState } from '../metadata/columns/shard-placement.ts';
import type { HandoffCommand, HandoffReport } from '../shard/handoff/handoff-messages.ts';

export interface HandoffsOptions {
  readonly placement: ShardPlacement;
  send(shard: ThreadIndex, command: HandoffCommand): void;
  /** Stops publishing metadata, and calls back when all shards have applied what was published. */
  pausePublisher(paused: () => void): void;
  resumePublisher(): void;
}

interface Handoff {
  readonly from: ThreadIndex;
  /** The destination shard, which reverts to the old owner if the new one dies. */
  to: ThreadIndex;
  readonly slots: readonly Slot[];
  /** pausing: nothing has changed yet. releasing: slots are draining. adopting: the old owner has finished. */
  phase: 'pausing' | 'releasing' | 'adopting';
  /** Slots that were sent to a shard which has not adopted them yet. */
  readonly sent: Set<Slot>;
  movedSlots: number;
  readonly done: (movedSlots: number) => void;
}

/**
 * The coordinator's part of handoffs, one at a time. A slot goes from settled to draining (set here), then either back
 * to settled or into transit (set by its owner), and is settled by the shard that adopts it.
 *
 * Invariants: at most one shard serves a slot; no metadata is published while a slot is not settled; and between
 * handoffs every slot is settled. If a shard dies, its slots are settled on its successor, which recovers their logs.
 */
export class Handoffs {
  private readonly options: HandoffsOptions;
  private current: Handoff | undefined;
  /** Shards that died and whose successors are not ready yet. */
  private readonly down = new Set<ThreadIndex>();

  constructor(options: HandoffsOptions) {
    this.options = options;
  }

  get isInProgress(): boolean {
    return this.current !== undefined;
  }

  /** Hands off those of the slots that `from` owns and can release. */
  begin(from: ThreadIndex, to: ThreadIndex, wanted: readonly Slot[], done: (movedSlots: number) => void): void {
    const { placement, send } = this.options;
    assert(this.current === undefined, 'handoff: another one is under way');
    assert(from !== to && Math.max(from, to) < placement.runningShards, 'handoff: it needs two running shards');
    const slots = [...new Set(wanted)].filter((slot) => placement.ownerOf(slot) === from);
    const handoff: Handoff = { from, to, slots, phase: 'pausing', sent: new Set(), movedSlots: 0, done };
    this.current = handoff;
    this.options.pausePublisher(() => {
      const mayBegin = this.down.size === 0 && slots.length > 0 && handoff.to !== from;
      handoff.phase = mayBegin ? 'releasing' : 'adopting';
      if (mayBegin) {
        for (const slot of slots) placement.assign(slot, from, slotState.draining);
        send(from, { kind: 'releaseSlots', slots });
      }
      this.endIfDone();
    });
  }

  reported(shard: ThreadIndex, report: Exclude<HandoffReport, { kind: 'trafficSampled' }>): void {
    const { current } = this;
    assert(current !== undefined, 'handoff: a report without a handoff');
    if (report.kind === 'slotsAdopted') {
      for (const slot of report.slots) assert(current.sent.delete(slot), 'handoff: a slot is adopted twice');
      if (shard !== current.from) current.movedSlots += report.slots.length;
    } else {
      assert(shard === current.from && current.phase === 'releasing', 'handoff: only the old owner releases');
      if (report.kind === 'releaseEnded') current.phase = 'adopting';
      else this.transferSlots(current, report);
    }
    this.endIfDone();
  }

  /** The shard's thread has ended. */
  died(shard: ThreadIndex): void {
    const { current } = this;
    const { placement } = this.options;
    this.down.add(shard);
    if (current === undefined) return;
    if (shard === current.to) current.to = current.from;
    if (current.phase === 'pausing') return;
    for (const slot of current.slots) {
      if (placement.ownerOf(slot) !== shard) continue;
      placement.assign(slot, shard, slotState.settled);
      current.sent.delete(slot);
    }
    if (shard === current.from) current.phase = 'adopting';
    this.endIfDone();
  }

  restarted(shard: ThreadIndex): void {
    this.down.delete(shard);
  }

  private transferSlots(
    { to, sent }: Handoff,
    { slots, replicas }: Extract<HandoffReport, { kind: 'slotsReleased' }>,
  ): void {
    for (const slot of slots) {
      this.options.placement.assign(slot, to, slotState.inTransit);
      sent.add(slot);
    }
    this.options.send(to, { kind: 'adoptSlots', slots, replicas });
  }

  private endIfDone(): void {
    const { current } = this;
    if (current?.phase !== 'adopting' || current.sent.size > 0) return;
    const { placement } = this.options;
    assert(
      current.slots.every((slot) => placement.settledOwnerOf(slot) >= 0),
      'handoff: a slot is left unsettled',
    );
    this.current = undefined;
    placement.countHandoffs(current.movedSlots, current.slots.length - current.movedSlots);
    this.options.resumePublisher();
    current.done(current.movedSlots);
  }
}
