import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Ledger } from '../checkers/ledger.ts';
import { ProcessLife } from '../world/process-life.ts';
import { clientNodeId } from './admin-client.ts';
import { LedgerReader } from './ledger-reader.ts';
import { TransactionClient } from './transaction-client.ts';
import { TransactionProcess } from './transaction-process.ts';
import type { TransactionWorld } from './transaction-world.ts';

/** Lower numbers belong to other clients on the same machine. */
const firstLife = 10_000;

export function transactionalIdOf(index: number): string {
  return `transactional${index}`;
}

interface ProducerSlot {
  transactionalId: string;
  isPrepared: boolean;
  process: TransactionProcess | null;
  /** The number of processes started so far. */
  processes: number;
  commits: number;
}

interface Readers {
  readonly committed: LedgerReader;
  readonly committedFrom: LedgerReader;
  readonly uncommitted: LedgerReader;
  readonly offsets: readonly number[];
}

/** Transactional producers that start, crash, pause and are replaced, and readers of their records. */
export class Transactions {
  readonly #env: TransactionWorld;
  readonly #random: SeededRandom;
  readonly #ledger = new Ledger();
  readonly #slots: readonly ProducerSlot[];
  readonly #processes = new Set<TransactionProcess>();
  readonly #online: LedgerReader | null;
  readonly #inputs = new Map<string, number>();
  #readers: Readers | null = null;
  #lives = firstLife;

