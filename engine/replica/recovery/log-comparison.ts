import { Backoff } from '../../base/backoff.ts';
import type { NodeId } from '../../base/brands.ts';
import { pause } from '../../base/pause.ts';
import type { LogDurability } from '../../log/api/log-evidence.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type Corruption, missingEndDetail } from '../../protocol/scrub-report.ts';
import { truncationOffsetFor } from '../common/replicated-batches.ts';
import type { ComparedLog } from '../comparing/lookup-queue.ts';
import type { PeerEnd, PeerLogs, PeerRecords } from '../comparing/peer-logs.ts';
import { FollowedPartition } from '../following/follower.ts';
import { meetsEveryMajority, type QuorumSets } from '../leading/flush-quorum.ts';
import type { Partition } from '../partition/partition.ts';
import { type Divergence, divergenceFrom } from './divergence.ts';
import { SourceComparison } from './source-comparison.ts';

export interface ComparisonOptions {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly others: readonly NodeId[];
  /** After a clean election, only a longer log can be more recent. */
  readonly isUnclean: boolean;
  /**
   * Set if this replica may not have flushed every committed record. It then waits without a timeout until it has compared
   * one replica of every majority. `countsSelf` is false if it may have lost flushed records too, or been out of sync.
   */
  readonly quorum: { readonly sets: QuorumSets; readonly countsSelf: boolean } | null;
  /** This replica may have been out of sync, but it may also have the only copy of committed records. */
  readonly isSubstitute: boolean;
  readonly peers: PeerLogs;
  /** How long an unfenced broker is waited for, counted from its last progress. */
  readonly timeoutMs: number;
  /** Until when fenced brokers are waited for. */
  readonly absentUntilMs: number;
  /** How much longer they are waited for, from the start or from their fencing, because they may be restarting. */
  readonly restartMs: number;
  /** Whether a system crash is the only reason to doubt this replica. */
  hasOnlyCrashed(): boolean;
  /** Durably notes that this epoch begins without the records that only an absent replica may have. */
  noteUncompared(): Promise<void>;
}

/** Committed and flushed records that the comparison has not found. */
export interface MissingEnd extends OffsetSpan, Pick<Corruption, 'state' | 'detail'> {}

export const undecidedMessage =
  'the logs of two replicas end with different records, and either may be committed; `millrace scrub accept-loss --all` keeps those that this broker has';

const firstRetryMs = 20;
const maxRetryMs = 1000;
/** Brokers that start together are not reported as absent. */
const quietMs = 2000;

/**
 * An elected replica asks the others where their logs end, and copies the log with the highest epoch and end offset. It
 * stays a follower meanwhile, so neither clients nor the other replicas act on its shorter log.
 */
export class LogComparison implements ComparedLog {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** The brokers that this replica waits for, and that are down or cannot provide their logs. */
  absent: readonly NodeId[] = [];
  private readonly options: ComparisonOptions;
  private readonly follower: FollowedPartition;
  private readonly startedMs: number;
  /** That of the log before anything was copied into it. */
  private readonly durability: LogDurability;
  /** Null: the peer's replica is offline. */
  private readonly ends = new Map<NodeId, PeerEnd | null>();
  private readonly asking = new Map<NodeId, Promise<void>>();
  private readonly lastErrors = new Map<NodeId, number>();
  private readonly lastAliveMs = new Map<NodeId, number>();
  /** When a peer first reported its end, or last extended this log beyond `copiedOffset`. */
  private readonly progressedMs = new Map<NodeId, number>();
  /** The peers whose logs do not continue this one. They give up their other records when they follow. */
  private readonly forked = new Set<NodeId>();
  /** The peers that are not ahead, but may have committed records in place of the last ones here. */
  private readonly diverging = new Map<NodeId, Divergence['kind']>();
  /** The peers with a later epoch for which a substitute does not give up its own records without a proof. */
  private readonly unproven = new Set<NodeId>();
  private hasReportedDivergence = false;
  private copiedOffset = 0;
  private missing: MissingEnd | null = null;
  private isWaitEnded = false;

  constructor(options: ComparisonOptions) {
    const { partition, leaderEpoch } = options;
    this.options = options;
    this.partition = partition;
    this.leaderEpoch = leaderEpoch;
    this.follower = new FollowedPartition(partition, leaderEpoch, partition.host.checksum);
    this.durability = partition.log.evidence.durability;
    this.startedMs = partition.host.clock.monotonicMs();
  }

  get isCurrent(): boolean {
    const { partition } = this;
    return partition.isOnline && partition.role === 'follower' && partition.leaderEpoch === this.leaderEpoch;
  }

  /** Null unless the partition waits for flushed records that an absent replica may have. */
  get missingEnd(): MissingEnd | null {
    return this.missing;
  }

