import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { type FetchReader, readsToLogEnd } from '../../base/fetch-reader.ts';
import { limits } from '../../base/limits.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { PartitionRuntime } from '../../metadata/columns/partition-runtime.ts';
import type { ShardPlacement } from '../../metadata/columns/shard-placement.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../protocol/errors.ts';
import { abortedBytes, readAborted } from '../../replica/aborted-list.ts';
import { FetchGroup, type PartitionSource } from '../../replica/fetch-group.ts';
import { fileRegionChunk } from '../../replica/partition-read.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { EntryLists, readEntry, writeEntries } from './entry-lists.ts';
import { fetchArgument, putReader } from './fetch-descriptor.ts';
import {
  FetchPart,
  FetchRound,
  type FetchRoundOutcome,
  type FetchStep,
  noChunk,
  type RoundOwner,
} from './fetch-round.ts';
import { PeerFetches } from './peer-fetches.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import { SharedFileRegions } from './shared-file-regions.ts';

const kindOfStep = { probe: kind.fetchProbe, sizes: kind.fetchSizes, read: kind.fetchRead } as const;
type OwnerStep = keyof typeof kindOfStep;

/**
 * Carries out the rounds of fetches on the threads that own their ready partitions. Each owner first reports what there
 * is to read. If the sum reaches min_bytes, an error must be reported, or the wait is over, the budgets are allocated in
 * the session's order. The owners then read into their own memory, from which the response is sent without copying.
 */
export class FetchRouter {
  private readonly mesh: Mesh;
  private readonly source: PartitionSource;
  private readonly memory: ShardFetchMemory;
  private readonly clock: Clock;
  private readonly waiters: Waiters;
  private readonly runtime: PartitionRuntime;
  private readonly placement: ShardPlacement;
  private readonly peerFetches: PeerFetches;
  private readonly fileRegions: SharedFileRegions;
  private readonly lists = new EntryLists();

  constructor(
    mesh: Mesh,
    source: PartitionSource,
    memory: ShardFetchMemory,
    clock: Clock,
    { runtime, placement }: SharedMetadata,
    waiters: Waiters,
  ) {
    this.mesh = mesh;
    this.runtime = runtime;
    this.placement = placement;
    this.source = source;
    this.memory = memory;
    this.clock = clock;
    this.waiters = waiters;
    this.fileRegions = new SharedFileRegions(mesh);
    this.peerFetches = new PeerFetches(mesh, source, memory, clock, waiters, this.fileRegions);
    mesh.handle(kind.fetchDone, (link, words, position) => this.complete(link, words, position));
  }

  /** The requests of other threads that are in progress here, and the files that are shared with them. */
  get sharedCount(): number {
    return this.peerFetches.size + this.fileRegions.size;
  }

  /** Begins a round, which may end within this call. False: a credit or memory is missing, and nothing has changed. */
  visit(fetch: RoundOwner): boolean {
    const { placement } = this;
    const { session, reader } = fetch.call;
    const targets: FetchPartition[] = [];
    const round = new FetchRound(fetch, targets, placement.version);
    let isLocal = true;
    for (const target of session.ready()) {
      if (target.row < 0 || !target.needsVisit) continue;
      if (round.placementVersion !== 0) target.shard = placement.ownerOf(placement.slotOfRow(target.row));
      isLocal &&= target.shard === this.mesh.self;
      targets.push(target);
    }
    if (isLocal && targets.length > 0) round.parts.push(this.localPart(round, targets));
    else if (!isLocal && !this.splitByOwner(round)) return false;
    for (const target of targets) target.hasChanged = false;
    for (const part of round.parts) writeEntries(part);
    const first = isLocal || !round.mayReadWithoutProbing ? undefined : this.firstWithRecords(targets, reader);
    this.perform(round, first === undefined ? round.probe() : round.readAtOnce(first));
    return true;
  }

  /** A thread died: rounds complete without its partitions, and its requests are dropped. */
  failPeer(link: MeshLink): void {
    link.pending.forEach((part, slot) => {
      if (!(part instanceof FetchPart)) return;
      link.pending[slot] = undefined;
      this.onResponse(part, false);
    });
    this.peerFetches.failPeer(link);
    this.fileRegions.failPeer(link);
  }

