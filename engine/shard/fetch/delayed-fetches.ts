import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { Deadlines } from '../../base/deadlines.ts';
import { Fifo } from '../../base/fifo.ts';
import { limits } from '../../base/limits.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { FetchCall, FetchPort, StartedFetch } from '../../broker/ports.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../protocol/errors.ts';
import { readsToLogEnd } from '../../protocol/fetch-reader.ts';
import { fetchEntryWords } from '../../replica/reading/fetch-entry.ts';
import { FetchGroup, type PartitionSource } from '../../replica/reading/fetch-group.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { fetchArgument, putReader } from './fetch-descriptor.ts';
import { FetchPart, noChunk, noWords, writeEntry } from './fetch-part.ts';
import { FetchResults } from './fetch-results.ts';
import { PeerFetches } from './peer-fetches.ts';
import { type FetchStep, SessionFetch } from './session-fetch.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import { SharedFileRegions } from './shared-file-regions.ts';
import { Subscriptions } from './subscriptions.ts';

/** How many times per `replica.lag.time.max.ms` other shards are notified of a follower's fetches. */
const heartbeatsPerLagTime = 30;
const maxSpareWords = 1024 * fetchEntryWords;

const kindOfStep = { probe: kind.fetchProbe, sizes: kind.fetchSizes, read: kind.fetchRead } as const;
type OwnerStep = keyof typeof kindOfStep;

export interface DelayedFetchesOptions {
  readonly mesh: Mesh;
  readonly source: PartitionSource;
  readonly memory: ShardFetchMemory;
  readonly metadata: SharedMetadata;
  readonly clock: Clock;
  readonly waiters: Waiters;
  readonly lagTimeMaxMs: number;
  ensureTurn(): void;
}

/**
 * The Fetch requests of this shard's connections (Kafka's fetch purgatory). It carries out the steps of each
 * `SessionFetch`, on the threads that own the ready partitions.
 */
export class DelayedFetches implements FetchPort {
  size = 0;
  private readonly options: DelayedFetchesOptions;
  private readonly mesh: Mesh;
  private readonly subscriptions: Subscriptions;
  private readonly peerFetches: PeerFetches;
  private readonly fileRegions: SharedFileRegions;
  private readonly results: FetchResults;
  private readonly queued = new Fifo<SessionFetch>();
  /** All waiting fetches share one timer, which is not moved when the earliest of them completes. */
  private readonly deadlines = new Deadlines();
  private timer: Timer | undefined = undefined;
  private timerDueMs = Number.POSITIVE_INFINITY;
  /** The entries of the last local round, for the next one. A typed array costs far more than an object. */
  private spareWords = noWords;

  constructor(options: DelayedFetchesOptions) {
    const { mesh, source, memory, clock, waiters } = options;
    this.options = options;
    this.mesh = mesh;
    this.subscriptions = new Subscriptions(mesh);
    this.fileRegions = new SharedFileRegions(mesh);
    this.peerFetches = new PeerFetches(mesh, source, memory, clock, waiters, this.fileRegions);
    this.results = new FetchResults(mesh, memory, this.fileRegions);
    mesh.handle(kind.fetchDone, (link, words, position) => this.onPeerResponse(link, words, position));
  }

  get hasQueued(): boolean {
    return this.queued.length > 0;
  }

  start(call: FetchCall, resume: () => void): StartedFetch | false {
    const { waiters, lagTimeMaxMs } = this.options;
    const { replicaId } = call.reader;
    const subscription = this.subscriptions.of(call.session, replicaId);
    const fetch = (subscription.fetch ??= new SessionFetch(subscription, this.perform));
    fetch.begin(call);
    if (replicaId >= 0) subscription.onFollowerFetch(lagTimeMaxMs / heartbeatsPerLagTime);
    this.size += 1;
    // The rings may hold the wake-up for a record that the client knows to be acknowledged, so they are read first.
    if (replicaId < 0 && subscription.owners.size > 0 && this.mesh.hasInbound()) this.enqueue(fetch);
    else if (!this.visit(fetch)) {
      this.end(fetch);
      waiters.add(resume);
      return false;
    }
    return fetch;
  }

  /** Runs every turn after the appends, so that one response includes all their records. */
  serveQueued(): void {
    for (let left = this.queued.length; left > 0; left--) this.nextRound(this.queued.shift()!);
  }

  /** A thread died: rounds complete without its partitions, later ones ask its successor, and its requests are dropped. */
  failPeer(link: MeshLink): void {
    this.subscriptions.failPeer(link);
    link.pending.forEach((part, slot) => {
      if (!(part instanceof FetchPart)) return;
      link.pending[slot] = undefined;
      this.onResponse(part, false);
    });
    this.peerFetches.failPeer(link);
    this.fileRegions.failPeer(link);
  }

  /** Counts the fetches that this thread coordinates, and the fetch parts and files that it shares with other threads. */
  counts(): { readonly calls: number; readonly peerFetches: number } {
    return { calls: this.size, peerFetches: this.peerFetches.size + this.fileRegions.size };
  }