  /** Returns whether the range covers the missing records, in which case the replica leads without them. */
  acceptLoss({ firstOffset, nextOffset }: OffsetSpan): boolean {
    const { missing } = this;
    if (missing === null || firstOffset > missing.firstOffset || nextOffset < missing.nextOffset) return false;
    this.missing = { ...missing, state: 'discarded', detail: 'the partition continues without its last records' };
    return true;
  }

  /** Stops waiting for the replicas that are reported as absent. */
  endWait(): void {
    this.isWaitEnded ||= this.absent.length > 0;
  }

  /** Resolves with true when the replica may lead, and with false if its epoch has ended. */
  async run(): Promise<boolean> {
    const { log, host } = this.partition;
    const fromOffset = log.logEndOffset;
    const backoff = new Backoff(firstRetryMs, maxRetryMs);
    // Writes of an earlier role may still be in flight.
    await new Promise<void>((resolve) => this.partition.whenReplicationIdle(resolve));
    if (this.isCurrent) await new Promise((resolve) => this.partition.log.submit(resolve));
    while (this.isCurrent) {
      await Promise.race([
        Promise.all(this.options.others.map((node) => this.ask(node))),
        pause(host.clock, maxRetryMs),
      ]);
      await this.copyFromPeers();
      if (this.doubtsOwnLog) await this.settleDivergences();
      if (this.isCurrent && this.mayLead()) {
        this.report(fromOffset);
        if (this.unknown.length > 0) await this.options.noteUncompared();
        return true;
      }
      await pause(host.clock, backoff.nextMs());
    }
    return false;
  }

  /**
   * No log changes in this epoch before its leader serves, so one end is enough unless files are restored. An offline
   * replica has reported none, and returns when it is replicated again or its directory is back.
   */
  private ask(node: NodeId): Promise<void> | undefined {
    if (this.asking.has(node) || (this.ends.get(node) != null && this.missing === null)) return undefined;
    const { peers, isUnclean } = this.options;
    const own = { offset: this.partition.log.logEndOffset, epoch: this.ownEpoch };
    const asking = peers.endOf(node, this, own, isUnclean || this.doubtsOwnLog ? 0 : own.offset).then((end) => {
      this.asking.delete(node);
      if (typeof end !== 'number' && !this.progressedMs.has(node)) this.noteProgress(node);
      if (typeof end !== 'number') this.ends.set(node, end);
      else if (end === errorCode.KAFKA_STORAGE_ERROR) this.ends.set(node, null);
      else this.ends.delete(node);
      this.lastErrors.set(node, typeof end === 'number' ? end : 0);
    });
    this.asking.set(node, asking);
    return asking;
  }

  private noteProgress(node: NodeId): void {
    this.progressedMs.set(node, this.partition.host.clock.monotonicMs());
  }

  private get doubtsOwnLog(): boolean {
    return this.options.quorum?.countsSelf === false;
  }

  private get ownEpoch(): number {
    const { log } = this.partition;
    return log.logEndOffset > log.logStartOffset ? log.epochs.forOffset(log.logEndOffset - 1) : -1;
  }

  /** Positive if the log of the first is more recent. Without an epoch, only the offsets are compared. */
  private order(a: PeerEnd, b: PeerEnd): number {
    const areKnown = a.epoch !== null && b.epoch !== null && a.epoch >= 0 && b.epoch >= 0;
    return (areKnown ? a.epoch - b.epoch : 0) || a.offset - b.offset;
  }

  private isAhead(node: NodeId): boolean {
    const end = this.forked.has(node) || this.unproven.has(node) ? null : this.ends.get(node);
    return end != null && this.order(end, { offset: this.partition.log.logEndOffset, epoch: this.ownEpoch }) > 0;
  }

  /** The best peer may have a corrupt batch that another one has intact, so every peer that is ahead gets a turn. */
  private async copyFromPeers(): Promise<void> {
    const ahead = this.options.others.filter((node) => this.isAhead(node));
    for (const node of ahead.sort((a, b) => this.order(this.ends.get(b)!, this.ends.get(a)!))) {
      let hasProgressed = this.isCurrent && this.isAhead(node) && (await this.prepareToCopy(node));
      while (hasProgressed && this.isCurrent && this.isAhead(node)) hasProgressed = await this.copyFrom(node);
    }
  }

