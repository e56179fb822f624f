import { assert } from '../base/assert.ts';
import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { Timer } from '../base/clock.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { batchBaseOffset, batchIdentity, batchLastOffset } from '../protocol/records/batch-view.ts';
import { Raft } from '../raft/raft.ts';
import type {
  KraftUpgradeRejection,
  RaftEffect,
  RaftEvent,
  RaftRequest,
  RaftResponse,
  ReplicaKey,
  Voter,
} from '../raft/types.ts';
import { sameReplica } from '../raft/voter-set.ts';
import { CommitCheckpoint } from './commit-checkpoint.ts';
import { ElectionStore } from './election-store.ts';
import { LossMonitor } from './loss-monitor.ts';
import { MetadataConflict } from './metadata-conflict.ts';
import {
  type MetadataListener,
  type MetadataLog,
  MetadataLogError,
  type QuorumDescription,
  type SnapshotId,
} from './metadata-log.ts';
import { describedQuorum } from './quorum-description.ts';
import { RaftDelivery } from './raft-delivery.ts';
import type { RaftDriverOptions } from './raft-driver-options.ts';
import { RaftFlusher } from './raft-flusher.ts';
import type { RaftLog } from './raft-log.ts';
import { controlBatch, MetadataBatchWriter } from './raft-records.ts';
import { RaftReplies } from './raft-replies.ts';
import { type RaftStorage, startOfLog } from './raft-startup.ts';
import { SnapshotManager } from './snapshot-manager.ts';

/**
 * Runs the Raft state machine: applies its effects to the disk, network and listeners, and feeds the results back as
 * events. Events are processed one at a time, and those that a listener triggers are queued.
 */
export class RaftDriver implements MetadataLog {
  readonly #options: RaftDriverOptions;
  readonly #storage: RaftStorage;
  readonly #log: RaftLog;
  readonly #raft: Raft;
  readonly #delivery: RaftDelivery;
  readonly #batches: MetadataBatchWriter;
  readonly #snapshotManager: SnapshotManager;
  readonly #election: ElectionStore;
  readonly #flusher: RaftFlusher;
  readonly #replies: RaftReplies;
  readonly #commits: CommitCheckpoint;
  readonly #conflict: MetadataConflict;
  readonly losses: LossMonitor;
  /** Queued events, and the effects of events that bypassed the queue. */
  #queue: (RaftEvent | readonly RaftEffect[])[] = [];
  #busy = false;
  #isDrainDue = false;
  #started = false;
  /** Events are queued until this is set, since requests may arrive while the snapshot is loading. */
  #isLoaded = false;
  #closed = false;
  #timer: Timer | null = null;
  #onSuccessorElected: (() => void) | null = null;
  #inheritedEndOffset: Offset;

