/** Fetches some partitions from one broker of the source. The next fetch overlaps with the append of the last one. */
import { throwIfError } from '#client/errors.ts';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { pause } from '#engine/base/pause.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import type { FetchResponse, PartitionData } from '#engine/protocol/generated/fetch-response.js';
import type { MirroredLogChange } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { type AlignmentOutcome, changeOf, type LocatedPartition, lastFetchWithNames, retryAfter } from './alignment.ts';
import type { FetchEnvironment, SourceConnection } from './clusters.ts';
import { committedBatches } from './fetched-batches.ts';
import type { MirroredPartition } from './partition.ts';
import { MirrorSession, type SessionMember } from './session.ts';

/**
 * Apache Kafka scans the whole session on each fetch, so sessions are kept small, and large ones use a longer wait.
 */
const sessionSize = { large: 250, max: 500 };
const fetchWaitMs = { usual: 500, long: 5000 };
/** The last version in which any client can name a replica ID. */
const lastFetchWithIds = 14;
/** Also limits each append, so that it fits a chunk of the shard's arena and causes no garbage collection. */
const partitionMaxBytes = 3 * 1024 * 1024;
/** Upper bounds on an append request's overhead. */
const overheadBytes = { request: 512, partition: 64 };
/** How often the broker is asked whether a stalled append has ended. */
const stalledCheckMs = 20;

const sessionErrors: ReadonlySet<number> = new Set([
  errorCode.FETCH_SESSION_ID_NOT_FOUND,
  errorCode.INVALID_FETCH_SESSION_EPOCH,
  errorCode.FETCH_SESSION_TOPIC_ID_ERROR,
]);

/** What all partitions of a fetcher have in common. */
export interface FetchRoute {
  readonly node: number;
  readonly usesIds: boolean;
}

export interface FetcherOwner {
  readonly followsLogStart: boolean;
  /** The limit for the next response. */
  maxBytes(): number;
  /** Counts fetched bytes, and returns how long the throttle delays the next fetch. */
  throttleMs(bytes: number): number;
  /** The partition has left this fetcher. */
  stopped(partition: MirroredPartition, outcome: AlignmentOutcome): void;
  ended(fetcher: MirrorFetcher): void;
}

interface FetchedPartition {
  readonly member: SessionMember;
  readonly afterOffset: number;
  readonly nextOffset: number;
  readonly batches: Uint8Array;
}

const sizeOf = (fetched: readonly FetchedPartition[]): number =>
  fetched.reduce((sum, { batches }) => sum + batches.length, 0);

function splitIntoAppends(fetched: readonly FetchedPartition[], maxBytes: number): FetchedPartition[][] {
  const appends: FetchedPartition[][] = [];
  let room = -1;
  for (const each of fetched) {
    if (each.batches.length > room) {
      appends.push([]);
      room = maxBytes;
    }
    appends.at(-1)!.push(each);
    room -= each.batches.length + overheadBytes.partition;
  }
  return appends;
}

export class MirrorFetcher {
  /** The source has reported all changes to the members up to this time. */
  quietUntilMs = 0;
  private readonly environment: FetchEnvironment;
  private readonly owner: FetcherOwner;
  private readonly route: FetchRoute;
  private readonly connection: SourceConnection;
  private readonly session: MirrorSession;
  private readonly members = new Map<MirroredPartition, SessionMember>();
  /** Members whose log start offset can follow the source's only once the local high watermark passes it. */
  private readonly startsToMove = new Set<SessionMember>();
  /** The max wait of the last fetch. */
  private waitMs = fetchWaitMs.usual;
  private appending: Promise<unknown> = Promise.resolve();
  /** Holds the batches of the appends in flight. */
  private staging = emptyBytes;

  constructor(environment: FetchEnvironment, owner: FetcherOwner, route: FetchRoute) {
    this.environment = environment;
    this.owner = owner;
    this.route = route;
    this.connection = environment.source.connect(route.node);
    this.session = new MirrorSession(route.usesIds);
  }

  get size(): number {
    return this.members.size;
  }

  /** Whether a partition can be added. During a long poll it cannot, because it would have to wait for the response. */
  get hasRoom(): boolean {
    return this.size < sessionSize.max && this.waitMs === fetchWaitMs.usual;
  }

  /** The time allowed for the round trip of an idle fetch, during which partitions still count as caught up. */
  get pollMs(): number {
    return 3 * this.waitMs;
  }

  add(located: LocatedPartition): void {
    const member = { ...located, fetchOffset: located.partition.endOffset };
    this.members.set(located.partition, member);
    this.session.set(member);
    this.trackLogStart(member);
  }

  /** Does not notify the owner. */
  remove(partition: MirroredPartition): void {
    const member = this.members.get(partition);
    if (member === undefined) return;
    partition.quietUntil(this.quietUntilMs);
    this.members.delete(partition);
    this.session.remove(member);
    this.startsToMove.delete(member);
    if (this.members.size > 0) return;
    this.connection.close();
    this.owner.ended(this);
  }