  /** Uses the offsets that the owners last published to all threads. */
  private firstWithRecords(targets: readonly FetchPartition[], reader: FetchReader): FetchPartition | undefined {
    const { runtime } = this;
    return targets.find(
      ({ row, readOffset }) =>
        (readsToLogEnd(reader) ? runtime.logEndOffset(row) : runtime.highWatermark(row)) > readOffset,
    );
  }

  private perform(round: FetchRound, step: FetchStep): void {
    if (step === 'none') return;
    if (step === 'complete' || step === 'notEnough') this.finish(round, step);
    else if (step === 'retryLater') this.retryLater(round);
    else if (round.parts.length === 1) this.requestStep(round.parts[0], step);
    // Filter first: a synchronous response to the last request starts the next step, which marks other parts as busy.
    else for (const part of round.parts.filter(({ isBusy }) => isBusy)) this.requestStep(part, step);
  }

  private retryLater(round: FetchRound): void {
    this.clock.schedule(limits.starvedFetchMs, () => this.perform(round, round.retry()));
  }

  private requestStep(part: FetchPart, step: OwnerStep): void {
    const { local, link } = part;
    if (local === undefined) {
      this.send(part, link!, step);
      return;
    }
    const done = (): void => {
      part.readable = local.readable;
      part.mustRespond = local.mustRespond;
      this.onResponse(part, step === 'read' && local.isStarved);
    };
    if (step === 'sizes') local.lookUpSizes(done);
    else if (step === 'probe') local.probe(isNewRequest(part), done);
    else if (part.wasRequested) local.read(done);
    else local.probe(isNewRequest(part), () => local.read(done));
  }

