import { assert } from '../base/assert.ts';
import type { LeaderEpoch, NodeId, Offset, TimestampMs } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { Digests } from '../base/digests.ts';
import { directoryCondition } from '../base/directory-health.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { MetadataImage } from '../metadata/image/metadata-image.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { apiKey } from '../protocol/api-table.ts';
import { errorCode } from '../protocol/errors.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { ImpairedLogDir } from '../protocol/generated/broker-heartbeat-request.js';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import type { EventLog } from '../security/event-log.ts';
import { anonymous } from '../security/principal.ts';
import { abortRecords, bootstrapRecords } from './activation.ts';
import { adminChangesOf } from './admin-changes.ts';
import { Admission, type AdmissionOptions } from './admission.ts';
import type { ApiCall } from './api-calls.ts';
import { BrokerFencing } from './broker-fencing.ts';
import { BrokerSessions } from './broker-sessions.ts';
import type { ConfigRules } from './config-rules.ts';
import type { ControllerObserver } from './controller-observer.ts';
import {
  type AuthorizedRequest,
  ControllerRequests,
  type RequestContext,
  type RespondWithBody,
} from './controller-requests.ts';
import type { ControllerSettings, Decision, DecisionContext } from './decision.ts';
import { waitsForVoters } from './default-replicas.ts';
import { expiredTokens, type TokenSettings } from './delegation-tokens.ts';
import { hasStallingDisk } from './impaired-replicas.ts';
import { LeaderMaintenance } from './leader-maintenance.ts';
import { controllerLimits } from './limits.ts';
import { type BrokerProbes, LostBrokers } from './lost-brokers.ts';
import { appendError, type ControllerLog, errorCodes } from './metadata-log.ts';
import { PartitionChanger } from './partition-changer.ts';
import { PeriodicTask } from './periodic-task.ts';
import { recordsAfterLoss } from './skipped-producer-ids.ts';
import { growTopics, hasTopicsToGrow } from './topic-growth.ts';
import { WaitingRequests } from './waiting-requests.ts';

export interface ControllerOptions extends Omit<AdmissionOptions, 'image'>, BrokerProbes {
  readonly log: ControllerLog;
  /** Only the controller updates the image. */
  readonly image: MetadataImage;
  readonly settings: ControllerSettings;
  readonly configs: ConfigRules;
  /** The bootstrap records from formatting, which are written first to an empty log. */
  readonly bootstrap: readonly MetadataRecord[];
  readonly clock: Clock;
  readonly random: Random;
  readonly digests: Digests;
  /** Absent: there are no delegation tokens. */
  readonly tokens?: TokenSettings | undefined;
  readonly logger: Logger;
  /** For log lines that clients cause. */
  readonly clientLog: Logger;
  readonly events?: EventLog;
  /** broker.session.timeout.ms */
  readonly sessionTimeoutMs: number;
  /** metadata.max.idle.interval.ms: a NoOp record is written after this time without records; 0 for never. */
  readonly maxIdleIntervalMs: number;
  /** Whether the cluster went on without metadata that this node once had. Other nodes report that when they register. */
  hasLostMetadata?(): boolean;
  /** Notified of the controller's work, to count and time it. */
  readonly observer?: ControllerObserver;
  /** The committed image changed. Its publisher calls `published` with the offset when every shard has applied it. */
  committed(changes: ImageChanges): void;
}

/**
 * The controller decides admin requests, writes the records, and responds when they are committed. Requests from this
 * process's own broker and its clients also wait until every shard has applied the records. Other brokers wait for
 * their own shards, not for those of this node, which may be stuck. The controller follows the log and keeps the image
 * even while it does not lead.
 */
