import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { ProcessLife } from '../world/process-life.ts';
import { type AdminClient, clientNodeId } from './admin-client.ts';
import { ClassicConsumerProcess } from './classic-consumer-process.ts';
import { ConsumerProcess } from './consumer-process.ts';
import { GroupClient } from './group-client.ts';
import { GroupProcess } from './group-process.ts';
import { GroupModel, type MemberProcess } from './member-process.ts';
import { PartitionMoves } from './reassignments.ts';
import { StreamsProcess } from './streams-process.ts';

/** Lower numbers belong to other clients on the same machine. */
const firstLife = 10;

interface MemberSlot {
  readonly group: GroupModel;
  readonly instanceId: string | null;
  /** The current process. Earlier ones may still be running, unaware that they have been replaced. */
  process: MemberProcess | null;
}

/** Consumer groups whose members join, leave, crash and pause during the cluster's other faults. */
export class Groups {
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #moves: PartitionMoves;
  readonly #groups: readonly GroupModel[];
  readonly #slots: readonly MemberSlot[];
  /** Members of these groups use the consumer protocol. */
  readonly #newProtocol: ReadonlySet<GroupModel>;
  readonly #processes = new Set<MemberProcess>();
  #lives = firstLife;
  #toRead = 0;
  #commitsBefore: readonly number[] = [];

  constructor(cluster: Cluster, client: AdminClient) {
    const { groups, dataPartitions, areStreams = false } = cluster.setup;
    this.#cluster = cluster;
    // Without groups, this must not change the random numbers that other components draw.
    const random = groups === 0 ? new SeededRandom(0) : cluster.world.chance();
    this.#random = random;
    this.#moves = new PartitionMoves(cluster, client, random);
    this.#groups = Array.from({ length: groups }, (_, index) => new GroupModel(`group${index}`, dataPartitions));
    const chosen = new SeededRandom(cluster.world.seed);
    this.#newProtocol = new Set(this.#groups.filter(() => areStreams || chosen.oneIn(3)));
    for (const group of this.#newProtocol) group.isMigrating = !areStreams && chosen.oneIn(2);
    this.#slots = this.#groups.flatMap((group) =>
      Array.from({ length: 2 + random.below(3) }, (_, index): MemberSlot => {
        return { group, instanceId: random.oneIn(3) ? `instance${index}` : null, process: null };
      }),
    );
  }

  start(): void {
    if (this.#slots.length === 0) return;
    for (const place of this.#slots) this.#begin(place);
    this.#next();
  }

  #next(): void {
    const { world } = this.#cluster;
    world.scheduler.after(this.#random.below(3_000), () => {
      if (world.isCalm) return;
      if (this.#random.oneIn(3)) this.#moveCoordinator();
      else this.#disturb(this.#slots[this.#random.below(this.#slots.length)]!);
      this.#next();
    });
  }

  /** Moves one partition of `__consumer_offsets`, and thus all its groups. */
  #moveCoordinator(): void {
    this.#moves.act(offsetsTopic, this.#random.below(this.#cluster.setup.groupPartitions));
  }

  #disturb(place: MemberSlot): void {
    const { process } = place;
    const { trace, scheduler } = this.#cluster.world;
    if (process === null || process.isOver) {
      this.#begin(place);
      return;
    }
    const what = this.#random.below(place.instanceId === null ? 3 : 4);
    trace.note(`${process.options.clientId} ${['dies', 'leaves', 'is silent', 'is started twice'][what]}`);
    if (what === 0) process.end();
    else if (what === 1) process.leave();
    else if (what === 2) {
      const { life } = process.options;
      life.pause();
      scheduler.after(this.#random.below(5_000), () => life.resume());
    } else this.#begin(place);
  }

  #begin(place: MemberSlot): void {
    const { group, instanceId } = place;
    const number = ++this.#lives;
    const isClassic = group.isMigrating && instanceId === null && this.#random.oneIn(2);
    const OfNewProtocol = this.#cluster.setup.areStreams === true ? StreamsProcess : ConsumerProcess;
    const OfGroup = this.#newProtocol.has(group) ? OfNewProtocol : GroupProcess;
    const Process = isClassic ? ClassicConsumerProcess : OfGroup;
    const process = new Process({
      cluster: this.#cluster,
      group,
      random: new SeededRandom(this.#random.below(2 ** 32)),
      life: new ProcessLife(clientNodeId, number),
      clientId: `client${number}`,
      instanceId,
    });
    place.process = process;
    this.#processes.add(process);
    group.processes.push(process);
    process.run().then(
      () => this.#ended(process, place),
      (error: unknown) => this.#cluster.world.fail(error),
    );
  }

  /** A departing static member may join late, fence the process started for the calm phase, and then leave. */
  #ended(process: MemberProcess, place: MemberSlot): void {
    const hasTakenPlace = place.instanceId !== null && process.isLeaving && place.process?.isOver === true;
    if (this.#cluster.world.isCalm && hasTakenPlace) this.#begin(place);
  }

  /** In the consumer protocol, a process keeps its instance id as long as it lives. */
  #stopDuplicates(): void {
    const current = new Set(this.#slots.map(({ process }) => process));
    for (const process of this.#processes) {
      if (!current.has(process) && this.#newProtocol.has(process.options.group)) process.end();
    }
  }

  /** Stops membership changes, and ensures that every member slot has a running process. */
  calm(): void {
    this.#stopDuplicates();
    for (const place of this.#slots) {
      if (place.process?.options.life.isPaused === true) place.process.options.life.resume();
      if (place.process === null || place.process.isOver || place.process.isLeaving) this.#begin(place);
    }
    this.#commitsBefore = this.#groups.map(({ commits }) => commits);
  }

  /** Whether all members of each group are in the same generation, and their commits succeed. */
  get isStable(): boolean {
    return this.#groups.every((group, index) => {
      const generations = [...this.#processes]
        .filter(({ isOver, options }) => !isOver && options.group === group)
        .map(({ generation }) => generation);
      const isOne = generations.every((each) => each >= 0 && each === generations[0]);
      return isOne && group.commits > this.#commitsBefore[index]!;
    });
  }

  whatIsAmiss(): string {
    const living = [...this.#processes].filter(({ isOver }) => !isOver);
    return living.map(({ options, generation }) => `${options.clientId} is in generation ${generation}`).join(', ');
  }

  /** Kills all members and moves a coordinator, whose successor must then have the committed offsets. */
  stop(): void {
    for (const process of this.#processes) process.end();
    if (this.#slots.length > 0) this.#moveCoordinator();
  }

  /** Fetches all committed offsets once more for the checkers. */
  readAll(): void {
    for (const group of this.#groups) {
      this.#toRead++;
      this.#read(group).catch((error: unknown) => this.#cluster.world.fail(error));
    }
  }

  get isRead(): boolean {
    return this.#toRead === 0;
  }

  async #read({ id, partitions }: GroupModel): Promise<void> {
    const life = new ProcessLife(clientNodeId, ++this.#lives);
    const client = new GroupClient(this.#cluster, life, this.#random, id, 'reader');
    const all = Array.from({ length: partitions }, (_, index) => index);
    do await client.find();
    while ((await client.readOffsets(all)) !== 0);
    this.#toRead--;
  }
}