  /** The log with the highest epoch has been copied. It is given up again if another one proves to be committed. */
  private async settleDivergences(): Promise<void> {
    this.diverging.clear();
    const ends = new Map<NodeId, PeerEnd>();
    for (const [node, end] of this.ends) if (end !== null && !this.forked.has(node)) ends.set(node, end);
    // The comparison waits for an unsettled peer anyway, and its records may decide.
    if (!this.isCurrent || this.unsettled.length > 0) return;
    for (const node of ends.keys()) {
      const found = await divergenceFrom(node, this, ends, this.options.peers);
      if (found.kind !== 'none') this.diverging.set(node, found.kind);
      if (!this.isCurrent) return;
      if (found.kind !== 'lost') continue;
      for (const loser of found.losers) this.forked.add(loser);
      await new Promise((done) => this.follower.truncateToOffset(found.offset, done));
      return;
    }
  }

  /** See `ComparedSource.hasLaterEpoch`. */
  private hasLaterEpoch(node: NodeId): boolean {
    return (this.ends.get(node)?.epoch ?? -1) > this.leaderEpoch;
  }

  /** Returns whether the peer's log may continue this one. */
  private async prepareToCopy(node: NodeId): Promise<boolean> {
    const source = { node, role: 'replica', hasLaterEpoch: this.hasLaterEpoch(node) } as const;
    const steps = ['epochs', 'forks', 'compaction'] as const;
    const agreement = await new SourceComparison(this.options.peers, source, this.follower, steps).attempt();
    if (agreement === 'forked') this.forked.add(node);
    return agreement === 'agreed';
  }

  /** Returns whether the end of the log has moved. */
  private async copyFrom(node: NodeId): Promise<boolean> {
    const { partition, follower } = this;
    const { peers } = this.options;
    const offset = partition.log.logEndOffset;
    // An epoch without records may be left from an earlier term as the leader.
    await new Promise((done) => follower.truncateToOffset(offset, done));
    const read: PeerRecords = await peers.read(node, this, offset, this.ownEpoch);
    const { diverging, bytes } = read;
    this.lastErrors.set(node, read.errorCode);
    if (read.errorCode === errorCode.OFFSET_OUT_OF_RANGE) {
      const start = await peers.startOf(node, this);
      // A tiered log cannot start later without the state of the segments before it.
      if (start > offset && !partition.logConfig.isTiered) await new Promise((done) => follower.beginAt(start, done));
    } else if (read.errorCode !== 0) return false;
    else if (diverging === null)
      await new Promise((done) => follower.append({ ...read, recordsStart: 0, recordsEnd: bytes.length }, done, node));
    else if (this.hasOnlyUncommitted(read)) this.forked.add(node);
    else if (this.options.isSubstitute && read.highWatermark <= this.sharedOffset(read)) this.unproven.add(node);
    else if (!this.hasLaterEpoch(node))
      await new Promise((done) => follower.truncateTo(diverging.epoch, diverging.endOffset, done));
    const { logEndOffset } = partition.log;
    if (logEndOffset === offset && this.hasLaterEpoch(node)) this.forked.add(node);
    if (logEndOffset > Math.max(offset, this.copiedOffset)) {
      this.copiedOffset = logEndOffset;
      this.noteProgress(node);
    }
    return logEndOffset !== offset;
  }

  /**
   * A leader also commits records of earlier epochs, so a later epoch does not prove that a diverging log is the better one.
   * This replica was in sync, and has therefore written every committed record and truncated whatever contradicts one. Only
   * a restored copy has not, which the peer's high watermark then shows. Any other replica needs its own as the proof.
   */
  private hasOnlyUncommitted(read: PeerRecords): boolean {
    const { quorum } = this.options;
    const sharedOffset = this.sharedOffset(read);
    const isTrusted = quorum !== null && (quorum.countsSelf || this.partition.log.highWatermark > sharedOffset);
    return isTrusted && read.highWatermark <= sharedOffset;
  }

  private sharedOffset({ diverging }: PeerRecords): number {
    return truncationOffsetFor(this.partition.log, diverging!.epoch, diverging!.endOffset);
  }

  /** The peers that have not responded, or whose records could not be copied. */
  private get unsettled(): NodeId[] {
    return this.options.others.filter((node) => !this.ends.has(node) || this.isAhead(node));
  }

  /** Those peers, the diverging ones, and the ones whose replicas are offline. */
  private get unknown(): NodeId[] {
    const { unsettled } = this;
    return this.options.others.filter(
      (node) => unsettled.includes(node) || this.diverging.has(node) || this.ends.get(node) === null,
    );
  }

  /**
   * A system crash takes no committed record from a durable replica. Restored files and a journal without its last frames
   * look the same, though, so a majority of the replicas must have been compared, not counting those that lag.
   */
  private get isComplete(): boolean {
    const { log } = this.partition;
    const { others, hasOnlyCrashed } = this.options;
    if (this.durability === 'cached' || log.evidence.durability !== this.durability || !hasOnlyCrashed()) return false;
    if (others.some((node) => this.isAhead(node))) return false;
    const current = others.filter((node) => (this.ends.get(node)?.offset ?? -1) >= log.highWatermark);
    return 2 * (current.length + 1) > others.length + 1;
  }

