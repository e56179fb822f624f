import type { GroupRecord } from '#engine/groups/group-records.ts';
import { GroupMachine } from '#engine/groups/machine.ts';
import type { GroupMachineOptions } from '#engine/groups/types.ts';
import type { Moment } from '#engine/protocol/topic-machine.ts';
import { consumerConfig, defaultSettings, FakeGroupTopics } from '../../../support/clients/fake-group-topics.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

/** A group state machine with its clock, log and topics. */
export abstract class MachineRun {
  readonly log: GroupRecord[] = [];
  readonly topics = new FakeGroupTopics();
  readonly logger = new MemoryLogger();
  abstract machine: GroupMachine;
  nowMs = 0;
  /** The initial wall clock time. */
  wallStartMs = 1_000_000;
  protected ids = 0;

  /** Takes the machine's effects. */
  protected abstract settle(): void;

  get now(): Moment {
    return { monotonicMs: this.nowMs, wallMs: this.wallStartMs + this.nowMs };
  }

  /** Advances time from one deadline to the next. */
  advance(ms: number): void {
    const end = this.nowMs + ms;
    while (this.machine.nextDeadlineMs <= end) {
      this.nowMs = Math.max(this.nowMs, this.machine.nextDeadlineMs);
      this.machine.advance(this.now);
      this.settle();
    }
    this.nowMs = end;
  }

  /** Loads a new state machine from the log. Only the first `committed` records are known to be committed. */
  protected load(
    options: Pick<GroupMachineOptions, 'config'> & Partial<GroupMachineOptions>,
    committed = this.log.length,
  ): GroupMachine {
    const machine = new GroupMachine({
      logger: this.logger,
      newUuid: () => String(++this.ids),
      newMemberId: () => String(++this.ids),
      topics: this.topics,
      consumerConfig: () => consumerConfig,
      settings: () => defaultSettings,
      count: () => {},
      ...options,
    });
    for (const [offset, record] of this.log.entries()) {
      if (offset === committed) machine.beginTail();
      machine.replay(record, offset, null);
    }
    machine.loaded(this.now);
    return machine;
  }
}

/** Runs 300 steps per seed, and then finishes the run. */
export function runSeeds(count: number, begin: (seed: number) => { step(): void; finish(): void }): void {
  for (const seed of freshSeeds(count)) {
    const run = begin(seed);
    try {
      for (let step = 0; step < 300; step++) run.step();
      run.finish();
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
}