  private readonly perform = (fetch: SessionFetch, step: FetchStep): void => {
    if (step === 'none') return;
    if (step === 'probe' || step === 'read' || step === 'sizes') this.askOwners(fetch, step);
    else if (step === 'complete' || step === 'notEnough') this.endRound(fetch, step === 'complete');
    else if (step === 'wait') this.wait(fetch);
    else if (step === 'enqueue') this.enqueue(fetch);
    else if (step === 'respond') this.end(fetch).done();
    else this.performLater(fetch, step);
  };

  private performLater(fetch: SessionFetch, step: 'retryLater' | 'enqueueLater'): void {
    const { clock } = this.options;
    if (step === 'enqueueLater') clock.schedule(handoffLimits.retryMs, () => this.enqueue(fetch));
    else clock.schedule(limits.starvedFetchMs, () => this.perform(fetch, fetch.retry(clock.monotonicMs())));
  }

  private enqueue(fetch: SessionFetch): void {
    this.queued.push(fetch);
    this.options.ensureTurn();
  }

  private nextRound(fetch: SessionFetch): void {
    if (fetch.isQueued && !this.visit(fetch)) this.options.waiters.add(() => this.nextRound(fetch));
  }

  private end(fetch: SessionFetch): FetchCall {
    const { call } = fetch;
    this.deadlines.cancel(fetch.deadline);
    fetch.end();
    this.size -= 1;
    return call;
  }

  private wait(fetch: SessionFetch): void {
    if (fetch.deadline.index === -1) this.deadlines.set(fetch.deadline, fetch.dueMs);
    if (this.deadlines.nextMs < this.timerDueMs) this.setTimer();
    this.perform(fetch, fetch.afterWaitBegan());
  }

  private setTimer(): void {
    const { clock } = this.options;
    this.timer?.cancel();
    this.timerDueMs = this.deadlines.nextMs;
    this.timer = clock.schedule(Math.max(0, Math.ceil(this.timerDueMs - clock.monotonicMs())), this.expire);
  }

  private readonly expire = (): void => {
    // A timer may fire a fraction of a millisecond early.
    const nowMs = Math.max(this.timerDueMs, this.options.clock.monotonicMs());
    this.timer = undefined;
    this.timerDueMs = Number.POSITIVE_INFINITY;
    this.deadlines.fireDue(nowMs);
    if (this.deadlines.nextMs < this.timerDueMs) this.setTimer();
  };

  /** Begins a round, which may end within this call. False: a credit or memory is missing, and nothing has changed. */
  private visit(fetch: SessionFetch): boolean {
    const { parts } = fetch;
    this.divide(fetch);
    if (!parts.every((part) => this.place(part))) {
      this.releaseParts(fetch);
      return false;
    }
    for (const part of parts) {
      part.targets.forEach((target, index) => {
        target.hasChanged = false;
        writeEntry(part.words, part.at(index), target);
      });
    }
    const isLocal = parts.every(({ thread }) => thread === this.mesh.self);
    const first = isLocal || !fetch.mayReadWithoutProbing ? undefined : this.firstWithRecords(fetch);
    this.perform(fetch, fetch.beginRound(first));
    return true;
  }

  /** Collects the partitions that need a visit, and divides them by their owners. */
  private divide(fetch: SessionFetch): void {
    const { placement } = this.options.metadata;
    const ready = fetch.call.session.ready();
    fetch.placementVersion = placement.version;
    for (const target of ready) {
      if (target.row < 0 || !target.needsVisit) continue;
      if (fetch.placementVersion !== 0) target.shard = placement.ownerOf(placement.slotOfRow(target.row));
      fetch.targets.push(target);
      this.partFor(fetch, target.shard).targets.push(target);
    }
  }

  private partFor(fetch: SessionFetch, thread: ThreadIndex): FetchPart {
    const known = fetch.parts.findLast((part) => part.thread === thread);
    const hasRoom = thread === this.mesh.self || (known?.targets.length ?? 0) < limits.partitionsPerFetchList;
    if (known !== undefined && hasRoom) return known;
    const part = new FetchPart(fetch, thread);
    fetch.parts.push(part);
    return part;
  }

  /** Gives a part the memory for its entries. False: a credit or memory is missing. */
  private place(part: FetchPart): boolean {
    const { mesh } = this;
    const { call, subscription } = part.fetch;
    if (part.thread === mesh.self) {
      const { source, memory } = this.options;
      const count = part.targets.length;
      const length = count * fetchEntryWords;
      part.words = this.spareWords.length >= length ? this.spareWords : new Int32Array(length);
      this.spareWords = noWords;
      const sender = call.supportsSendfile ? 'thisThread' : 'thisThreadWithoutFiles';
      const entries = { words: part.words, base: 0, count };
      part.group = new FetchGroup(source, memory, entries, call.reader, subscription.localWatches, sender);
      return true;
    }
    part.link = mesh.link(part.thread);
    if (!part.link.canSendFetch) return false;
    part.list = this.options.memory.allocateList(part.targets.length * fetchEntryWords * 4, call.reader.replicaId >= 0);
    if (part.list === noChunk) return false;
    part.words = mesh.arenaWords;
    part.base = mesh.arena.offsetOf(part.list) >> 2;
    return true;
  }