  private send(part: FetchPart, link: MeshLink, step: OwnerStep): void {
    if (link.isDead) {
      this.onResponse(part, false);
      return;
    }
    if (!link.canSendFetch) {
      // A credit returns with a completion, which causes a turn.
      this.waiters.add(() => this.send(part, link, step));
      return;
    }
    const { call, subscription } = part.round.fetch;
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

  private complete(link: MeshLink, words: Int32Array, position: number): void {
    const part = this.mesh.complete(link, words[position + descriptorWord.token]) as FetchPart;
    const oversizeBytes = words[position + descriptorWord.length];
    if (oversizeBytes > 0) part.oversize = this.mesh.takeOversize(link, oversizeBytes);
    part.readable = words[position + fetchArgument.readable];
    part.mustRespond = words[position + fetchArgument.mustRespond] === 1;
    this.onResponse(part, words[position + fetchArgument.isStarved] === 1);
  }

  private onResponse(part: FetchPart, isStarved: boolean): void {
    this.perform(part.round, part.round.onResponse(part, isStarved));
  }

  private finish(round: FetchRound, outcome: FetchRoundOutcome): void {
    for (const part of round.parts) {
      const { targets, base } = part;
      for (let index = 0; index < targets.length; index++) {
        this.takeResult(part, targets[index], base + index * fetchEntryWords);
      }
      this.releaseList(part);
    }
    const isHandedOff = this.placement.version !== 0 && this.wasRacedByHandoff(round);
    if (isHandedOff) for (const target of round.targets) target.resetResult(0);
    round.fetch.onRoundEnded(isHandedOff ? 'handedOff' : outcome);
  }

  /** Whether a shard may have rejected a partition only because it was handed off. */
  private wasRacedByHandoff({ targets, placementVersion }: FetchRound): boolean {
    const { placement } = this;
    const hasMoved = ({ row, shard }: FetchPartition): boolean =>
      placement.settledOwnerOf(placement.slotOfRow(row)) !== shard || placement.version !== placementVersion;
    return targets.some((each) => each.errorCode === errorCode.NOT_LEADER_OR_FOLLOWER && hasMoved(each));
  }

  private takeResult(part: FetchPart, target: FetchPartition, at: number): void {
    if (part.isDead) target.resetResult(errorCode.NOT_LEADER_OR_FOLLOWER);
    else {
      readEntry(part.words, at, target);
      if (part.words[at + fetchEntry.chunk] !== noChunk) this.takeRecords(part, target, at);
    }
  }

  private takeRecords(part: FetchPart, target: FetchPartition, at: number): void {
    const { words } = part;
    const chunk = words[at + fetchEntry.chunk];
    const lengthBytes = words[at + fetchEntry.length];
    if (chunk === fileRegionChunk) {
      const region =
        part.link === undefined ? part.local!.fileRegionFor(at) : this.fileRegions.openPeerRegion(part.link, words, at);
      target.records = { lengthBytes, where: region, fileRegion: region, release: () => region.release() };
    } else if (chunk === oversizeChunk) {
      target.records = { lengthBytes, where: part.oversize!, release: () => {} };
    } else {
      const where = this.bytesOf(part, chunk, lengthBytes);
      target.records = { lengthBytes, where, release: () => this.release(part, chunk) };
    }
    const aborted = words[at + fetchEntry.abortedChunk];
    if (aborted === noChunk) return;
    const count = words[at + fetchEntry.abortedCount];
    target.abortedTransactions = readAborted(this.bytesOf(part, aborted, abortedBytes(count)), count);
    this.release(part, aborted);
  }

  /** Divides a round into its parts. False: a credit or memory is missing. */
  private splitByOwner(round: FetchRound): boolean {
    const latest = new Map<ThreadIndex, FetchPartition[]>();
    const divided: FetchPartition[][] = [];
    for (const target of round.targets) {
      const targets = latest.get(target.shard);
      if (targets !== undefined && targets.length < limits.partitionsPerFetchList) {
        targets.push(target);
        continue;
      }
      const next = [target];
      latest.set(target.shard, next);
      divided.push(next);
    }
    for (const targets of divided) {
      const part =
        targets[0].shard === this.mesh.self ? this.localPart(round, targets) : this.remotePart(round, targets);
      if (part === undefined) {
        for (const made of round.parts) this.releaseList(made);
        return false;
      }
      round.parts.push(part);
    }
    return true;
  }

  private localPart(round: FetchRound, targets: readonly FetchPartition[]): FetchPart {
    const { call, subscription } = round.fetch;
    const { source, memory } = this;
    const words = this.lists.take(targets.length);
    const part = new FetchPart(round, targets, words, 0);
    const files = call.supportsSendfile ? 'thisThread' : 'none';
    part.local = new FetchGroup(
      words,
      0,
      targets.length,
      call.reader,
      subscription.localWatches,
      source,
      memory,
      files,
    );
    return part;
  }

  private remotePart(round: FetchRound, targets: readonly FetchPartition[]): FetchPart | undefined {
    const link = this.mesh.link(targets[0].shard);
    if (!link.canSendFetch) return undefined;
    const list = this.memory.allocateList(targets.length * fetchEntryWords * 4, round.call.reader.replicaId >= 0);
    if (list === noChunk) return undefined;
    const part = new FetchPart(round, targets, this.mesh.arenaWords, this.mesh.arena.offsetOf(list) >> 2);
    part.link = link;
    part.list = list;
    return part;
  }

  /** No owner writes into the list any more, because each has responded or died. */
  private releaseList({ list, words }: FetchPart): void {
    if (list === noChunk) this.lists.release(words);
    else this.mesh.arena.release(list, this.mesh.self);
  }

  private release(part: FetchPart, chunk: ChunkRef): void {
    if (part.link === undefined) this.memory.release(chunk);
    else this.mesh.releaseChunk(part.link, chunk);
  }

  private bytesOf(part: FetchPart, chunk: ChunkRef, length: number): Uint8Array {
    return part.link === undefined ? this.memory.view(chunk, length) : part.link.arena.view(chunk, 0, length);
  }
}

/** Whether this is the owner's first message about a request that has not waited yet. */
function isNewRequest({ round, wasRequested }: FetchPart): boolean {
  return round.fetch.isFirstRound && !wasRequested;
}
