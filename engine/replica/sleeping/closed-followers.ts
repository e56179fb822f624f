import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { maintenanceLimits, sleepLimits, summaryLimits } from '../../base/partition-limits.ts';
import { isDirectoryGone } from '../../metadata/columns/assigned-directory.ts';
import { endDoubt } from '../../metadata/columns/partition-runtime.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import { type LogSummary, logVerdict } from '../../protocol/log-summary.ts';
import type { ReplicaHost } from '../common/host.ts';
import { identityOf } from '../common/partition-identity.ts';
import { RowQueue } from '../common/row-queue.ts';
import { FileChecks } from '../storage/file-checks.ts';
import type { ReplicaTable } from '../storage/replica-table.ts';
import { OpenQueue } from './open-queue.ts';
import type { SleepOptions } from './sleep-options.ts';
import type { WakeListener } from './wake-listener.ts';

export interface ClosedFollowersOptions extends Pick<SleepOptions, 'slices'> {
  readonly replicas: ReplicaTable;
  readonly host: ReplicaHost;
  /** Undefined: no other node leads the partition. */
  listenerFor(row: PartitionRow): WakeListener | undefined;
  /** Queues the replica to be opened, like one without a summary. */
  open(row: PartitionRow): void;
}

/**
 * Sends the summaries of closed replicas to their leaders, in place of a fetch. A replica passes these stages, and is
 * opened as soon as one of them finds a difference:
 *
 *     its files are checked -> it waits for its turn -> its leader compares -> it is confirmed, and in the ISR
 */
export class ClosedFollowers {
  private readonly options: ClosedFollowersOptions;
  private readonly files: FileChecks;
  private readonly asking = new OpenQueue(sleepLimits.joinsAtOnce);
  /** Their leaders could not tell yet. They give up their turns, which other replicas may need for that. */
  private readonly postponed = new RowQueue();
  private isScheduled = false;

  constructor(options: ClosedFollowersOptions) {
    this.options = options;
    this.files = new FileChecks(options.replicas, options.slices, (row) => this.checked(row));
  }

  /** The replica has a usable summary, and has just been found or its metadata has changed. */
  update(row: PartitionRow): void {
    const { summaries } = this.options.replicas.metadata;
    this.forget(row);
    // However long ago the log was closed, it joins an ISR only with the files that its summary describes.
    if (summaries.has(row, summaryFlag.unchecked) || this.isOutOfSync(row)) this.files.add(row);
    else if (this.mustAsk(row)) this.asking.add(row);
    this.schedule();
  }

  /**
   * A broker that was killed and has come back before it was fenced still leads, and waits for the summaries of all its
   * followers. Runs in `Slices`.
   */
  *leaderRestarted(leader: NodeId): Generator<void> {
    const { replicas } = this.options;
    const { partitions, runtime, summaries } = replicas.metadata;
    const visit = (row: PartitionRow): void => {
      if (partitions.leader(row) !== leader || !replicas.serves(row) || replicas.isLive(row)) return;
      if (replicas.summaries.usable(row) === null || this.mustAsk(row)) return;
      summaries.mark(row, summaryFlag.unconfirmed);
      this.update(row);
    };
    for (let first = 0; first < partitions.rowCount; first += maintenanceLimits.rowsPerStep) {
      runtime.forEachRowWithLog(visit, first, first + maintenanceLimits.rowsPerStep);
      yield;
    }
  }

  forget(row: PartitionRow): void {
    this.asking.remove(row);
    this.postponed.delete(row);
  }

  /** Repeats the requests that were made at `askedMs` or earlier, and those that leaders have postponed. */
  retry(askedMs: number): void {
    for (const row of this.asking.expire(askedMs)) this.asking.add(row);
    for (let row = this.postponed.shift(); row !== undefined; row = this.postponed.shift()) this.asking.add(row);
    this.schedule();
  }

  private checked(row: PartitionRow): void {
    const { replicas, open } = this.options;
    if (!replicas.serves(row)) return;
    if (replicas.summaries.usable(row) === null) {
      if (!replicas.isLive(row) || this.mustAsk(row)) open(row);
    } else if (this.mustAsk(row)) this.asking.add(row);
    this.schedule();
  }

  private isOutOfSync(row: PartitionRow): boolean {
    const { replicas, host } = this.options;
    const { partitions } = replicas.metadata;
    return partitions.leader(row) >= 0 && !partitions.isInSync(row, host.replication.nodeId);
  }

