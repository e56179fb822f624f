import { absenceMutations } from '../absences/mutations.ts';
import { durabilityMutations } from '../durability/mutations.ts';
import { damageMutations } from '../faults/damage-mutations.ts';
import { handoffMutations } from '../handoffs/mutations.ts';
import { hostMutations } from '../hosts/mutations.ts';
import { fetchSessionMutations } from './fetch-sessions.ts';
import { sleepMutations } from './sleep.ts';
import { summaryMutations } from './summaries.ts';

/** A deliberate bug, injected by replacing text in a module as it is loaded. */
export interface Mutation {
  readonly name: string;
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The number of seeds within which the mutation must be detected. */
  readonly seeds: number;
  /** Uses seeds with complete brokers. */
  readonly withData?: boolean;
  /** Uses only those broker seeds that have consumer groups. */
  readonly withGroups?: boolean;
  /** Uses seeds with transactions. */
  readonly withTransactions?: boolean;
  /** Uses seeds with a share group. */
  readonly withShares?: boolean;
  /** Uses seeds with delayed records. */
  readonly withDelays?: boolean;
  /** Uses seeds with tiered storage, on complete brokers. */
  readonly withTier?: boolean;
  /** Uses seeds in which hosts become unreachable. */
  readonly withHosts?: boolean;
  /** Uses seeds in which the files of replicas are damaged. */
  readonly withDamage?: boolean;
  readonly withHandoffs?: boolean;
  readonly withOutages?: boolean;
  readonly withAbsences?: boolean;
  readonly withSummaries?: boolean;
}