  /** Runs until the last partition is removed. Never rejects. */
  async run(): Promise<void> {
    try {
      while (this.members.size > 0) await this.fetchOnce();
    } catch (error) {
      await this.appending;
      this.stopAll([...this.members.values()], error);
    }
  }

  private async fetchOnce(): Promise<void> {
    const { clock } = this.environment;
    if (this.session.size === 0) return pause(clock, stalledCheckMs);
    const { usesIds } = this.route;
    const maxBytes = this.owner.maxBytes();
    const appendBytes = Math.min(partitionMaxBytes, this.environment.maxRequestBytes - overheadBytes.request);
    // Without topic IDs, a topic could be deleted, created and filled again during one long wait.
    this.waitMs = usesIds && this.size >= sessionSize.large ? fetchWaitMs.long : fetchWaitMs.usual;
    const hasAll = this.session.size === this.size;
    const request = {
      // Only Millrace hides delayed records from consumers, and a source without topic IDs is not Millrace.
      replicaId: usesIds ? readerId.mirror : readerId.consumer,
      // A stalled partition rejoins the session with the next request.
      maxWaitMs: hasAll ? this.waitMs : fetcherWriteLimits.waitMs,
      minBytes: 1,
      maxBytes,
      ...this.session.request(appendBytes),
    };
    const sentMs = clock.wallMs();
    const response = await this.connection.call(apiKey.Fetch, request, usesIds ? lastFetchWithIds : lastFetchWithNames);
    const isSessionLost = sessionErrors.has(response.errorCode) && request.sessionId !== 0;
    if (!isSessionLost) throwIfError(response.errorCode, `a fetch from broker ${this.route.node} of the source`);
    this.session.onResponse(isSessionLost ? 0 : response.sessionId);
    await this.appending;
    const fetched = this.handleResponse(response, sentMs);
    const isComplete = hasAll && this.session.size === this.size && !isSessionLost;
    if (isComplete && response.throttleTimeMs === 0) this.quietUntilMs = sentMs;
    if (fetched.length > 0)
      this.appending = Promise.all(
        splitIntoAppends(this.copyToStaging(fetched), appendBytes).map((some) => this.append(some)),
      );
    const bytes = sizeOf(fetched);
    const pauseMs = Math.max(response.throttleTimeMs, this.owner.throttleMs(bytes));
    if (pauseMs > 0) await pause(clock, pauseMs);
  }

  private handleResponse(response: FetchResponse, sentMs: number): FetchedPartition[] {
    const fetched = new Map<SessionMember, FetchedPartition>();
    for (const topic of response.responses) {
      for (const data of topic.partitions) {
        const member = this.session.memberOf(topic, data.partitionIndex);
        const found = member && this.handlePartition(member, data, sentMs);
        if (!found || found.batches.length === 0) continue;
        fetched.set(member, { member, afterOffset: member.fetchOffset, ...found });
        member.fetchOffset = found.nextOffset;
        this.session.set(member);
      }
    }
    for (const member of this.startsToMove) {
      const { fetchOffset } = member;
      if (!fetched.has(member) && this.session.has(member))
        fetched.set(member, { member, afterOffset: fetchOffset, nextOffset: fetchOffset, batches: emptyBytes });
    }
    return [...fetched.values()];
  }

  /** Null if the partition has stopped. */
  private handlePartition(member: SessionMember, data: PartitionData, sentMs: number) {
    const { partition } = member;
    if (data.errorCode !== 0) {
      partition.wasOutOfRange ||= data.errorCode === errorCode.OFFSET_OUT_OF_RANGE;
      return this.stop(member, retryAfter(data.errorCode, `${partition.name} at the source`));
    }
    const nowMs = this.environment.clock.wallMs();
    const highWatermark = Number(data.highWatermark);
    partition.quietUntil(this.quietUntilMs);
    partition.onCopyStart(sentMs);
    const found = committedBatches(data.records ?? emptyBytes, member.fetchOffset, highWatermark);
    // Leader epochs do not reveal a divergence if the source has deleted the diverging records.
    if (found.baseOffset < member.fetchOffset && partition.endOffset > partition.logStartOffset) {
      const message = `The source's records differ from this log from offset ${found.baseOffset} on, as after an unclean election.`;
      return this.stop(member, { kind: 'failed', reason: 'diverged', message, offset: found.baseOffset });
    }
    if (found.hasGaps && partition.mayMissTombstones(nowMs)) {
      const message = `The mirror lagged for longer than delete.retention.ms, and the source has compacted records after offset ${member.fetchOffset}. Deletions may be missing here.`;
      return this.stop(member, { kind: 'failed', reason: 'compacted', message });
    }
    if (found.batches.length > this.environment.maxRequestBytes - overheadBytes.request) {
      const message = `The batch at offset ${found.baseOffset} has ${found.batches.length} bytes, which socket.request.max.bytes does not allow here.`;
      return this.stop(member, { kind: 'failed', reason: 'rejected', message });
    }
    if (found.isCorrupt && found.batches.length === 0) {
      return this.stop(
        member,
        retryAfter(errorCode.CORRUPT_MESSAGE, `${partition.name} at the source, offset ${member.fetchOffset}`),
      );
    }
    partition.onSourceResponse(Number(data.logStartOffset), highWatermark, sentMs);
    this.trackLogStart(member);
    return found;
  }

