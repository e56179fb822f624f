import type { Clock, Timer } from '../../base/clock.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type ShareOutcome, succeeded } from '../../protocol/share-calls.ts';
import type { ShareKey, ShareStateClient } from '../../protocol/share-state.ts';
import type { SharePartition } from '../../share/share-partition.ts';

/** The pause before the share coordinator is asked again. Its client has tried for long by then. */
export const coordinatorRetryMs = 500;

/** What a member is told of an error of the share coordinator, as in Apache Kafka. */
export function outcomeForMember({ errorCode: code, errorMessage }: ShareOutcome): ShareOutcome {
  switch (code) {
    case errorCode.NOT_COORDINATOR:
    case errorCode.COORDINATOR_NOT_AVAILABLE:
    case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case errorCode.REQUEST_TIMED_OUT:
      return { errorCode: errorCode.COORDINATOR_NOT_AVAILABLE, errorMessage };
    case errorCode.FENCED_LEADER_EPOCH:
    case errorCode.FENCED_STATE_EPOCH:
      return { errorCode: errorCode.NOT_LEADER_OR_FOLLOWER, errorMessage };
    case errorCode.GROUP_ID_NOT_FOUND:
    case errorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return { errorCode: code, errorMessage };
    default:
      return { errorCode: errorCode.UNKNOWN_SERVER_ERROR, errorMessage };
  }
}

export interface StoredStateOptions {
  readonly client: ShareStateClient;
  readonly clock: Clock;
  readonly key: ShareKey;
  readonly stateEpoch: number;
  readonly records: SharePartition;
  leaderEpoch(): number;
  /** A write is committed. */
  written(): void;
  /** The coordinator takes no more writes of this share partition. */
  refused(outcome: ShareOutcome): void;
}

type Told = (outcome: ShareOutcome) => void;

/**
 * Writes the changes of one share partition. One write is under way at a time, and the next has everything that came
 * meanwhile. A write without an answer may have taken effect, so it is repeated and never undone.
 */
export class StoredState {
  /** The last write failed. No records are handed out then, because their acknowledgements could not be stored. */
  isFailing = false;
  private readonly options: StoredStateOptions;
  /** Null while no write is under way. */
  private waitingForThis: Told[] | null = null;
  private waitingForNext: Told[] = [];
  private retry: Timer | undefined;
  private isClosed = false;

  constructor(options: StoredStateOptions) {
    this.options = options;
  }

  get isIdle(): boolean {
    return this.waitingForThis === null && !this.options.records.hasChanges;
  }

  /** Stores what has changed. `told` is called when everything that changed until now is stored, or with an error. */
  store(told?: Told): void {
    if (told !== undefined) {
      if (this.options.records.hasChanges) this.waitingForNext.push(told);
      else if (this.waitingForThis !== null) this.waitingForThis.push(told);
      else told(succeeded);
    }
    const mayWrite = this.waitingForThis === null && this.retry === undefined && !this.isClosed;
    if (mayWrite && this.options.records.hasChanges) this.write();
  }

  close(outcome: ShareOutcome): void {
    this.isClosed = true;
    this.retry?.cancel();
    for (const told of [...(this.waitingForThis ?? []).splice(0), ...this.waitingForNext.splice(0)]) told(outcome);
  }

  private write(): void {
    const { client, key, stateEpoch, records, leaderEpoch } = this.options;
    this.waitingForThis = this.waitingForNext;
    this.waitingForNext = [];
    const { startOffset, deliveryCompleteCount, stateBatches } = records.takeChanges();
    const change = { stateEpoch, leaderEpoch: leaderEpoch(), startOffset, deliveryCompleteCount, stateBatches };
    client.write(key, change, (outcome) => {
      if (!this.isClosed) this.answered(outcome.errorCode === 0 ? succeeded : outcomeForMember(outcome));
    });
  }

  private answered(outcome: ShareOutcome): void {
    const { records, clock, written, refused } = this.options;
    this.isFailing = outcome.errorCode !== 0;
    if (this.isFailing && outcome.errorCode !== errorCode.COORDINATOR_NOT_AVAILABLE) {
      refused(outcome);
      return;
    }
    const waiting = this.waitingForThis!;
    this.waitingForThis = null;
    if (this.isFailing) {
      records.notStored();
      this.retry = clock.schedule(coordinatorRetryMs, () => {
        this.retry = undefined;
        this.store();
      });
    } else records.stored();
    for (const told of waiting) told(outcome);
    if (!this.isFailing) written();
  }
}
