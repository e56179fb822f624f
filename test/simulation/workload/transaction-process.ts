import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Attempt, Ledger, ProducerSession } from '../checkers/ledger.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { TransactionClient } from './transaction-client.ts';
import type { TransactionWorld } from './transaction-world.ts';

export interface TransactionProcessOptions {
  readonly env: TransactionWorld;
  readonly ledger: Ledger;
  readonly random: SeededRandom;
  readonly life: ProcessLife;
  readonly transactionalId: string;
  readonly clientId: string;
  /** Whether another process has replaced this one, which exits when it finds out. */
  readonly isReplaced: () => boolean;
  /** Whether no other process has ever used this transactional ID. */
  readonly isOnlyOne: () => boolean;
  readonly committed: () => void;
}

const longTimeoutMs = 2_500;

/** Errors for a producer whose transaction timed out or was ended by another client. */
const fencing: ReadonlySet<number | null> = new Set([
  errorCode.PRODUCER_FENCED,
  errorCode.INVALID_PRODUCER_EPOCH,
  errorCode.INVALID_PRODUCER_ID_MAPPING,
  errorCode.INVALID_TXN_STATE,
  errorCode.TRANSACTION_ABORTABLE,
]);

/** A consume-transform-produce loop. It writes each input number in a transaction, together with the input offset. */
export class TransactionProcess {
  readonly options: TransactionProcessOptions;
  readonly #client: TransactionClient;
  readonly #isNew: boolean;
  #begun: ProducerSession | null = null;
  #input = 0;
  #hasIdentity = false;
  /** Whether all InitProducerId requests got a response, so that none can arrive late and fence the producer. */
  #isCertain = true;
  /** The term of the coordinator that initialized the producer. Other coordinators do not know its previous epoch. */
  #term = -1;

  constructor(options: TransactionProcessOptions) {
    const { env, life, random, transactionalId, clientId } = options;
    this.options = options;
    this.#isNew = random.oneIn(2);
    const shortMs = Math.round(env.setup.timeScale * (1_500 + random.below(3_000)));
    // At the end of a run every client must be able to commit, even with slow networks and disks.
    const timeoutMs = (): number => (env.world.isCalm ? longTimeoutMs : shortMs);
    const isNew = this.#isNew;
    this.#client = new TransactionClient({ env, life, random, transactionalId, clientId, isNew, timeoutMs });
  }

  get isOver(): boolean {
    return !this.options.life.isAlive;
  }

  end(): void {
    const { env, life } = this.options;
    life.die();
    env.processDied(life);
  }

  async run(): Promise<void> {
    while (!this.isOver) {
      if (await this.#begin()) while (!this.isOver && (await this.#transact())) this.#count('a transaction is ended');
    }
  }

  #count(what: string): void {
    this.options.env.world.coverage.count(what);
  }

