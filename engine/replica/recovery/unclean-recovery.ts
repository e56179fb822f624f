import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { DiskError } from '../../base/disk.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { UncleanEpochs } from '../../log/manifest/manifest.ts';
import type { ReplicaWaits } from '../../protocol/scrub-report.ts';
import { BrokerRestart, keepsCommits, mayLeadAsLastMember } from '../common/broker-restart.ts';
import { type PeerCalls, PeerLogs } from '../comparing/peer-logs.ts';
import { confirmEnd } from '../copying/confirm-end.ts';
import type { FollowedPartition } from '../following/follower.ts';
import { raiseUncleanEpochs } from '../following/unclean-history.ts';
import { quorumSetsOf } from '../leading/flush-quorum.ts';
import type { Assignment } from '../leading/leadership.ts';
import type { Partition, PartitionRecovery } from '../partition/partition.ts';
import { EpochRaises } from './epoch-raises.ts';
import { LogComparison } from './log-comparison.ts';
import type { ComparisonStep } from './source-comparison.ts';
import { SourceComparison } from './source-comparison.ts';

export interface UncleanRecoveryOptions {
  readonly calls: PeerCalls;
  readonly clock: Clock;
  /** millrace.unclean.recovery.timeout.ms */
  timeoutMs(): number;
  /** The replica has compared its log, and takes its role from the metadata again. */
  compared(partition: Partition): void;
  isInIsr(partition: Partition): boolean;
  fatal(error: unknown): void;
}

const maxNamed = 5;
/** The death of a process loses nothing, so only brokers that restart together are waited for: this share of the timeout. */
const processCrashShare = 1 / 10;

/**
 * Keeps a replica that may lack committed records from leading until it has compared its log with the other replicas
 * (docs/decisions/0064). Unlike the unclean recovery of KIP-966, it runs on the elected broker, and so works with any
 * controller.
 */
export class UncleanRecovery implements PartitionRecovery {
  readonly peers: PeerLogs;
  readonly restart: BrokerRestart;
  private readonly options: UncleanRecoveryOptions;
  private readonly raises: EpochRaises;
  private readonly running = new Map<Partition, LogComparison>();
  private readonly comparedEpochs = new WeakMap<Partition, number>();
  private readonly settling = new Set<Partition>();

  constructor(options: UncleanRecoveryOptions) {
    this.options = options;
    this.raises = new EpochRaises(options.compared);
    this.restart = new BrokerRestart(options.clock, options.timeoutMs);
    this.peers = new PeerLogs(options.calls, options.clock);
  }

  /** The comparison that keeps the replica from leading, if any. */
  comparisonOf(partition: Partition): LogComparison | undefined {
    const comparison = this.running.get(partition);
    return comparison?.isCurrent === true ? comparison : undefined;
  }

  isComparing(partition: Partition): boolean {
    return this.comparisonOf(partition) !== undefined;
  }

  isUnconfirmed(partition: Partition): boolean {
    if (this.isComparing(partition)) return true;
    return (
      this.restart.areDirectoriesOutdated &&
      partition.hasLog &&
      partition.log.evidence.expectedEnd !== null &&
      !this.options.isInIsr(partition)
    );
  }

  /**
   * Calls `agreed` once the follower has its leader's unclean epochs, and its log has no fork from the leader's, unless it
   * stops following before that.
   */
  checkFollower(follower: FollowedPartition, leader: NodeId, isInIsr: boolean, agreed: () => void): void {
    const steps: ComparisonStep[] = ['epochs'];
    if (!isInIsr && follower.lastEpoch >= 0) steps.push('forks', 'compaction');
    if (!isInIsr) steps.push('start');
    new SourceComparison(this.peers, { node: leader, role: 'leader' }, follower, steps)
      .untilAgreed()
      .then((mayFetch) => mayFetch && agreed())
      .catch(this.options.fatal);
  }

  /** Only now is it known whether the replica's stray logs have records that the partition lacks. */
  caughtUp(partition: Partition, leader?: NodeId): void {
    const { log, host, identity, leaderEpoch, name } = partition;
    if (log.evidence.strays.length === 0 || !partition.isOnline || this.settling.has(partition)) return;
    const brokerEpoch = leader === undefined ? undefined : host.replication.brokers.activeEpoch(leader);
    const isIntact =
      this.restart.hasKeptRunning(brokerEpoch) && host.settingsOf(identity.topicRow).allowsUncleanElection !== true;
    // A power failure of all replicas may take committed records, so only a cleanly elected successor proves anything.
    const isUncommitted = (epoch: number) =>
      isIntact && leaderEpoch === epoch + 1 && log.evidence.uncleanEpochs.unclean <= epoch;
    this.settling.add(partition);
    log.repair
      .settleStrays(isUncommitted)
      .catch((error: unknown) => {
        if (!(error instanceof LogError || error instanceof DiskError)) return this.options.fatal(error);
        return host.logger.warn({ err: error, partition: name }, 'stray logs are checked again after the next restart');
      })
      .finally(() => this.settling.delete(partition));
  }

  waits(): ReplicaWaits {
    const brokers = new Set<number>();
    const partitions: string[] = [];
    let count = 0;
    for (const { absent, partition } of this.running.values()) {
      if (absent.length > 0 && ++count <= maxNamed) partitions.push(partition.name);
      for (const id of absent) brokers.add(id);
    }
    return { count, brokers: [...brokers], partitions };
  }