  /** Uses the offsets that the owners last published to all threads. */
  private firstWithRecords({ targets, call }: SessionFetch): FetchPartition | undefined {
    const { runtime } = this.options.metadata;
    const toLogEnd = readsToLogEnd(call.reader);
    return targets.find(
      ({ row, readOffset }) => (toLogEnd ? runtime.logEndOffset(row) : runtime.highWatermark(row)) > readOffset,
    );
  }

  private askOwners({ parts }: SessionFetch, step: OwnerStep): void {
    // A synchronous response to the last request starts the next step, which makes parts busy again.
    for (const part of parts.filter(({ isBusy }) => isBusy)) {
      if (part.link !== undefined) this.send(part, part.link, step);
      else this.askLocally(part, part.group!, step);
    }
  }

  private askLocally(part: FetchPart, group: FetchGroup, step: OwnerStep): void {
    const responded = (): void => {
      part.readable = group.readable;
      part.mustRespond = group.mustRespond;
      this.onResponse(part, group.isStarved);
    };
    if (step === 'sizes') group.lookUpSizes(responded);
    else if (step === 'probe') group.probe(isNewRequest(part), responded);
    else if (part.wasRequested) group.read(responded);
    else group.probe(isNewRequest(part), () => group.read(responded));
  }

  private send(part: FetchPart, link: MeshLink, step: OwnerStep): void {
    if (link.isDead) {
      this.onResponse(part, false);
      return;
    }
    if (!link.canSendFetch) {
      this.options.waiters.add(() => this.send(part, link, step));
      return;
    }
    const { call, subscription } = part.fetch;
    const position = this.mesh.reserveRequest(link);
    const { words } = link.sender;
    words[position + descriptorWord.kind] = kindOfStep[step];
    words[position + descriptorWord.chunk] = part.list;
    words[position + descriptorWord.length] = part.targets.length;
    words[position + fetchArgument.subscription] = subscription.id;
    putReader(words, position, call.reader);
    words[position + fetchArgument.supportsSendfile] = call.supportsSendfile ? 1 : 0;
    words[position + fetchArgument.isNewRequest] = isNewRequest(part) ? 1 : 0;
    subscription.owners.add(link.thread);
    this.mesh.remember(link, words[position + descriptorWord.token], part);
  }

  private onPeerResponse(link: MeshLink, words: Int32Array, position: number): void {
    const part = this.mesh.complete(link, words[position + descriptorWord.token]) as FetchPart;
    const oversizeBytes = words[position + descriptorWord.length];
    if (oversizeBytes > 0) part.oversize = this.mesh.takeOversize(link, oversizeBytes);
    part.readable = words[position + fetchArgument.readable];
    part.mustRespond = words[position + fetchArgument.mustRespond] === 1;
    this.onResponse(part, words[position + fetchArgument.isStarved] === 1);
  }

  private onResponse(part: FetchPart, isStarved: boolean): void {
    const fetch = part.fetch;
    this.perform(fetch, fetch.onResponse(part, isStarved));
  }

  private endRound(fetch: SessionFetch, isComplete: boolean): void {
    for (const part of fetch.parts) this.results.take(part);
    const wasHandedOff = this.options.metadata.placement.version !== 0 && this.wasRacedByHandoff(fetch);
    if (wasHandedOff) for (const target of fetch.targets) target.resetResult(0);
    this.releaseParts(fetch);
    this.perform(fetch, fetch.onRoundEnded(isComplete, wasHandedOff));
  }

  /** Whether a shard may have rejected a partition only because it was handed off. */
  private wasRacedByHandoff({ targets, placementVersion }: SessionFetch): boolean {
    const { placement } = this.options.metadata;
    for (const { errorCode: code, row, shard } of targets) {
      if (code !== errorCode.NOT_LEADER_OR_FOLLOWER) continue;
      if (placement.version !== placementVersion || placement.settledOwnerOf(placement.slotOfRow(row)) !== shard)
        return true;
    }
    return false;
  }

  /** No owner writes into the lists any more, because each has responded or died. */
  private releaseParts(fetch: SessionFetch): void {
    for (const { list, words } of fetch.parts) {
      if (list !== noChunk) this.mesh.arena.release(list, this.mesh.self);
      else if (words.length > this.spareWords.length && words.length <= maxSpareWords) this.spareWords = words;
    }
    fetch.parts = [];
    fetch.targets = [];
  }
}

/** Whether this is the owner's first message about a request that has not waited yet. */
function isNewRequest({ fetch, wasRequested }: FetchPart): boolean {
  return fetch.isFirstRound && !wasRequested;
}