  /** An ISR that was smaller than a majority may have committed records, and this replica stands for that ISR. */
  private get hasQuorum(): boolean {
    const { quorum, others } = this.options;
    const { unknown } = this;
    if (quorum === null || unknown.length === 0) return true;
    const intact = others.filter((node) => !unknown.includes(node) && this.ends.get(node)?.hasLostRecords !== true);
    return quorum.countsSelf && meetsEveryMajority(quorum.sets, [this.partition.host.replication.nodeId, ...intact]);
  }

  private isAwaited(node: NodeId): boolean {
    const { peers, timeoutMs, absentUntilMs, restartMs } = this.options;
    const { clock, replication } = this.partition.host;
    const nowMs = clock.monotonicMs();
    // A broker that is recovering very many logs responds late, but steadily.
    const isQueued = this.asking.has(node) && !this.ends.has(node);
    const sinceMs = isQueued ? peers.lastResponseMs(node) : (this.progressedMs.get(node) ?? this.startedMs);
    const isAlive = replication.brokers.isAlive(node) && nowMs < Math.max(sinceMs, this.startedMs) + timeoutMs;
    if (isAlive) this.lastAliveMs.set(node, nowMs);
    const restartedByMs = (this.lastAliveMs.get(node) ?? this.startedMs) + restartMs;
    const untilMs = this.isComplete ? restartedByMs : Math.max(absentUntilMs, restartedByMs);
    return isAlive || (nowMs < untilMs && !this.isWaitEnded);
  }

  private mayLead(): boolean {
    const { log, host, identity } = this.partition;
    if (this.missing?.state === 'discarded') return true;
    const { unsettled, unknown } = this;
    const awaited = unsettled.filter((node) => this.isAwaited(node));
    const isQuiet = host.clock.monotonicMs() < this.startedMs + quietMs;
    this.absent = isQuiet ? [] : awaited.filter((node) => !host.replication.brokers.isAlive(node));
    if (!isQuiet) this.reportDivergence();
    const nextOffset = log.evidence.expectedEnd?.flushedOffset ?? 0;
    const mayGiveUp = this.isWaitEnded || host.settingsOf(identity.topicRow).allowsUncleanElection === true;
    if (log.logEndOffset >= nextOffset || unknown.length === 0 || mayGiveUp) {
      this.missing = null;
      if (mayGiveUp || this.hasQuorum) return awaited.length === 0;
      if (!isQuiet) this.absent = unknown.filter((node) => !awaited.includes(node) || this.absent.includes(node));
      return false;
    }
    if (awaited.length > 0 && this.missing === null) return false;
    this.absent = unknown;
    const detail = `${missingEndDetail}, and broker ${unknown.join(' or ')} may have them`;
    if (detail !== this.missing?.detail) host.suspectLog(identity, log.logEndOffset);
    this.missing = { firstOffset: log.logEndOffset, nextOffset, state: 'pending', detail };
    return false;
  }

  private reportDivergence(): void {
    const brokers = [...this.diverging].filter(([, kind]) => kind === 'undecided').map(([node]) => node);
    if (brokers.length === 0 || this.hasReportedDivergence) return;
    this.hasReportedDivergence = true;
    this.partition.host.logger.warn({ partition: this.partition.name, brokers }, undecidedMessage);
  }

  private report(fromOffset: number): void {
    const { log, host, name, identity } = this.partition;
    const { lines } = host.replication;
    const { unsettled } = this;
    const lost = { firstOffset: log.logEndOffset, nextOffset: log.evidence.expectedEnd?.offset ?? 0 };
    const reason =
      unsettled.length === 0 ? 'no replica has them' : `broker ${unsettled.join(' or ')} did not provide them`;
    if (log.evidence.expectedEnd?.loss === 'evident' && lost.firstOffset < lost.nextOffset && this.missing === null)
      host.abandoned(identity, lost, reason);
    // Without evidence of a loss, the peer may merely have had records that were not committed yet.
    const kind = log.evidence.expectedEnd?.loss === 'evident' ? 'lost' : 'newer';
    if (log.logEndOffset !== fromOffset)
      lines.info(name, {}, `a leader has copied ${kind} records from another replica`);
    if (unsettled.length === 0) return;
    const errorCodes = unsettled.map((node) => this.lastErrors.get(node) ?? errorCode.REQUEST_TIMED_OUT);
    lines.info(
      name,
      { brokers: unsettled, errorCodes },
      'a leader continues without comparing its log with every replica',
    );
  }
}