  constructor(env: TransactionWorld) {
    const { setup, world } = env;
    const { transactions } = setup;
    this.#env = env;
    // Without transactions, this must not change the random numbers that other components draw.
    const random = transactions === 0 ? new SeededRandom(0) : world.chance();
    this.#random = random;
    this.#slots = Array.from({ length: transactions }, (_, index): ProducerSlot => {
      return { transactionalId: transactionalIdOf(index), isPrepared: false, process: null, processes: 0, commits: 0 };
    });
    this.#online = transactions === 0 ? null : this.#reader(true, this.#starts, 'online');
  }

  get #starts(): number[] {
    return new Array<number>(this.#env.setup.dataPartitions).fill(0);
  }

  start(): void {
    if (this.#online === null) return;
    for (const place of this.#slots) this.#run(this.#prepare(place));
    this.#run(this.#online.run());
    this.#next();
  }

  async #prepare(place: ProducerSlot): Promise<void> {
    while (!(await this.#env.prepare(place.transactionalId))) place.transactionalId += '+';
    place.isPrepared = true;
    this.#begin(place);
  }

  #run(running: Promise<unknown>): void {
    running.catch((error: unknown) => this.#env.world.fail(error));
  }

  #reader(isCommitted: boolean, from: readonly number[], clientId: string): LedgerReader {
    const random = new SeededRandom(this.#random.below(2 ** 32));
    const life = new ProcessLife(clientNodeId, ++this.#lives);
    const { connections, leaders } = this.#env.ways(life, random, clientId, '');
    return new LedgerReader({
      connections,
      leaders,
      isCommitted,
      from,
      ...(isCommitted
        ? { read: (partition, offset, value) => this.#ledger.readCommitted(partition, offset, value) }
        : {}),
    });
  }

  #next(): void {
    const { world } = this.#env;
    world.scheduler.after(this.#env.setup.timeScale * this.#random.below(2_500), () => {
      if (world.isCalm) return;
      if (this.#random.oneIn(3)) this.#moveCoordinator();
      else this.#disturb(this.#slots[this.#random.below(this.#slots.length)]!);
      this.#next();
    });
  }

  #moveCoordinator(): void {
    const { groupPartitions } = this.#env.setup;
    this.#env.moveLeader(this.#random.oneIn(3) ? offsetsTopic : transactionTopic, this.#random.below(groupPartitions));
  }

  #disturb(place: ProducerSlot): void {
    const { process, isPrepared } = place;
    if (!isPrepared) return;
    const { trace, scheduler } = this.#env.world;
    if (process === null || process.isOver) {
      this.#begin(place);
      return;
    }
    const what = this.#random.below(4);
    trace.note(`${process.options.clientId} ${['dies', 'dies and is replaced', 'is silent', 'is replaced'][what]}`);
    if (what < 2) process.end();
    if (what === 2) {
      const { life } = process.options;
      life.pause();
      scheduler.after(this.#env.setup.timeScale * this.#random.below(6_000), () => life.resume());
    }
    if (what % 2 === 1) this.#begin(place);
  }

  #begin(place: ProducerSlot): void {
    const { transactionalId } = place;
    const number = ++this.#lives;
    const process: TransactionProcess = new TransactionProcess({
      env: this.#env,
      ledger: this.#ledger,
      random: new SeededRandom(this.#random.below(2 ** 32)),
      life: new ProcessLife(clientNodeId, number),
      transactionalId,
      clientId: `producer${number}`,
      isReplaced: () => place.process !== process,
      isOnlyOne: () => place.processes === 1,
      committed: () => place.commits++,
    });
    place.process = process;
    place.processes += 1;
    this.#processes.add(process);
    this.#run(process.run());
  }

  /** Stops replacing processes, and ensures that every transactional ID has a running process. */
  calm(): void {
    const current = new Set(this.#slots.map(({ process }) => process));
    for (const process of this.#processes) if (!current.has(process)) process.end();
    for (const place of this.#slots) {
      if (place.process?.options.life.isPaused === true) place.process.options.life.resume();
      if (place.isPrepared && (place.process === null || place.process.isOver)) this.#begin(place);
      place.commits = 0;
    }
  }

  /** Whether every producer can commit. */
  get isStable(): boolean {
    return this.#slots.every(({ commits }) => commits > 0);
  }

  /** Ends all producers, some of them in the middle of a transaction, which their coordinators must abort. */
  stop(): void {
    for (const process of this.#processes) process.end();
    if (this.#slots.length > 0) this.#moveCoordinator();
  }

  readAll(): void {
    if (this.#online === null) return;
    const offsets = this.#online.ends.map((end) => this.#random.below(end + 1));
    this.#readers = {
      committed: this.#reader(true, this.#starts, 'committed'),
      committedFrom: this.#reader(true, offsets, 'committed, from within'),
      uncommitted: this.#reader(false, this.#starts, 'uncommitted'),
      offsets,
    };
    const { committed, committedFrom, uncommitted } = this.#readers;
    for (const reader of [committed, committedFrom, uncommitted]) this.#run(reader.run());
    for (const { transactionalId } of this.#slots) this.#run(this.#readInput(transactionalId));
  }

  async #readInput(transactionalId: string): Promise<void> {
    const random = new SeededRandom(this.#random.below(2 ** 32));
    const life = new ProcessLife(clientNodeId, ++this.#lives);
    const identity = { transactionalId, clientId: 'input', isNew: true, timeoutMs: () => 1_000 };
    const client = new TransactionClient({ env: this.#env, life, random, ...identity });
    this.#inputs.set(transactionalId, await client.input());
  }

  get #allReaders(): readonly LedgerReader[] {
    if (this.#online === null || this.#readers === null) return [];
    const { committed, committedFrom, uncommitted } = this.#readers;
    return [this.#online, committed, committedFrom, uncommitted];
  }

  /** Whether every reader has reached the end, without an open transaction in its way. */
  get isRead(): boolean {
    return this.#inputs.size === this.#slots.length && this.#allReaders.every(({ isAtEnd }) => isAtEnd);
  }

  get ends(): readonly number[] {
    return this.#online?.ends ?? [];
  }

  check(): void {
    if (this.#online === null || this.#readers === null) return;
    if (!this.isRead) {
      const states = this.#allReaders.map((reader) => reader.whatIsMissing()).join(' / ');
      throw new InvariantViolated('every transaction ends', `${this.#inputs.size} inputs are read; ${states}`);
    }
    const { committed, committedFrom, uncommitted, offsets } = this.#readers;
    this.#ledger.check({
      committed: committed.view,
      committedFrom: { offsets, view: committedFrom.view },
      uncommitted: uncommitted.view,
      online: { ends: this.#online.ends, view: this.#online.view },
      inputs: this.#inputs,
    });
  }
}