  private mustAsk(row: PartitionRow): boolean {
    return this.listenerToAsk(row) !== undefined;
  }

  private listenerToAsk(row: PartitionRow): WakeListener | undefined {
    const { replicas, listenerFor } = this.options;
    const { summaries, runtime } = replicas.metadata;
    const isUnconfirmed = summaries.has(row, summaryFlag.unconfirmed) || runtime.endDoubt(row) !== endDoubt.none;
    return isUnconfirmed || this.isOutOfSync(row) ? listenerFor(row) : undefined;
  }

  /** A fenced or stopping broker joins no ISR. */
  private get mayAsk(): boolean {
    const { nodeId, brokers } = this.options.host.replication;
    return this.asking.canBegin && brokers.activeEpoch(nodeId) !== undefined;
  }

  /** The short delay lets more partitions gather for a request. */
  private schedule(): void {
    if (this.isScheduled || !this.mayAsk) return;
    this.isScheduled = true;
    const { host, slices } = this.options;
    host.clock.schedule(summaryLimits.gatherMs, () =>
      slices().run(this.askAll(), () => {
        this.isScheduled = false;
      }),
    );
  }

  private *askAll(): Generator<void> {
    const { replicas, host, open } = this.options;
    while (this.mayAsk) {
      const requests = new Map<WakeListener, Map<PartitionRow, LogSummary>>();
      for (const row of this.asking.begin(sleepLimits.joinsPerRequest, host.clock.monotonicMs())) {
        // Another thread may remove the leader at any moment, so it is looked up only once.
        const listener = replicas.serves(row) ? this.listenerToAsk(row) : undefined;
        const summary = listener === undefined ? null : this.summaryToSend(row);
        if (listener === undefined || summary === null) {
          this.asking.remove(row);
          if (listener !== undefined) open(row);
        } else if (listener.state === 'listening')
          requests.set(listener, (requests.get(listener) ?? new Map()).set(row, summary));
      }
      for (const [listener, summaries] of requests) this.ask(listener, summaries);
      yield;
    }
  }

  /** A replica on an impaired or newly assigned directory must fetch, so that its leader and the controller learn that. */
  private summaryToSend(row: PartitionRow): LogSummary | null {
    const { replicas, host } = this.options;
    const { metadata, directories, choice } = replicas;
    const health = directories[metadata.runtime.logDirectory(row)]?.disk.health;
    const isGone =
      choice.ids.length > 0 && isDirectoryGone(metadata.partitions, row, host.replication.nodeId, choice.ids);
    return isGone || health?.isFull === true || health?.isHung === true ? null : replicas.summaries.usable(row);
  }

  private ask(listener: WakeListener, summaries: ReadonlyMap<PartitionRow, LogSummary>): void {
    const { metadata } = this.options.replicas;
    const asked = [...summaries].map(([row, summary]) => {
      const { topicId, partition } = identityOf(metadata, row);
      const { logStartOffset, logEndOffset, lastEpoch, lastChecksum, uncleanEpoch, unverifiedEpoch } = summary;
      const compared = { logStartOffset, logEndOffset, lastEpoch, lastChecksum, uncleanEpoch, unverifiedEpoch };
      return { topicId, partition, leaderEpoch: metadata.partitions.leaderEpoch(row), ...compared };
    });
    listener.compare(asked, (verdicts) => {
      for (const [index, [row, { closedMs }]] of [...summaries].entries()) {
        // Otherwise the row has left this stage, or is still in it and is asked for again.
        const isCurrent =
          this.asking.isRunning(row) && metadata.partitions.leaderEpoch(row) === asked[index].leaderEpoch;
        if (isCurrent && this.options.replicas.summaries.usable(row)?.closedMs === closedMs)
          this.judged(row, verdicts[index]);
      }
      this.schedule();
    });
  }

  /** Without a verdict, the log is opened. */
  private judged(row: PartitionRow, verdict: number | undefined): void {
    const { summaries, runtime } = this.options.replicas.metadata;
    if (verdict === logVerdict.same) {
      summaries.unmark(row, summaryFlag.unconfirmed);
      runtime.setEndDoubt(row, endDoubt.none);
      // A replica keeps its turn until it is in the ISR, and so asks again if the controller has refused it.
      if (!this.isOutOfSync(row)) this.asking.remove(row);
      return;
    }
    this.asking.remove(row);
    if (verdict === logVerdict.later) this.postponed.add(row);
    else this.options.open(row);
  }
}
