import { Fifo } from '../../base/fifo.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { ReadableReplica } from '../common/local-replica.ts';

interface ComparedReplica extends ReadableReplica {
  /** Null unless the log may have delayed records. */
  readonly delays: object | null;
  readonly validation: ValidationConfig;
}

/** The partition in the epoch for which it compares its log. A peer responds only once it is in that epoch too. */
export interface ComparedLog {
  readonly partition: ComparedReplica;
  readonly leaderEpoch: number;
  readonly isCurrent: boolean;
}

export interface Lookup {
  readonly log: ComparedLog;
  /** The size of the batch that the response will have, if it has one. */
  readonly batchBytes?: number;
}

/** Sends one request. `done` gets the results in the order of the lookups, and undefined for one that has failed. */
type Send<L, R> = (lookups: readonly L[], done: (results: readonly (R | undefined)[]) => void) => void;

/** The peer recovers every log of a request before it responds, and one that is silent for long is not waited for. */
const requestLimits = { partitions: 200, logBytes: 128 * 1024 * 1024, batchBytes: 4 * 1024 * 1024 };

/** Lookups in the logs of one peer. Those that arrive during a request share the next one. */
export class LookupQueue<L extends Lookup, R> {
  private readonly send: Send<L, R>;
  private readonly waiting = new Fifo<{ readonly lookup: L; done(result: R | undefined): void }>();
  private isSending = false;

  constructor(send: Send<L, R>) {
    this.send = send;
  }

  lookUp(lookup: L): Promise<R | undefined> {
    return new Promise((done) => {
      this.waiting.push({ lookup, done });
      this.sendNext();
    });
  }

  private sendNext(): void {
    const taken = this.isSending ? [] : this.take();
    if (taken.length === 0) return;
    this.isSending = true;
    this.send(
      taken.map(({ lookup }) => lookup),
      (results) => {
        for (const [at, { done }] of taken.entries()) done(results[at]);
        this.isSending = false;
        this.sendNext();
      },
    );
  }

  /** A request may name each partition only once. */
  private take() {
    const taken = new Map<ComparedReplica, NonNullable<typeof this.waiting.first>>();
    let logBytes = 0;
    let batchBytes = 0;
    while (
      taken.size < requestLimits.partitions &&
      logBytes < requestLimits.logBytes &&
      batchBytes < requestLimits.batchBytes
    ) {
      const next = this.waiting.first;
      if (next === undefined || taken.has(next.lookup.log.partition)) break;
      this.waiting.shift();
      const { partition, isCurrent } = next.lookup.log;
      if (isCurrent) {
        taken.set(partition, next);
        // Batches are requested from logs that are recovered already, or whose recovery has to be waited for anyway.
        if (next.lookup.batchBytes === undefined) logBytes += partition.hasLog ? partition.log.sizeBytes : 0;
        else batchBytes += next.lookup.batchBytes;
      } else next.done(undefined);
    }
    return [...taken.values()];
  }
}