  constructor(storage: RaftStorage, options: RaftDriverOptions) {
    this.#options = options;
    this.#storage = storage;
    this.#election = new ElectionStore(storage, options.raft.canBeVoter ? options.clusterId : null);
    this.#log = storage.log;
    this.#inheritedEndOffset = this.endOffset();
    const { codec, checksum, clock, logger } = options;
    const { disk, directory, snapshots, committedOffset: storedOffset } = storage;
    this.#delivery = new RaftDelivery({
      log: this.#log,
      codec,
      checksum,
      snapshots,
      failed: (error) => this.#fail(error),
      later: (run) => {
        options.clock.schedule(0, () => this.#closed || run());
      },
    });
    this.#batches = new MetadataBatchWriter(checksum, codec);
    this.#snapshotManager = new SnapshotManager(storage, options, this.#delivery, (error) => this.#fail(error));
    this.#replies = new RaftReplies(this.#log, this.#snapshotManager, (error) => this.#fail(error));
    this.#flusher = new RaftFlusher({
      log: this.#log,
      mayFlush: () => !this.#election.isPersisting && !this.#closed,
      flushed: (offset) => this.#post({ type: 'flushed', offset }),
      failed: (error) => this.#fail(error),
    });
    const isSoleVoter = (): boolean => this.isVoter && this.voters.length === 1;
    this.#commits = new CommitCheckpoint({ disk, directory, clock, logger, storedOffset, isSoleVoter });
    this.#delivery.register(this.#commits);
    this.#conflict = new MetadataConflict(storage, options);
    this.losses = new LossMonitor({
      disk,
      clock,
      logger,
      commits: this.#commits,
      conflict: this.#conflict,
      hasMarker: storage.hasLossMarker,
      hasLoss: () => options.raft.canBeVoter && this.hasLoss,
      isSoleVoter,
      hasJoined: () => this.highWatermark() >= 0,
      accepted: () => this.#post({ type: 'loss-accepted' }),
      failed: (error) => this.#fail(error),
    });
    this.#raft = new Raft({
      options: options.raft,
      log: {
        start: () => startOfLog(storage),
        end: () => this.#log.end(),
        endOfEpoch: (epoch) => this.#log.endOfEpoch(epoch) ?? startOfLog(storage),
        latestSnapshot: () => snapshots.latest,
        samples: () => storage.sampler.samples,
        sampleBefore: (offset) => storage.sampler.sampleBefore(offset),
        snapshotSample: () => storage.sampler.snapshotSample,
      },
      random: options.random,
      state: storage.election,
      committedOffset: Math.max(storedOffset, snapshots.latest?.offset ?? 0) || -1,
      staticVoters: options.staticVoters,
      votersInLog: storage.votersInLog,
      kraftVersionsInLog: storage.kraftVersionsInLog,
    });
  }

  get nodeId(): NodeId {
    return this.#options.raft.local.id;
  }

  /** This node as a replica. */
  get local(): ReplicaKey {
    return this.#options.raft.local;
  }

  /** The current voter set. */
  get voters(): readonly Voter[] {
    return this.#raft.voters;
  }

  /** Whether this node's ID and directory ID are in the voter set. */
  get isVoter(): boolean {
    return this.voters.some((voter) => sameReplica(voter, this.local));
  }

  /** Whether this node may still lack records that it once acknowledged. */
  get hasLoss(): boolean {
    return this.#raft.hasLoss;
  }

  /** Finalized level of the feature kraft.version. */
  get kraftVersion(): number {
    return this.#raft.kraftVersion;
  }

  register(listener: MetadataListener): void {
    assert(!this.#started, 'listeners register before the start');
    this.#delivery.register(listener);
  }

  /**
   * Loads the latest snapshot into the listeners, then joins the quorum. Throws the same errors as `openRaftStorage`.
   */
  async start(): Promise<void> {
    assert(!this.#started, 'started once');
    this.#started = true;
    const { latest } = this.#storage.snapshots;
    if (latest !== null && latest.offset > 0) await this.#delivery.loadSnapshot(latest);
    this.#queue.unshift({ type: 'start' });
    this.#isLoaded = true;
    this.#drain();
    this.losses.start();
  }

  // The writer's interface

  isLeader(): boolean {
    return !this.#closed && this.#delivery.leads !== null;
  }

  leaderId(): NodeId {
    return this.#raft.leaderId;
  }

  epoch(): LeaderEpoch {
    return this.#raft.epoch;
  }

  get votedId(): NodeId {
    return this.#raft.votedId;
  }

  /** unattached, prospective, candidate, leader, follower or resigned: the metric `current-state`. */
  get role(): string {
    return this.#raft.roleName;
  }

  /** The records below this offset are still those that the last process has left. */
  get inheritedEndOffset(): Offset {
    return this.#inheritedEndOffset;
  }

  endOffset(): Offset {
    return this.#log.end().offset;
  }

  highWatermark(): Offset {
    return this.#raft.highWatermark < 0 ? -1 : this.#delivery.committed;
  }

  get isBacklogged(): boolean {
    return this.#delivery.uncommittedBytes > metadataLogLimits.uncommittedBytes;
  }

  latestSnapshot(): SnapshotId | null {
    return this.#storage.snapshots.latest;
  }

  append(epoch: LeaderEpoch, records: readonly MetadataRecord[], continues = false): Offset {
    assert(records.length > 0, 'an append without records');
    this.#requireLeadership(epoch);
    if (!continues && this.isBacklogged) {
      throw new MetadataLogError('backlogged', 'too many metadata records are not yet committed');
    }
    const place = { baseOffset: this.endOffset(), epoch, timestampMs: this.#options.clock.wallMs() };
    const bytes = this.#batches.batch(place, records, metadataLogLimits.batchBytes);
    if (bytes === null) {
      throw new MetadataLogError(
        'too-large',
        `${records.length} metadata records are too large, or contain a string that is too long`,
      );
    }
    this.#write(() => {
      this.#appendBatch(bytes);
      const endOffset = this.#log.end().offset;
      this.#queue.push(this.#raft.step({ type: 'appended', endOffset }, this.#options.clock.monotonicMs()));
      this.#delivery.written(bytes, records);
    });
    return place.baseOffset + records.length - 1;
  }

  kraftUpgradeError(level: number): KraftUpgradeRejection | null {
    return this.#raft.kraftUpgradeError(level);
  }

  upgradeKraftVersion(epoch: LeaderEpoch, level: number): void {
    this.#requireLeadership(epoch);
    this.#write(() => {
      const event = { type: 'upgrade-kraft-version', version: level } as const;
      const effects = this.#raft.step(event, this.#options.clock.monotonicMs());
      // The caller's next append must come after these control records.
      for (const effect of effects) if (effect.type === 'append-control') this.#perform(effect);
      this.#queue.push(effects.filter(({ type }) => type !== 'append-control'));
    });
  }

  #appendBatch(bytes: Uint8Array): void {
    this.#log.append(bytes);
    this.#storage.sampler.appended(batchBaseOffset(bytes, 0), batchLastOffset(bytes, 0), batchIdentity(bytes, 0));
  }

  #requireLeadership(epoch: LeaderEpoch): void {
    if (!this.isLeader() || this.#delivery.leads !== epoch || !this.#raft.canAppend || this.#raft.epoch !== epoch) {
      throw new MetadataLogError('not-leader', `this node does not lead epoch ${epoch} of the metadata quorum`);
    }
  }

  /** Synchronous completions are deferred until the caller has its offset. */
  #write(write: () => void): void {
    const outermost = !this.#busy;
    this.#busy = true;
    try {
      write();
      this.#flusher.flush();
    } catch (error) {
      this.#fail(error);
      throw new MetadataLogError('not-leader', `the metadata log failed: ${String(error)}`);
    } finally {
      if (outermost) {
        this.#busy = false;
        this.#drainSoon();
      }
    }
  }

  #drainSoon(): void {
    if (this.#isDrainDue) return;
    this.#isDrainDue = true;
    this.#options.clock.schedule(0, () => {
      this.#isDrainDue = false;
      this.#drain();
    });
  }

  resign(epoch: LeaderEpoch): void {
    this.#post({ type: 'resign', epoch });
  }

  requestSnapshot(): void {
    this.#snapshotManager.request(this.#raft);
  }

  /** Resolves when no snapshot is being written. */
  snapshotsSettled(): Promise<void> {
    return this.#snapshotManager.settled();
  }

  describeQuorum(): QuorumDescription | null {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const view = this.#raft.describe(nowMs);
    if (view === null) return null;
    const local = { nodeId: this.nodeId, endOffset: this.endOffset() };
    return describedQuorum(view, this.#raft.voters, local, nowMs, clock.wallMs());
  }

  // Events from the network

  /**
   * Handles a request from another replica. The callback is called once, unless the driver is closed first. The
   * response has at most `maxBytes` of records or of a snapshot, but always a whole batch.
   */
  receive(
    request: RaftRequest,
    respond: (response: RaftResponse) => void,
    maxBytes = metadataLogLimits.readBytes,
  ): void {
    const id = this.#replies.add(respond, maxBytes);
    this.#post({ type: 'request', id, request });
  }

  onResponse(correlation: number, response: RaftResponse): void {
    if (!this.#conflict.completes(correlation, response)) this.#post({ type: 'response', correlation, response });
  }

  onNoResponse(correlation: number): void {
    if (!this.#conflict.completes(correlation, null)) this.#post({ type: 'no-response', correlation });
  }

  /** Reports the complete set of nodes whose hosts have not responded for `silenceMs`. */
  silentHosts(ids: readonly NodeId[], silenceMs: number): void {
    this.#post({ type: 'silent-hosts', ids, silenceMs });
  }

  /**
   * Resigns, if this node is the leader, in favour of the most caught-up voters (KIP-595). Resolves when another node
   * leads, or after `timeoutMs`.
   */
  handOver(timeoutMs: number): Promise<void> {
    const others = this.#raft.voters.some(({ id }) => id !== this.nodeId);
    if (this.#closed || this.#raft.roleName !== 'leader' || !others) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#options.clock.schedule(timeoutMs, resolve);
      this.#onSuccessorElected = () => {
        timer.cancel();
        resolve();
      };
      this.#post({ type: 'resign', epoch: this.#raft.epoch });
    });
  }

  /** Flushes and closes the log. The next start handles uncommitted records. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#delivery.resigned();
    this.#closed = true;
    this.#timer?.cancel();
    this.losses.close();
    this.#snapshotManager.stop();
    await new Promise<void>((resolve) => this.#commits.close(resolve));
    await this.#snapshotManager.settled();
    await new Promise<void>((resolve, reject) => {
      this.#log.close((error) => (error === null ? resolve() : reject(error)));
    });
  }

  // Event processing

  #post(event: RaftEvent): void {
    this.#queue.push(event);
    if (!this.#busy) this.#drain();
  }

  #drain(): void {
    if (this.#busy || this.#closed || !this.#isLoaded) return;
    this.#busy = true;
    try {
      for (let next = this.#queue.shift(); next !== undefined && !this.#closed; next = this.#queue.shift()) {
        const effects = 'type' in next ? this.#raft.step(next, this.#options.clock.monotonicMs()) : next;
        for (const effect of effects) this.#perform(effect);
        this.#flusher.flush();
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#busy = false;
    }
    this.#schedule();
    this.#snapshotManager.maybeSnapshot(this.#raft);
  }

  #schedule(): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#closed) return;
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const atMs = Math.min(this.#raft.nextDeadlineMs, Math.max(this.#snapshotManager.deadlineMs, nowMs + 1));
    if (atMs === Number.POSITIVE_INFINITY) return;
    this.#timer = clock.schedule(Math.max(0, Math.ceil(atMs - nowMs)), () => this.#post({ type: 'tick' }));
  }

  #perform(effect: RaftEffect) {
    switch (effect.type) {
      case 'persist':
        return this.#election.persist(effect.state, this.#raft, (error) =>
          error === null ? this.#flusher.flush() : this.#fail(error),
        );
      case 'append-control': {
        const place = { baseOffset: this.endOffset(), epoch: effect.epoch, timestampMs: this.#options.clock.wallMs() };
        const bytes = controlBatch(this.#options.checksum, place, effect.records);
        this.#appendBatch(bytes);
        return this.#delivery.writtenControl(bytes);
      }
      case 'append-batches':
        for (const batch of effect.batches) this.#appendBatch(batch.bytes);
        return;
      case 'truncate':
        this.#inheritedEndOffset = Math.min(this.#inheritedEndOffset, effect.offset);
        this.#flusher.truncated(effect.offset);
        this.#storage.sampler.truncated(effect.offset);
        return this.#log.truncate(effect.offset, (error) => {
          if (error !== null) this.#fail(error);
        });
      case 'send': {
        const { correlation, to, request } = effect;
        return this.#election.hold(() => {
          assert(this.#options.send !== undefined, 'a quorum of several voters without a network');
          this.#options.send(correlation, to, request);
        });
      }
      case 'respond': {
        const { id, response, readFrom } = effect;
        return this.#election.hold(() => this.#replies.respond(id, response, readFrom));
      }
      case 'high-watermark':
        this.#conflict.unmark();
        return this.#delivery.highWatermark(effect.offset);
      case 'leader':
        if (effect.leaderId >= 0 && effect.leaderId !== this.nodeId) this.#onSuccessorElected?.();
        return this.#delivery.leaderChanged(effect.leaderId, effect.epoch);
      case 'became-leader':
        return this.#delivery.becameLeader(effect.epoch);
      case 'resigned':
        return this.#delivery.resigned();
      case 'records-lost':
        return this.losses.recordsLost(effect.end.offset);
      case 'epoch-reused':
        return this.losses.epochReused(effect.epoch, effect.firstOffset, effect.endOffset);
      case 'obstacle':
        return this.losses.obstacleChanged(effect.obstacle);
      case 'voters':
        return this.#options.votersChanged?.();
      case 'snapshot-bytes':
        return this.#snapshotManager.receive(effect.id, effect.positionBytes, effect.bytes);
      case 'snapshot-complete':
        this.#flusher.installingSnapshot();
        return this.#snapshotManager.install(effect.id, (content) => {
          this.#flusher.snapshotInstalled();
          if (content !== null) this.#storage.sampler.reset(effect.id, this.#delivery.committedTimestampMs);
          this.#post(content === null ? { type: 'snapshot-damaged' } : { type: 'snapshot-installed', ...content });
        });
    }
  }

  #fail(error: unknown): void {
    if (this.#closed) return;
    this.#delivery.resigned();
    this.#closed = true;
    this.#snapshotManager.stop();
    this.losses.close();
    this.#commits.close();
    this.#timer?.cancel();
    this.#options.onFailure(error);
  }
}
