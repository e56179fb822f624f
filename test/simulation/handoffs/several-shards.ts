import type { DirectoryId } from '#engine/base/brands.ts';
import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import { Handoffs } from '#engine/coordinator/handoff.ts';
import type { ShardPlacement } from '#engine/metadata/columns/shard-placement.ts';
import type { PublisherMessage } from '#engine/metadata/delta.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';
import type { LastStop } from '#engine/replica/common/broker-restart.ts';
import type { CheckpointFiles } from '#engine/replica/common/host.ts';
import type { HandoffCommand, HandoffReport } from '#engine/shard/handoff/handoff-messages.ts';
import { CleanerSlots } from '#engine/shard/partitions/cleaner-slots.ts';
import { MoveShares } from '#engine/shard/partitions/move-shares.ts';
import type { Shard } from '#engine/shard/shard.ts';
import { HeapBudget } from '#engine/shard/shard-ingress.ts';
import type { LinkDescription } from '#engine/threads/mesh.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import {
  type Coordinator,
  ShardFactory,
  type ShardThreads,
  type ThreadEnvironment,
  tickMs,
} from '../cluster/shard-threads.ts';
import type { NodeClock } from '../world/node-clock.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { StreamEnd } from '../world/stream.ts';

export interface ThreadOptions {
  readonly homeShards: number;
  readonly maxShards: number;
  readonly random: SeededRandom;
  /** Whether the log directory is new. */
  readonly isClean: boolean;
  startThread(): Pick<ThreadEnvironment, 'clock' | 'disk' | 'connect'> & { readonly life: ProcessLife };
}

type Command =
  | PublisherMessage
  | HandoffCommand
  | { readonly kind: 'checkpointed'; readonly which: CheckpointFiles }
  | { readonly kind: 'renewLink'; readonly link: LinkDescription }
  | {
      readonly kind: 'recover';
      readonly directoryIds: readonly DirectoryId[];
      readonly lastStop: LastStop | undefined;
    };

type Report =
  | HandoffReport
  | { readonly kind: 'checkpoint'; readonly which: CheckpointFiles }
  | { readonly kind: 'ready' }
  | { readonly kind: 'segmentsAdded'; readonly number: number }
  | { readonly kind: 'deltaApplied'; readonly imageOffset: number; readonly isFull: boolean };

interface Thread {
  readonly index: number;
  readonly life: ProcessLife;
  readonly shard: Shard;
  readonly commands: Port<Command>;
  readonly reports: Port<Report>;
  /** Connections reach the thread only after its first image. */
  hasImage: boolean;
  /** A restarted or added thread is attached to the others once it has applied the full image. */
  isAttached: boolean;
}

/** One direction of a message channel: messages arrive in order, each after a random delay. */
class Port<Message> {
  readonly #clock: NodeClock;
  readonly #delayMs: () => number;
  readonly #receive: (message: Message) => void;
  readonly #queue: Message[] = [];

  constructor(receiversClock: NodeClock, delayMs: () => number, receive: (message: Message) => void) {
    this.#clock = receiversClock;
    this.#delayMs = delayMs;
    this.#receive = receive;
  }

  post(message: Message): void {
    this.#queue.push(message);
    this.#clock.schedule(this.#delayMs(), () => this.#receive(this.#queue.shift()!));
  }
}

/** Several shards that are added, die and are restarted as in engine/coordinator/shard-threads.ts. */
export class SeveralShards implements ShardThreads {
  readonly handoffs: Handoffs;
  readonly placement: ShardPlacement;
  /** Sees each report about a handoff before the coordinator does. */
  onReport: (report: HandoffReport) => void = () => {};
  /** How many threads have died. */
  deaths = 0;
  /** The thread that is suspended now. Each suspension has its own object. */
  stalled: Pick<Thread, 'index' | 'life'> | undefined;
  #isServing = false;
  readonly #coordinator: Coordinator;
  readonly #options: ThreadOptions;
  readonly #factory: ShardFactory;
  /** A dead thread stays here until the coordinator has noticed its death. */
  readonly #threads: (Thread | undefined)[] = [];
  #directoryIds: readonly DirectoryId[] = [];
  #lastStop: LastStop | undefined;