export class Controller {
  readonly #options: ControllerOptions;
  readonly #awaitingCommit: WaitingRequests;
  readonly #awaitingShards: WaitingRequests;
  readonly #awaitingVoters: WaitingRequests;
  readonly #sessions: BrokerSessions;
  readonly #lost: LostBrokers;
  readonly #fencing: BrokerFencing;
  readonly #admission: Admission;
  readonly #tasks: readonly PeriodicTask[];
  /** Runs the elections left over from a previous controller or a partial decision. */
  readonly #elections: PeriodicTask;
  readonly #demotions: PeriodicTask;
  readonly #rebalance: PeriodicTask;
  readonly #growth = new PeriodicTask(Number.POSITIVE_INFINITY, () => this.#appendChanges(growTopics));
  readonly #requests: ControllerRequests;
  /** -1 while this node does not lead. */
  #epoch: LeaderEpoch = -1;
  #tick: Timer | null = null;
  #lastAppendMs = 0;

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#awaitingCommit = new WaitingRequests(options.clock);
    this.#awaitingShards = new WaitingRequests(options.clock);
    this.#awaitingVoters = new WaitingRequests(options.clock);
    this.#sessions = new BrokerSessions(options.sessionTimeoutMs);
    this.#admission = new Admission(options);
    this.#requests = new ControllerRequests({
      admission: this.#admission,
      clientLog: options.clientLog,
      observer: options.observer,
      isActive: () => this.isActive,
      pendingRequests: () => this.pendingRequests,
      decide: (...request) => this.#decide(...request),
    });
    const { clock, logger, settings } = options;
    this.#lost = new LostBrokers({
      ...options,
      nodeId: settings.nodeId,
      sessions: this.#sessions,
      isActive: () => this.isActive,
      fence: (broker, why) => this.#fencing.fence(broker, why),
    });
    this.#fencing = new BrokerFencing({
      image: options.image,
      log: options.log,
      clock,
      logger,
      sessions: this.#sessions,
      awaitingCommit: this.#awaitingCommit,
      isActive: () => this.isActive,
      appendChanges: (decide) => this.#appendChanges(decide),
      notWritten: (error) => this.#onAppendFailure(error),
    });
    const { balanceIntervalMs, uncleanElectionIntervalMs } = settings;
    const maintenance = (intervalMs: number, leaders: LeaderMaintenance): PeriodicTask =>
      new PeriodicTask(intervalMs, (isContinuation) =>
        this.#appendChanges((changer) => leaders.run(changer, isContinuation)),
      );
    this.#elections = maintenance(Number.POSITIVE_INFINITY, new LeaderMaintenance('leaderless'));
    this.#rebalance = maintenance(balanceIntervalMs, new LeaderMaintenance('preferred'));
    const demotions = new LeaderMaintenance('demotion');
    this.#demotions = new PeriodicTask(Number.POSITIVE_INFINITY, (isContinuation) =>
      this.#appendChanges((changer) => demotions.run(changer, isContinuation)),
    );
    this.#tasks = [
      this.#elections,
      this.#demotions,
      this.#rebalance,
      this.#growth,
      maintenance(uncleanElectionIntervalMs, new LeaderMaintenance('unclean')),
      new PeriodicTask(options.tokens?.checkIntervalMs ?? Number.POSITIVE_INFINITY, () => this.#expireTokens()),
    ];
  }

  get isActive(): boolean {
    return this.#epoch !== -1;
  }

  /** The number of requests that are awaiting a response. */
  get pendingRequests(): number {
    return (
      this.#awaitingCommit.size + this.#awaitingShards.size + this.#awaitingVoters.size + this.#requests.loadingCount
    );
  }

  /** Decides one request. `respond` is called once, in this or a later turn. */
  handle(apiKey: number, version: number, body: Uint8Array, context: RequestContext, respond: RespondWithBody): void {
    this.#requests.handle(apiKey, version, body, context, respond);
  }

  /** Every shard has applied the image up to and including `imageOffset`. */
  published(imageOffset: Offset): void {
    this.#awaitingShards.reached(imageOffset);
  }

  /** Called when a connection closes. If it carried a broker's latest message, that broker may have died. */
  connectionLost(connection: object): void {
    this.#lost.connectionLost(connection);
  }

  /** The set of hosts that this node cannot reach has changed. */
  hostsChanged(): void {
    this.#lost.hostsChanged();
  }

  // The following methods implement the metadata log's listener interface.

  replay(record: MetadataRecord, offset: Offset, _epoch: LeaderEpoch): void {
    this.#options.image.replay(record, offset);
  }

  committed(highWatermark: Offset, lastEpoch: LeaderEpoch, lastTimestampMs: TimestampMs): void {
    this.#options.observer?.committed(highWatermark);
    const changes = this.#options.image.commit(highWatermark, lastEpoch, lastTimestampMs);
    if (changes !== null) this.#imageChanged(changes);
  }

  beginSnapshot(): void {
    this.#options.image.beginSnapshot();
  }

  endSnapshot(id: { readonly offset: Offset; readonly epoch: LeaderEpoch }, lastTimestampMs: TimestampMs): void {
    this.#imageChanged(this.#options.image.endSnapshot(id.offset, id.epoch, lastTimestampMs));
  }

  leaderChanged(leaderId: NodeId, epoch: LeaderEpoch): void {
    if (leaderId >= 0) this.#options.logger.info({ node: leaderId, epoch }, 'the active controller has changed');
    this.#options.observer?.leaderChanged(leaderId >= 0);
  }

  becameLeader(epoch: LeaderEpoch): void {
    const { image, bootstrap, clock, logger } = this.#options;
    assert(epoch > this.#epoch, 'the controller must become active in a new epoch');
    this.#epoch = epoch;
    this.#admission.lead(this.#options.log.endOffset());
    if (image.inTransaction) this.#append(abortRecords());
    if (image.written.featureLevel(metadataVersionFeature) === 0) {
      this.#append(bootstrapRecords(this.#context(0), bootstrap));
      logger.info({ epoch, records: bootstrap.length }, 'the metadata log was empty: bootstrap records written');
    }
    this.#append(recordsAfterLoss(this.#context(0), { hasLostMetadata: this.#options.hasLostMetadata?.() === true }));
    const nowMs = clock.monotonicMs();
    this.#lastAppendMs = nowMs;
    this.#sessions.activate(
      [...image.written.brokers()].map(([, broker]) => broker),
      nowMs,
    );
    for (const task of this.#tasks) task.start(nowMs);
    for (const task of [this.#elections, this.#growth]) task.startNow(nowMs);
    this.#lost.activated();
    this.#scheduleTick();
  }

  resigned(_epoch: LeaderEpoch): void {
    this.#epoch = -1;
    this.#fencing.clear();
    this.#lost.resigned();
    this.#tick?.cancel();
    this.#tick = null;
    this.#options.observer?.resigned();
    this.#options.image.drop();
    for (const waiting of [this.#awaitingCommit, this.#awaitingShards, this.#awaitingVoters]) waiting.resigned();
  }

  get isInTransaction(): boolean {
    return this.#options.image.inTransaction;
  }

  snapshotRecords(): Iterator<MetadataRecord> {
    return this.#options.image.snapshotRecords();
  }

  close(): void {
    this.#lost.close();
    this.#tick?.cancel();
    this.#tick = null;
    for (const waiting of [this.#awaitingCommit, this.#awaitingShards, this.#awaitingVoters]) waiting.resigned();
  }

  #imageChanged(changes: ImageChanges): void {
    const { image, clock } = this.#options;
    if (changes.brokersChanged || changes.controllersChanged)
      this.#sessions.returns.update(image.committed, clock.monotonicMs());
    this.#admission.imageChanged(changes);
    this.#options.committed(changes);
    this.#awaitingCommit.reached(changes.imageOffset);
    if (changes.brokersChanged) this.#lost.brokersChanged();
    // Only the active controller has a tick.
    if (this.#tick !== null && hasTopicsToGrow(image.written)) this.#runNow(this.#growth);
  }

  #decideLater(...[call, version, request, from, timeoutMs, send]: AuthorizedRequest): void {
    const { voterCheckMs } = controllerLimits;
    this.#awaitingVoters.wait(Number.POSITIVE_INFINITY, voterCheckMs, (end) => {
      if (end === 'resigned') send(call.refuse(request, errorCode.NOT_CONTROLLER, null, version));
      else this.#decide(call, version, request, from, timeoutMs - voterCheckMs, send);
    });
  }

  #decide(...[call, version, request, from, timeoutMs, send]: AuthorizedRequest): void {
    const refuse = (code: number) => send(call.refuse(request, code, null, version));
    let response: object;
    let changes: ReturnType<typeof adminChangesOf>;
    try {
      // This process holds the directory locks, so the node's previous broker process has exited, and its session can
      // end at once. A process elsewhere with the same ID is a duplicate.
      if (from.isOwnBroker === true && call.apiKey === apiKey.BrokerRegistration) {
        const { nodeId } = this.#options.settings;
        if (!this.#lost.waitsForAbsent(nodeId)) this.#sessions.end(nodeId);
      }
      const mutations = this.#admission.mutationsOf(call.apiKey, version, from);
      const decision = this.#tryDecide(
        call,
        { ...this.#context(version, from.identity.principal), mutations, isForwarded: from.isForwarded !== false },
        request,
        from,
        timeoutMs,
      );
      if (decision === null || decision === 'later') {
        if (decision === null) send(null);
        else this.#decideLater(call, version, request, from, timeoutMs, send);
        return;
      }
      this.#appendDecision(decision, from.connection);
      changes = adminChangesOf(call.apiKey, request, decision);
      if (decision.contact !== undefined) this.#sessions.recordSoftware(decision.contact.brokerId, from.softwareName);
      if (decision.duplicateOf !== undefined) this.#lost.claimed(decision.duplicateOf);
      if (decision.needsElections === true) this.#runNow(this.#elections);
      const throttleTimeMs = mutations?.waitMs ?? 0;
      response = throttleTimeMs === 0 ? decision.response : { ...decision.response, throttleTimeMs };
    } catch (error) {
      // Some batches of the decision may be written already: for the client that is like a lost response.
      const rejection = appendError(error);
      if (rejection === null) {
        this.#options.clientLog.error(
          { ...from, client: from.identity.host, version, error },
          'the controller could not write metadata records',
        );
        this.#options.observer?.failed();
        send(null);
      } else refuse(errorCodes[rejection]);
      return;
    }
    // Error responses wait too, because they may depend on records that are not committed yet.
    const waiting = from.connection === undefined ? this.#awaitingShards : this.#awaitingCommit;
    const { log } = this.#options;
    const endOffset = log.endOffset();
    waiting.wait(endOffset - 1, timeoutMs, (end) => {
      assert(end !== 'reached' || log.highWatermark() >= endOffset, 'only committed changes may be acknowledged');
      // After a timeout or a change of leader, the records may still be committed.
      const doubt = end === 'reached' ? undefined : { unconfirmed: true };
      if (changes) this.#options.events?.changed(from.isOwnBroker ? null : from.identity, changes, doubt);
      if (end === 'reached') send(response);
      else refuse(end === 'timed-out' ? errorCode.REQUEST_TIMED_OUT : errorCode.NOT_CONTROLLER);
    });
  }

  /** Returns null if the decision throws. That changes no state, so only this request fails, not the node. */
  #tryDecide(
    call: ApiCall,
    context: DecisionContext,
    request: never,
    from: RequestContext,
    timeoutMs: number,
  ): Decision<object> | 'later' | null {
    try {
      const mayWait = call.apiKey === apiKey.CreateTopics && timeoutMs >= 2 * controllerLimits.voterCheckMs;
      if (mayWait && waitsForVoters(context, request)) return 'later';
      return call.decide(context, request);
    } catch (error) {
      const { version } = context;
      this.#options.clientLog.error(
        { ...from, client: from.identity.host, version, error },
        'a request to the controller could not be processed',
      );
      this.#options.observer?.failed();
      return null;
    }
  }

  #context(version: number, requester = anonymous): DecisionContext {
    const { image, configs, settings, random, log, clock, digests, tokens } = this.#options;
    return {
      image: image.written,
      configs,
      settings,
      sessions: this.#sessions,
      random,
      ...(log.kraftVersion === undefined ? {} : { kraftVersion: log.kraftVersion }),
      kraftUpgradeError: (level) => log.kraftUpgradeError?.(level) ?? null,
      voters: () => log.describeQuorum?.()?.voters.map(({ id }) => id) ?? [],
      quorum: () => log.describeQuorum?.() ?? null,
      isBacklogged: log.isBacklogged,
      nextOffset: log.endOffset(),
      nowMs: clock.monotonicMs(),
      wallMs: clock.wallMs(),
      requester,
      digests,
      tokens,
      version,
    };
  }

  #appendDecision(
    { records, atomic, contact, kraftVersion, stopRequest }: Decision<object>,
    connection?: object,
  ): void {
    if (kraftVersion !== undefined) this.#options.log.upgradeKraftVersion?.(this.#epoch, kraftVersion);
    const step = atomic ? records.length : controllerLimits.recordsPerBatch;
    for (let i = 0; i < records.length; i += step) this.#append(records.slice(i, i + step), i > 0);
    const { log, clock } = this.#options;
    if (stopRequest !== undefined) this.#sessions.stopRequests.heard(stopRequest, clock.monotonicMs());
    if (contact === undefined) return;
    const before = this.#sessions.impairedLogDirs(contact.brokerId);
    this.#sessions.heard(contact, log.endOffset() - 1, clock.monotonicMs(), connection);
    this.#lost.heard(contact);
    if (contact.is === 'here') this.#directoriesReported(before, contact.impairedLogDirs ?? []);
  }

  #directoriesReported(before: readonly ImpairedLogDir[], now: readonly ImpairedLogDir[]): void {
    const { clock, settings } = this.#options;
    const conditionOf = (id: string) => now.find((each) => each.id === id)?.condition;
    if (this.#sessions.hasUnwritableLogDirs) {
      const isSame = before.length === now.length && before.every(({ id, condition }) => conditionOf(id) === condition);
      // A change of an ISR or of min.insync.replicas may allow a demotion too.
      if (isSame) this.#demotions.startBy(clock.monotonicMs() + controllerLimits.demotionIntervalMs);
      else this.#runNow(this.#demotions);
    }
    const hasRecovered = before.some(
      ({ id, condition }) => condition === directoryCondition.recovering && conditionOf(id) === undefined,
    );
    if (hasRecovered && Number.isFinite(settings.balanceIntervalMs)) this.#runNow(this.#rebalance);
  }

  #runNow(task: PeriodicTask): void {
    task.startNow(this.#options.clock.monotonicMs());
    this.#tick?.cancel();
    this.#scheduleTick();
  }

  #expireTokens(): boolean {
    const { image, clock } = this.#options;
    this.#appendDecision({ records: expiredTokens(image.written, clock.wallMs()), atomic: false, response: {} });
    return false;
  }

  /** Appends a decision that the controller initiates itself. */
  #appendChanges<T>(decide: (changer: PartitionChanger) => T): T {
    const changer = new PartitionChanger(this.#context(0));
    const decided = decide(changer);
    this.#appendDecision({ records: changer.records, atomic: false, response: {} });
    return decided;
  }

  #append(records: readonly MetadataRecord[], continues = false): void {
    if (records.length === 0) return;
    this.#options.log.append(this.#epoch, records, continues);
    this.#options.observer?.appended(this.#options.log.endOffset());
    this.#lastAppendMs = this.#options.clock.monotonicMs();
  }

  /** `startMs`: when the last tick began, if this one follows it. */
  #scheduleTick(startMs = this.#options.clock.monotonicMs()): void {
    const { clock, image, log, sessionTimeoutMs, maxIdleIntervalMs } = this.#options;
    const idle = maxIdleIntervalMs > 0 ? maxIdleIntervalMs : Number.POSITIVE_INFINITY;
    const nowMs = clock.monotonicMs();
    const expiry = this.#sessions.msToExpiry(image.written, nowMs) + 1;
    const dueMs = log.isBacklogged ? Number.POSITIVE_INFINITY : Math.min(...this.#tasks.map((task) => task.dueMs));
    const due = Math.max(0, dueMs - nowMs);
    const delayMs = Math.min(sessionTimeoutMs / 4, idle, expiry, due);
    const [committedOffset, endOffset] = [log.highWatermark(), log.endOffset()];
    this.#tick = clock.schedule(delayMs, () => {
      this.#tick = null;
      if (!this.isActive) return;
      const tickMs = clock.monotonicMs();
      const hasCommittedNothing = committedOffset < endOffset && log.highWatermark() === committedOffset;
      // Voters drop a leader whose log is stalled on disk, so missing heartbeats from their brokers prove nothing.
      const isLogStuck = hasCommittedNothing && hasStallingDisk(this.#sessions, this.#options.settings.nodeId);
      // If the thread was stalled, by the last tick or anything else, heartbeats may still be unread.
      this.#sessions.extend(Math.max(0, tickMs - startMs - (isLogStuck ? 0 : delayMs)));
      this.#onTick(tickMs);
      if (this.isActive) this.#scheduleTick(tickMs);
    });
  }

  /** Fences silent brokers, runs elections that are due, and writes a NoOp record after an idle time (KIP-835). */
  #onTick(nowMs: number): void {
    const { image, log, maxIdleIntervalMs } = this.#options;
    try {
      // Fence one broker at a time, oldest heartbeat first, so that each decision sees the previous result.
      for (;;) {
        const broker = this.#sessions.firstExpired(image.written, nowMs);
        if (broker === null) break;
        this.#fencing.fence(broker, 'its session has timed out', true);
      }
      // Decisions that could not be written stay due.
      if (!log.isBacklogged) for (const task of this.#tasks) task.runIfDue(nowMs);
      const idleMs = nowMs - this.#lastAppendMs;
      // A timer may fire a little early compared with this clock.
      if (maxIdleIntervalMs > 0 && idleMs >= maxIdleIntervalMs * 0.9) {
        this.#append([{ apiKey: recordKey.noOp, version: 0, message: {} }]);
      }
    } catch (error) {
      this.#onAppendFailure(error);
    }
  }

  #onAppendFailure(error: unknown): void {
    const rejection = appendError(error);
    if (rejection === null) throw error;
    this.#options.logger.warn({ refusal: rejection }, 'the controller could not write; retrying at the next tick');
  }
}