export const mutations: readonly Mutation[] = [
  {
    name: 'a voter votes for whoever asks, again and again',
    file: 'engine/raft/requests.ts',
    from: 'if (core.voted !== null) return sameReplica(core.voted, request.candidate);',
    to: 'if (core.voted !== null) core.voted = null;',
    seeds: 200,
  },
  {
    name: 'a response does not wait until the vote is durable',
    file: 'engine/quorum/election-store.ts',
    from: 'if (this.#persisting > 0) this.#held.push(act);\n    else act();',
    to: 'act();',
    seeds: 400,
  },
  {
    name: 'votes and pre-votes are granted to candidates with outdated logs',
    file: 'engine/raft/requests.ts',
    from: '!isBehind(theirs, end) && (loss === undefined || reachesBound(theirs, loss.state));',
    to: 'request.lastEpoch >= 0;',
    seeds: 200,
  },
  {
    name: 'a fetch acknowledges unflushed records',
    file: 'engine/raft/poll.ts',
    from: 'core.flushedOffset < core.end.offset || ',
    to: '',
    seeds: 200,
  },
  {
    name: 'a minority is enough to commit',
    file: 'engine/raft/leadership.ts',
    from: 'ends[this.#set.majority - 1]',
    to: 'ends[Math.max(0, this.#set.majority - 2)]',
    seeds: 200,
  },
  {
    name: 'a leader counts its own unflushed records towards the majority',
    file: 'engine/raft/raft.ts',
    from: 'core.end = { offset: event.endOffset, epoch: core.epoch };',
    to: 'core.end = { offset: event.endOffset, epoch: core.epoch };\n        core.role.leadership.flushed(event.endOffset);',
    seeds: 400,
  },
  {
    name: 'a voter does not truncate a log that diverges from the leader’s',
    file: 'engine/raft/leader-comparison.ts',
    from: 'core.truncate(end);',
    to: '',
    seeds: 200,
  },
  {
    name: 'an epoch change without a new vote or leader is not persisted',
    file: 'engine/raft/core.ts',
    from: 'if (!isOwed && epoch === last.epoch && ',
    to: 'if (!isOwed && ',
    seeds: 200,
  },
  {
    name: 'a follower takes the leader’s high watermark for its own',
    file: 'engine/raft/responses.ts',
    from: 'Math.min(response.highWatermark, core.end.offset)',
    to: 'response.highWatermark',
    seeds: 200,
  },
  {
    name: 'a former leader rejects messages that still name it as the leader',
    file: 'engine/raft/requests.ts',
    from: 'if (leaderId === core.local.id) return core.leaderId === core.local.id;',
    to: "if (leaderId === core.local.id) return name === 'leader' || name === 'resigned';",
    seeds: 400,
  },
  {
    name: 'a node flushes while a snapshot is being installed',
    file: 'engine/quorum/raft-flusher.ts',
    from: 'if (this.isFlushing || this.isInstalling ||',
    to: 'if (this.isFlushing ||',
    seeds: 1_000,
  },
  {
    name: 'startup treats unflushed data in the page cache as durable',
    file: 'engine/quorum/partition-raft-log.ts',
    from: 'await completed((done) => log.flush(done));',
    to: '',
    seeds: 400,
  },
  {
    name: 'a deposed controller keeps its uncommitted records',
    file: 'engine/metadata/image/metadata-image.ts',
    from: 'this.#state.log.dropFrom(this.#highWatermark);',
    to: '',
    seeds: 200,
  },
  {
    name: 'a change is acknowledged before it is committed',
    file: 'engine/controller/waiting-requests.ts',
    from: 'if (offset <= this.#reached) {',
    to: 'if (offset >= 0) {',
    seeds: 400,
  },
  {
    name: 'a segment that is being deleted can still be looked up',
    file: 'engine/log/retention/retention.ts',
    from: 'for (const segment of deletable) segment.markGone();',
    to: '',
    seeds: 400,
  },
  {
    name: 'a high watermark does not wait for followers',
    file: 'engine/replica/leading/leadership.ts',
    from: 'if (!this.isAwaited(follower, logEndOffset, nowMs)) continue;',
    to: 'continue;',
    seeds: 200,
    withData: true,
  },
  {
    name: 'an acks=all record is acknowledged before it is replicated',
    file: 'engine/replica/partition/partition-replication.ts',
    from: 'followers !== null && append.acks === -1',
    to: 'followers !== null && append.acks === -2',
    seeds: 200,
    withData: true,
  },
  ...sleepMutations,
  {
    name: 'a follower does not truncate records that its leader lacks',
    file: 'engine/replica/following/follower.ts',
    from: 'this.truncateToOffset(truncationOffsetFor(this.partition.log, leaderEpoch, endOffset), done);',
    to: "done(truncationOffsetFor(this.partition.log, leaderEpoch, endOffset) < 0 ? 'failed' : 'ok');",
    seeds: 200,
    withData: true,
  },
  {
    name: 'a follower that is being truncated replicates from the next leader',
    file: 'engine/replica/following/follower.ts',
    from: 'this.partition.whenReplicationIdle(() => {\n      if (!this.isCurrent) return;\n      this.write(false, () => {',
    to: 'this.partition.whenOpen(() => {\n      if (!this.isCurrent) return;\n      queueMicrotask(() => {',
    seeds: 400,
    withData: true,
  },
  {
    name: 'an ISR shrinks without the controller',
    file: 'engine/replica/leading/leadership.ts',
    from: "return stays ? null : this.propose({ kind: 'shrink', isr });",
    to: 'this.isr = isr;\n    return null;',
    seeds: 600,
    withData: true,
  },
  {
    name: 'an out-of-sync replica is elected although unclean elections are disabled',
    file: 'engine/controller/partition-change.ts',
    from: "election === 'unclean' ? present",
    to: "election === 'online' ? present",
    seeds: 300,
    withData: true,
  },
  {
    name: 'a broker stays in the ISR after an unclean shutdown',
    file: 'engine/controller/leadership.ts',
    from: 'return { ...outOfIsr(partition, id), uncleanBroker: id };',
    to: 'return null;',
    seeds: 600,
    withData: true,
  },
  {
    name: 'offset commits are acknowledged before they are replicated',
    file: 'engine/shard/topic-machines/machine-partition.ts',
    from: 'batch.length, -1, this',
    to: 'batch.length, 1, this',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a new coordinator loads its groups only up to the high watermark',
    file: 'engine/shard/topic-machines/machine-loader.ts',
    from: 'this.endOffset = log.nextOffset;',
    to: 'this.endOffset = log.highWatermark;',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a re-elected coordinator reuses its stale state',
    file: 'engine/shard/topic-machines/topic-machines.ts',
    from: 'if (known === undefined) return;\n    this.hosted.delete(row);',
    to: 'if (known?.partition.isLoaded !== false) return;\n    this.hosted.delete(row);',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a member of an earlier generation commits offsets',
    file: 'engine/groups/offset-calls.ts',
    from: 'if (generationId !== group.generationId) return errorCode.ILLEGAL_GENERATION;',
    to: '',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a rebalance reuses the previous generation ID',
    file: 'engine/groups/classic-group.ts',
    from: 'this.generationId += 1;',
    to: 'this.generationId = Math.min(this.generationId + 1, 2);',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a member gets a partition before its owner has revoked it',
    file: 'engine/groups/consumer/consumer-group.ts',
    from: 'return this.owners.get(topicId)?.has(partition) === true;',
    to: 'return false;',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a restarting static member is removed when its revocation times out',
    file: 'engine/groups/consumer/steps.ts',
    from: ' && epoch !== restartingEpoch',
    to: '',
    seeds: 300,
    withGroups: true,
  },
  {
    name: 'a marker is forgotten',
    file: 'engine/shard/transactions/marker-writer.ts',
    from: 'if (leader === null) this.written(missing);',
    to: 'if (leader === null || missing.partition === 1) this.written(missing);',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a transaction is complete when the first partition has its marker',
    file: 'engine/shard/transactions/marker-writer.ts',
    from: 'if (end.left > 0) return;',
    to: '',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a marker that a partition refuses counts as written',
    file: 'engine/shard/transactions/marker-writer.ts',
    from: 'else if (!isOutdated.has(code)) this.retry(missing);',
    to: 'else this.written(missing);',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a new coordinator does not complete prepared transactions',
    file: 'engine/transactions/machine.ts',
    from: 'for (const entry of this.open) if (entry.pending === null && isEnding(entry.transaction)) this.end(entry, true);',
    to: '',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a commit is acknowledged before it is recorded',
    file: 'engine/transactions/machine.ts',
    from: 'this.record(entry, decision.next, (code) => this.conclude(call, waiter, code, decision.next));',
    to: 'this.record(entry, decision.next, () => {});\n      this.conclude(call, waiter, 0, decision.next);',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a new coordinator responds from records that are not committed',
    file: 'engine/transactions/machine.ts',
    from: 'this.tail?.add(id);',
    to: '',
    seeds: 20_000,
    withTransactions: true,
  },
  {
    name: 'partitions are not verified',
    file: 'engine/broker/verify-transaction.ts',
    from: "if (!participant.adds && !services.config().values.boolean('transaction.partition.verification.enable')) {",
    to: 'if (!participant.adds) {',
    seeds: 2000,
    withTransactions: true,
  },
  {
    name: 'a batch that was verified before the marker begins another transaction',
    file: 'engine/replica/appending/staging.ts',
    from: 'if (verifiedAtMs <= (entry?.endedAtMs ?? 0)) return errorCode.INVALID_TXN_STATE;',
    to: '',
    seeds: 2000,
    withTransactions: true,
  },
  {
    name: 'InitProducerId does not fence the previous producer',
    file: 'engine/transactions/transitions.ts',
    from: 'return begin({ epoch: epoch + 1, lastEpoch: noEpoch });',
    to: 'return begin({ epoch: Math.max(epoch, 0), lastEpoch: noEpoch });',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a timed-out transaction is aborted without an epoch bump',
    file: 'engine/transactions/transitions.ts',
    from: 'const epoch = raisedEpoch(transaction.epoch);',
    to: 'const epoch = transaction.epoch;',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a client is fenced because its own transaction has timed out',
    file: 'engine/transactions/transitions.ts',
    from: 'const lastEpoch = clientVersion >= versionWithEpochs ? transaction.epoch : noEpoch;',
    to: 'const lastEpoch = noEpoch;',
    seeds: 2000,
    withTransactions: true,
  },
  {
    name: 'requests of the next transaction are decided while the last one is being ended',
    file: 'engine/transactions/machine.ts',
    from: 'pending === null && !isEnding(transaction) &&',
    to: 'pending === null &&',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a producer ID is not replaced when its epochs are exhausted',
    file: 'engine/transactions/transaction.ts',
    from: 'return epoch >= maxEpoch - 1;',
    to: 'return epoch > maxEpoch;',
    seeds: 2000,
    withTransactions: true,
  },
  {
    name: 'a fetch omits aborted transactions that began before the fetch offset',
    file: 'engine/log/indexes/transaction-index.ts',
    from: 'if (transaction.firstOffset < upperBound) into.push(transaction);',
    to: 'if (transaction.firstOffset < upperBound && transaction.firstOffset >= fetchOffset) into.push(transaction);',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a transactional offset takes effect before its commit marker',
    file: 'engine/groups/offset-store.ts',
    from: 'if (producerId !== null && value !== null) {',
    to: 'if (producerId === -2n && value !== null) {',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'offsets of an aborted transaction take effect',
    file: 'engine/groups/offset-store.ts',
    from: 'if (offsets === undefined || !isCommitted) return;',
    to: 'if (offsets === undefined) return;',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'read_committed consumers get records of open transactions',
    file: 'engine/log/producers/producer-state.ts',
    from: 'const open = this.#open.length === 0 ? noOffset : this.#open[0].firstOffset;',
    to: 'const open = noOffset;',
    seeds: 400,
    withTransactions: true,
  },
  {
    name: 'a removed voter cannot be a candidate while its removal is uncommitted',
    file: 'engine/raft/core.ts',
    from: 'if (this.isVoter()) return true;',
    to: 'if (this.epoch >= 0) return this.isVoter();',
    seeds: 1_000,
  },
  {
    name: 'half of the voters are a majority',
    file: 'engine/raft/voter-set.ts',
    from: 'return Math.floor(this.voters.length / 2) + 1;',
    to: 'return Math.ceil(this.voters.length / 2);',
    seeds: 200,
  },
  {
    name: 'a new leader delivers before it has replayed what the last one delivered',
    file: 'engine/replica/delays/partition-delays.ts',
    from: ' && state.nextOffset >= this.ledFromOffset',
    to: '',
    seeds: 100,
    withDelays: true,
  },
  {
    name: 'a re-elected leader does not retry its interrupted deliveries',
    file: 'engine/replica/delays/deliveries.ts',
    from: 'options.index.requeueAll();',
    to: '',
    seeds: 200,
    withDelays: true,
  },
  {
    name: 'delayed records are delivered early, along with a due record',
    file: 'engine/replica/delays/deliveries.ts',
    from: 'index.takeDue(nowMs,',
    to: 'index.takeDue(nowMs + 5,',
    seeds: 100,
    withDelays: true,
  },
  {
    name: 'an acknowledgement is confirmed before it is stored',
    file: 'engine/shard/share/share-partition-leader.ts',
    from: 'if (outcome === succeeded) loaded!.state.store(done);',
    to: 'if (outcome === succeeded) done(outcome);',
    seeds: 200,
    withShares: true,
  },
  {
    name: 'a dead letter is given up when its topic is away',
    file: 'engine/shard/share/dead-letters/sender.ts',
    from: 'if (problem !== null) {',
    to: "if (problem === '') {",
    seeds: 50,
    withShares: true,
  },
  {
    name: 'a member that leaves releases the records of all members',
    file: 'engine/share/partition/share-partition.ts',
    from: 'if (isLockedBy(span, memberId)) this.release(span, nowMs);',
    to: 'if (span.state === recordState.acquired) this.release(span, nowMs);',
    seeds: 100,
    withShares: true,
  },
  {
    name: 'a new leader forgets the stored states of records',
    file: 'engine/shard/share/share-partition-leader.ts',
    from: 'records.restore(first.stateBatches,',
    to: 'records.restore([],',
    seeds: 50,
    withShares: true,
  },
  {
    name: 'markers in the local log do not abort records in the tier',
    file: 'engine/shard/remote/read/page-reads.ts',
    from: 'aborted: [...page.aborted, ...local]',
    to: 'aborted: page.aborted',
    seeds: 200,
    withTransactions: true,
    withTier: true,
  },
  {
    name: 'a follower starts after the tiered offsets without the producer state',
    file: 'engine/replica/following/follower.ts',
    from: '{ ...found, logStartOffset }',
    to: '{ ...found, logStartOffset, producerSnapshot: null }',
    seeds: 50,
    withTier: true,
  },
  ...hostMutations,
  ...fetchSessionMutations,
  ...damageMutations,
  ...handoffMutations,
  ...durabilityMutations,
  ...absenceMutations,
  ...summaryMutations,
];