  constructor(coordinator: Coordinator, options: ThreadOptions) {
    this.#coordinator = coordinator;
    this.#options = options;
    this.#factory = new ShardFactory(coordinator, options.maxShards);
    this.placement = coordinator.shared.placement;
    this.handoffs = new Handoffs({
      placement: this.placement,
      send: (shard, command) => this.#post(shard, structuredClone(command)),
      pausePublisher: (paused) => coordinator.publisher().pause(paused),
      resumePublisher: () => coordinator.publisher().resume(),
    });
    for (let index = 0; index < options.homeShards; index++) this.#start(index);
  }

  get shards(): Shard[] {
    return this.#alive.map(({ shard }) => shard);
  }

  /** Undefined while the shard is dead. */
  shardAt(index: number): Shard | undefined {
    return this.#alive.find((thread) => thread.index === index)?.shard;
  }

  get #alive(): Thread[] {
    return this.#threads.filter((thread): thread is Thread => thread?.life.isAlive === true);
  }

  send(shard: number, message: PublisherMessage): void {
    // Shared memory is not cloned, because simulated waits look up buffers by identity.
    const copy = message.kind === 'segments' ? message : structuredClone(message);
    if (message.kind === 'segments' && shard === 0) this.#post(this.placement.runningShards, copy);
    this.#post(shard, copy);
  }

  recover(directoryIds: readonly DirectoryId[], lastStop: LastStop): void {
    // Only runs in which a node knows how it last stopped have a loss.
    this.#lastStop = lastStop.loss && lastStop;
    this.#directoryIds = directoryIds;
    for (const { commands } of this.#alive) commands.post({ kind: 'recover', directoryIds, lastStop: this.#lastStop });
  }

  serve(): void {
    this.#isServing = true;
  }

  accept(transport: Transport): TransportEvents | null {
    const ready = this.#alive.filter(({ hasImage, isAttached, life }) => hasImage && isAttached && !life.isPaused);
    if (ready.length === 0) return null;
    const { shard, life } = pick(this.#options.random, ready);
    if (transport instanceof StreamEnd) transport.life = life;
    return shard.accept(transport, 'PLAINTEXT');
  }

  /** Returns false if the node already has all its shards, or if one is still starting. */
  add(): boolean {
    const index = this.placement.runningShards;
    if (index === this.#options.maxShards || index < this.#threads.length) return false;
    this.#start(index);
    return true;
  }

  /** Suspends a thread for a while. At least one thread keeps running, so that connections are still accepted. */
  stall(index: number, ms: number): void {
    const life = this.#threads[index]?.life;
    if (life === undefined || this.#alive.length < 2 || this.#alive.some((each) => each.life.isPaused)) return;
    life.pause();
    this.stalled = { index, life };
    this.#coordinator.environment.clock.schedule(ms, () => {
      if (this.stalled?.life === life) this.stalled = undefined;
      life.resume();
    });
  }

  /** Returns false if the shard is already dead. */
  kill(index: number): boolean {
    const life = this.#threads[index]?.life;
    if (life?.isAlive !== true) return false;
    life.die();
    this.deaths += 1;
    this.#later(() => {
      // Reports that are still queued in the thread's port are lost.
      this.#threads[index] = undefined;
      this.#later(() => this.#died(index));
    });
    return true;
  }

  #later(act: () => void): void {
    const { random } = this.#options;
    this.#coordinator.environment.clock.schedule(random.oneIn(4) ? random.below(100) : this.#delayMs(), act);
  }

  #delayMs(): number {
    const { random } = this.#options;
    return 0.02 + random.below(random.oneIn(20) ? 5_000 : 200) / 1_000;
  }

  #post(index: number, command: Command): void {
    this.#threads[index]?.commands.post(command);
  }

  #died(index: number): void {
    const { counters, memory } = this.#factory;
    ConnectionCounts.forget(counters.connectionCounts, index);
    HeapBudget.forget(counters.heapBudget, index);
    CleanerSlots.forget(counters.cleanerSlots, index);
    MoveShares.forget(counters.moveShares, index);
    this.#coordinator.directory.isClean = false;
    this.#coordinator.journals?.shardDied(index).catch(this.#coordinator.environment.failed);
    memory.renew(index);
    this.handoffs.died(index);
    this.#start(index, true);
  }

  #start(index: number, isRestarted = false): void {
    const { life, clock, disk, connect } = this.#options.startThread();
    const delayMs = (): number => this.#delayMs();
    const { random } = this.#options;
    // On a thread with slow turns, the coordinator's commands overtake messages that are queued in the rings.
    const turnFactor = random.oneIn(3) ? 20 : 1;
    const defer = (run: () => void): void => void clock.schedule(Math.min(5, turnFactor * delayMs()), run);
    const askForCheckpoints = (which: CheckpointFiles): void => thread.reports.post({ kind: 'checkpoint', which });
    const thread: Thread = {
      index,
      life,
      hasImage: false,
      isAttached: !this.#isServing,
      shard: this.#factory.make({ index, isRestarted, clock, disk, defer, connect, askForCheckpoints }),
      commands: new Port(clock, delayMs, (command) => this.#handleCommand(thread, command)),
      reports: new Port(this.#coordinator.environment.clock, delayMs, (report) => {
        if (this.#threads[index] === thread) this.#reported(index, report);
      }),
    };
    this.#threads[index] = thread;
    const tick = (): void => {
      thread.shard.tick();
      clock.schedule(tickMs, tick);
    };
    clock.schedule(tickMs, tick);
    if (this.#isServing) clock.schedule(random.below(50), () => thread.reports.post({ kind: 'ready' }));
  }

  /** Mirrors the command handling in workers/shard.ts. */
  #handleCommand(thread: Thread, command: Command): void {
    const { shard, reports } = thread;
    switch (command.kind) {
      case 'segments':
        shard.addSegments(command.segments);
        reports.post({ kind: 'segmentsAdded', number: command.number });
        break;
      case 'delta':
        shard.apply(command.delta, () => {
          thread.hasImage = true;
          reports.post({ kind: 'deltaApplied', imageOffset: command.delta.imageOffset, isFull: command.delta.full });
        });
        break;
      case 'renewLink':
        shard.renewLink(command.link);
        break;
      case 'checkpointed':
        shard.checkpointed(command.which);
        break;
      case 'recover':
        shard.recover(command.directoryIds, command.lastStop);
        break;
      default:
        shard.handoffs.handleCommand(command, (report) => reports.post(structuredClone(report)));
    }
  }

  #reported(index: number, report: Report): void {
    const publisher = this.#coordinator.publisher();
    if (report.kind === 'ready') this.#sendImage(index);
    else if (report.kind === 'checkpoint') this.#writeCheckpoints(index, report.which);
    else if (report.kind === 'segmentsAdded') publisher.acknowledgeSegments(index, report.number);
    else if (report.kind === 'deltaApplied') {
      const thread = this.#threads[index]!;
      if (!thread.isAttached && !report.isFull) return;
      if (!thread.isAttached) this.#attach(thread);
      publisher.acknowledge(index, report.imageOffset);
      if (index === this.placement.runningShards) this.placement.runningShards = index + 1;
    } else if (report.kind !== 'trafficSampled') {
      this.onReport(report);
      this.handoffs.reported(index, report);
    }
  }

  #writeCheckpoints(index: number, which: CheckpointFiles): void {
    const { writeCheckpoints, environment } = this.#coordinator;
    writeCheckpoints().then(() => this.#post(index, { kind: 'checkpointed', which }), environment.failed);
  }

  #sendImage(index: number): void {
    const { memory, coordinatorEnd } = this.#factory;
    coordinatorEnd.renewLink(memory.link(memory.coordinator, index));
    this.#coordinator.publisher().shardRestarted(index);
  }

  #attach(thread: Thread): void {
    const { index } = thread;
    const { memory } = this.#factory;
    thread.isAttached = true;
    for (let peer = 0; peer < this.#options.maxShards; peer++) {
      if (peer !== index) this.#post(peer, { kind: 'renewLink', link: memory.link(peer, index) });
    }
    this.#post(index, { kind: 'recover', directoryIds: this.#directoryIds, lastStop: this.#lastStop });
    this.handoffs.restarted(index);
  }
}