  /** The next response overwrites the batches. Copying them is cheaper than new memory for each response. */
  private copyToStaging(fetched: readonly FetchedPartition[]): FetchedPartition[] {
    const sizeBytes = sizeOf(fetched);
    if (sizeBytes > this.staging.length) this.staging = new Uint8Array(Math.ceil(1.25 * sizeBytes));
    let end = 0;
    return fetched.map((each) => {
      const start = end;
      end += each.batches.length;
      this.staging.set(each.batches, start);
      return { ...each, batches: this.staging.subarray(start, end) };
    });
  }

  /** Resolves when each partition has been appended to, has stopped, or has left the session as stalled. Never rejects. */
  private async append(fetched: readonly FetchedPartition[]): Promise<void> {
    const changes = fetched.map(({ member: { partition }, afterOffset, batches }) => {
      const logStartOffset = this.owner.followsLogStart ? partition.sourceStartOffset : -1;
      return { ...changeOf(partition, logStartOffset), afterOffset, batches };
    });
    const timedOut = await this.alter(fetched, changes);
    // A timeout does not tell which of a shard's partitions have caused it.
    const stalled = await this.checkAppends(timedOut);
    for (const { member } of stalled) this.session.remove(member);
    if (stalled.length > 0) void this.awaitStalled(stalled);
  }

  private async awaitStalled(appends: readonly FetchedPartition[]): Promise<void> {
    for (let stalled = appends; stalled.length > 0; stalled = await this.checkAppends(stalled)) {
      await pause(this.environment.clock, stalledCheckMs);
    }
  }

  /** Asks for the results of appends that have timed out. No log ends at offset -1, so the request changes nothing. */
  private async checkAppends(appends: readonly FetchedPartition[]): Promise<FetchedPartition[]> {
    const open = appends.filter(({ member }) => this.isMember(member));
    if (open.length === 0) return [];
    return this.alter(
      open,
      open.map(({ member }) => ({ ...changeOf(member.partition, -1), afterOffset: -1 })),
    );
  }

  /** Returns the appends that have timed out. */
  private async alter(
    appends: readonly FetchedPartition[],
    changes: readonly MirroredLogChange[],
  ): Promise<FetchedPartition[]> {
    try {
      const logs = await this.environment.destination.alter(mirrorAction.append, changes);
      const timedOut: FetchedPartition[] = [];
      appends.forEach((append, index) => {
        if (logs[index]!.errorCode === errorCode.REQUEST_TIMED_OUT) timedOut.push(append);
        else if (this.isMember(append.member)) this.onAppended(append, logs[index]!);
      });
      return timedOut;
    } catch (error) {
      this.stopAll(
        appends.map(({ member }) => member),
        error,
      );
      return [];
    }
  }

  private onAppended({ member, nextOffset, batches }: FetchedPartition, log: MirroredLog): void {
    const { errorCode: code, errorMessage, logStartOffset, endOffset } = log;
    if (code === errorCode.INVALID_RECORD)
      this.stop(member, { kind: 'failed', reason: 'rejected', message: errorMessage ?? '' });
    else if (code !== 0) this.stop(member, retryAfter(code, member.partition.name, errorMessage));
    else if (endOffset !== nextOffset) this.stop(member, { kind: 'retry', error: null });
    else {
      member.partition.appended(logStartOffset, endOffset);
      member.partition.topic.copiedBytes += batches.length;
      this.trackLogStart(member);
      if (!this.session.has(member)) this.session.set(member);
    }
  }

  private isMember(member: SessionMember): boolean {
    return this.members.get(member.partition) === member;
  }

  private trackLogStart(member: SessionMember): void {
    const { logStartOffset, sourceStartOffset } = member.partition;
    if (this.owner.followsLogStart && logStartOffset < sourceStartOffset) this.startsToMove.add(member);
    else this.startsToMove.delete(member);
  }

  private stopAll(members: readonly SessionMember[], error: unknown): void {
    for (const member of members) this.stop(member, { kind: 'retry', error: (error as Error).message });
  }

  private stop(member: SessionMember, outcome: AlignmentOutcome): null {
    if (!this.isMember(member)) return null;
    this.remove(member.partition);
    this.owner.stopped(member.partition, outcome);
    return null;
  }
}
