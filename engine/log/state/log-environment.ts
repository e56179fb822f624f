import type { Clock } from '../../base/clock.ts';
import type { Checksum, Compression } from '../../base/codec.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import type { Journal } from '../journal/journal.ts';
import type { ProducerBudget } from '../producers/producer-budget.ts';
import type { LoadedIndexes } from '../segments/loaded-indexes.ts';
import type { TailCache } from '../tail/tail-cache.ts';

/** What a log needs from its environment; one object serves all logs of a thread. */
export interface LogEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly logger: Logger;
  /** Shared by all logs of the thread; if absent, each log has its own. */
  readonly loadedIndexes?: LoadedIndexes;
  readonly tailCache?: TailCache;
  readonly producerBudget?: ProducerBudget;
  /** The thread's journal in the log directory with this root, if it has one yet. */
  readonly journalOf?: (root: string) => Journal | null;
  /** Called with the time that a flush took. */
  readonly flushed?: (ms: number) => void;
  /** Requests verification and repair of the segment that contains `offset`, or of the whole log for -1. */
  readonly suspectLog?: (log: { readonly topic: string; readonly partition: number }, offset: number) => void;
  /** For tests: logs also check the invariants that take more than constant time, and throw if one is violated. */
  readonly checksAllInvariants?: boolean | undefined;
}