  get #nowMs(): number {
    return this.options.env.world.scheduler.nowMs;
  }

  async #begin(): Promise<boolean> {
    const { ledger, random, transactionalId } = this.options;
    const sentMs = this.#nowMs;
    const isContinuing = this.#hasIdentity && random.oneIn(2);
    const { code, isInDoubt } = await this.#client.begin(isContinuing);
    if (isContinuing && code === errorCode.PRODUCER_FENCED && this.#term >= 0 && this.#term === this.#presentTerm) {
      this.#assertFencedByOthers('continues with its identity');
    }
    this.#hasIdentity = code === 0;
    this.#isCertain &&= code !== null && !isInDoubt;
    this.#term = code === 0 ? this.#client.askedTerm : -1;
    if (code !== 0) {
      this.#handleError(code, 'begins');
      return false;
    }
    if (isContinuing) this.#count('a producer continues with its identity');
    this.#begun = { transactionalId, sentMs, respondedMs: this.#nowMs };
    ledger.began(this.#begun);
    this.#input = await this.#client.input();
    return true;
  }

  get #presentTerm(): number {
    const { env, transactionalId } = this.options;
    return env.coordinatorTerm(transactionalId);
  }

  /** Call this only if the transaction cannot have timed out, or if a timeout is irrelevant. */
  #assertFencedByOthers(what: string): void {
    const { clientId, isOnlyOne } = this.options;
    if (!this.#isCertain || !isOnlyOne()) return;
    // As in Apache Kafka, a stale coordinator rejects the producer IDs and epochs that its successor issued.
    if (this.#client.hasAskedDeposed) return;
    throw new InvariantViolated('a producer is fenced only by another one', `${clientId} ${what} and is fenced`);
  }

  /** The previous transaction's markers may still be in flight. */
  async #abortAtOnce(): Promise<boolean> {
    const { code } = await this.#client.end(false);
    if (fencing.has(code)) this.#assertFencedByOthers('aborts a transaction without records');
    if (code === 0) this.#count('a transaction without records is aborted');
    else this.#handleError(code, 'aborts at once');
    return code === 0;
  }

  /** @returns whether the producer can continue with its identity. */
  async #transact(): Promise<boolean> {
    const { env, ledger, random } = this.options;
    if (this.#isNew && random.oneIn(5)) return this.#abortAtOnce();
    const hasInput = !random.oneIn(4);
    const attempt = ledger.attempt(this.#begun!, hasInput ? this.#input : null);
    const code = await this.#write(attempt);
    if (code !== 0) {
      this.#handleError(code, 'writes');
      // Reinitializing the producer also aborts the transaction.
      if (!this.isOver && random.oneIn(2)) await this.#client.end(false);
      return false;
    }
    // Some transactions exceed their timeout.
    await this.#client.connections.sleep(random.below(random.oneIn(12) ? env.setup.timeScale * 8_000 : 60));
    return random.oneIn(4) ? this.#abort() : this.#commit(attempt);
  }

  async #write(attempt: Attempt): Promise<number | null> {
    const { env, random } = this.options;
    const all = Array.from({ length: env.setup.dataPartitions }, (_, index) => index);
    const chosen = all.filter(() => random.oneIn(2));
    const partitions = chosen.length === 0 ? [random.below(all.length)] : chosen;
    if (!this.#isNew) {
      const code = await this.#client.addPartitions(partitions);
      if (code !== 0) return code;
    }
    const isOffsetFirst = random.oneIn(4);
    const codes: (number | null)[] = [];
    if (isOffsetFirst) codes.push(await this.#commitInput(attempt));
    const writes = partitions.map((partition) => this.#writeTo(attempt, partition));
    codes.push(...(await Promise.all(writes)));
    if (!isOffsetFirst && !codes.some((code) => code !== 0)) codes.push(await this.#commitInput(attempt));
    const refused = codes.find((code) => code !== 0);
    return refused === undefined ? 0 : refused;
  }

  async #writeTo(attempt: Attempt, partition: number): Promise<number | null> {
    const { ledger, random } = this.options;
    for (let left = random.below(3); left >= 0; left--) {
      const written = ledger.write(attempt, partition, 1 + random.below(2));
      const values = written.map(({ value }) => value);
      const { code, baseOffset } = await this.#client.produce(partition, values);
      if (code !== 0) return code;
      for (const [index, each] of written.entries()) each.offset = baseOffset + index;
    }
    return 0;
  }

  async #commitInput({ input }: Attempt): Promise<number | null> {
    return input === null ? 0 : this.#client.commitInput(input + 1);
  }

  async #abort(): Promise<boolean> {
    const { code } = await this.#client.end(false);
    if (code === 0) this.#count('a transaction is aborted by its client');
    else this.#handleError(code, 'aborts');
    return code === 0;
  }

  async #commit(attempt: Attempt): Promise<boolean> {
    const { ledger, committed } = this.options;
    attempt.commitSentMs = this.#nowMs;
    attempt.outcome = 'maybe';
    const { code, isInDoubt } = await this.#client.end(true);
    if (code === 0) {
      ledger.ended(attempt, 'committed');
      if (attempt.input !== null) this.#input = attempt.input + 1;
      committed();
      this.#count('a transaction is committed');
      return true;
    }
    if (code !== null && !isInDoubt) ledger.ended(attempt, 'aborted');
    else this.#count('a commit is in doubt');
    this.#handleError(code, 'commits');
    return false;
  }

  #handleError(code: number | null, what: string): void {
    const { env, clientId, isReplaced } = this.options;
    env.world.trace.note(`${clientId} ${what}: ${code === null ? 'no response' : errorName(code)}`);
    if (code === null) return;
    if (!fencing.has(code)) throw new Error(`${clientId} ${what} and is told ${errorName(code)}`);
    this.#count('a producer is fenced');
    if (isReplaced()) this.end();
  }
}