  /** An operator gives up the records that only absent replicas have. */
  endWaits(): void {
    for (const comparison of this.running.values()) comparison.endWait();
  }

  defers(partition: Partition, assignment: Assignment): boolean {
    if (this.compares(partition, assignment) || this.raises.defers(partition, assignment)) return true;
    this.caughtUp(partition);
    return false;
  }

  hasLostFlushedRecords({ log }: Partition): boolean {
    return this.restart.loss === 'flushed' || log.evidence.expectedEnd?.loss === 'evident';
  }

  private compares(partition: Partition, assignment: Assignment): boolean {
    const { leaderEpoch, replicas, isRecovering, replacedLeader } = assignment;
    const { log, host } = partition;
    const noteUncompared = () =>
      raiseUncleanEpochs(partition, leaderEpoch, { [this.kindOfDoubt(partition, isRecovering === true)]: leaderEpoch });
    // A log that has been in sync since the restart lacks nothing. An empty one cannot show that.
    const mayLackCommits = log.evidence.expectedEnd !== null || log.logEndOffset === 0;
    const settings = host.settingsOf(partition.identity.topicRow);
    // A substitute may have been out of sync, so it counts no more than an emptied replica does.
    const isSubstitute = replacedLeader !== undefined && keepsCommits(settings);
    const needsQuorum = isSubstitute || (mayLackCommits && this.restart.needsQuorum(settings));
    const mayHaveLostLog = log.logEndOffset === 0 && this.restart.mayHaveLostLog(settings);
    const mayBeUnclean = isRecovering === true || ((needsQuorum || mayHaveLostLog) && mayLeadAsLastMember(assignment));
    const isInDoubt = log.evidence.expectedEnd !== null || (mayBeUnclean && log.epochs.latest < leaderEpoch);
    if (!isInDoubt || !partition.isOnline || this.comparedEpochs.get(partition) === leaderEpoch) return false;
    const timeoutMs = this.options.timeoutMs();
    if (replicas.length === 1 || (timeoutMs === 0 && !needsQuorum && log.evidence.expectedEnd?.loss !== 'evident')) {
      if (replicas.length > 1) void noteUncompared();
      confirmEnd(partition);
      return false;
    }
    partition.follow(leaderEpoch);
    if (this.isComparing(partition)) return true;
    // The comparison may be interrupted when it has copied some records, and the next one needs the quorum too.
    if (needsQuorum) log.evidence.doubtEnd();
    const others = replicas.filter((id) => id !== host.replication.nodeId && id !== replacedLeader);
    const graceMs = timeoutMs * processCrashShare;
    const restartMs = log.evidence.expectedEnd === null ? 0 : graceMs;
    // An empty log may be opened long after the kill, and then waits for no broker that could have been back by now.
    const afterKillMs = mayHaveLostLog ? this.restart.startedAfterKillMs + graceMs : Number.NEGATIVE_INFINITY;
    const absentUntilMs = Math.max(this.absentUntilMs(partition, timeoutMs), afterKillMs);
    if (mayHaveLostLog) log.evidence.doubtEnd();
    const comparison = new LogComparison({
      partition,
      leaderEpoch,
      others,
      isUnclean: isRecovering === true,
      quorum: needsQuorum
        ? { sets: quorumSetsOf(assignment), countsSelf: !isSubstitute && !this.hasLostFlushedRecords(partition) }
        : null,
      isSubstitute,
      peers: this.peers,
      timeoutMs,
      absentUntilMs,
      restartMs,
      hasOnlyCrashed: () => this.hasOnlyCrashed(partition, isRecovering === true),
      noteUncompared,
    });
    this.running.set(partition, comparison);
    const ended = (mayLead: boolean): void => {
      if (this.running.get(partition) === comparison) this.running.delete(partition);
      if (!mayLead || !comparison.isCurrent) return;
      this.comparedEpochs.set(partition, leaderEpoch);
      confirmEnd(partition);
      this.options.compared(partition);
    };
    comparison.run().then(ended).catch(this.options.fatal);
    return true;
  }

  private kindOfDoubt({ log }: Partition, isUnclean: boolean): keyof UncleanEpochs {
    const showsNoLoss = log.evidence.expectedEnd?.loss === 'suspected' && !log.evidence.hadBrokenEnd;
    const isAsLeft = !this.restart.areDirectoriesOutdated && !this.restart.followsSystemCrash;
    return showsNoLoss && isAsLeft && !isUnclean ? 'unverified' : 'unclean';
  }

  /** Unless its topic allows unclean elections, a replica that the controller elects after a crash was in sync before. */
  private hasOnlyCrashed({ log, host, identity }: Partition, isUnclean: boolean): boolean {
    const mayHaveLagged = isUnclean && host.settingsOf(identity.topicRow).allowsUncleanElection === true;
    return this.restart.followsSystemCrash && log.evidence.expectedEnd?.loss !== 'evident' && !mayHaveLagged;
  }

  /** Only evidence of a loss, a system crash or outdated directories justify a long wait for fenced brokers. */
  private absentUntilMs({ log }: Partition, timeoutMs: number): number {
    if (log.evidence.expectedEnd?.loss === 'evident') return this.options.clock.monotonicMs() + timeoutMs;
    return this.restart.absentUntilMs;
  }
}
