import { assert } from '../../base/assert.ts';
import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { type FetchReader, readsToLogEnd } from '../../base/fetch-reader.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { limits } from '../../base/limits.ts';
import { Roster } from '../../base/roster.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import { getWide, putWide } from '../../base/words.ts';
import type { FetchCall, FetchPort, FetchTarget, StartedFetch } from '../../broker/ports.ts';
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
import type { Link, Mesh } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { fetchArgument, putReader } from './fetch-descriptor.ts';
import { PeerFetches } from './peer-fetches.ts';
import { type FetchPart, type FetchStep, newPart, RoutedFetch } from './routed-fetch.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import { SharedFileRegions } from './shared-file-regions.ts';

const noChunk = -1;
interface SentFetch {
  readonly call: RoutedFetch;
  readonly part: FetchPart;
  /**
   * After a read the owner is done with the list once it has responded. After any other request it keeps its waiters.
   */
  readonly isRead: boolean;
}

/**
 * Serves a Fetch across the threads that own its partitions. Each owner first reports what there is to read and
 * registers waiters. When the sum reaches min_bytes, an error must be reported, or the wait is over, the budgets are
 * allocated in request order. The owners then read into their own memory, from which the response is sent without
 * copying.
 */
export class FetchRouter implements FetchPort {
  private readonly mesh: Mesh;
  private readonly source: PartitionSource;
  private readonly memory: ShardFetchMemory;
  private readonly clock: Clock;
  private readonly runtime: PartitionRuntime;
  private readonly placement: ShardPlacement;
  private readonly calls = new Roster<RoutedFetch>();
  /** Parts of other threads, by number. */
  private readonly remoteParts = new FreshMap<number, { readonly call: RoutedFetch; readonly part: FetchPart }>();
  private readonly peerFetches: PeerFetches;
  private readonly fileRegions: SharedFileRegions;
  private nextPart = 1;
  private readonly waiters: Waiters;

  constructor(
    mesh: Mesh,
    source: PartitionSource,
    memory: ShardFetchMemory,
    clock: Clock,
    { runtime, placement }: SharedMetadata,
    waiters: Waiters,
  ) {
    this.mesh = mesh;
    this.waiters = waiters;
    this.runtime = runtime;
    this.placement = placement;
    this.source = source;
    this.memory = memory;
    this.clock = clock;
    this.fileRegions = new SharedFileRegions(mesh);
    this.peerFetches = new PeerFetches(mesh, source, memory, waiters, this.fileRegions);
    mesh.handle(kind.fetchDone, (link, words, position) => this.complete(link, words, position));
    mesh.handle(kind.fetchMore, (_link, words, position) => this.partMoved(words, position));
  }

  start(call: FetchCall, resume: () => void): StartedFetch | false {
    const routed = this.begin(call, false);
    if (routed === undefined) {
      this.waiters.add(resume);
      return false;
    }
    const hurry = (): void => this.perform(routed, routed.hurry());
    return { cancel: () => this.perform(routed, routed.cancel()), hurry };
  }

  /** Undefined: a credit or memory is missing. */
  private begin(call: FetchCall, isHurried: boolean): RoutedFetch | undefined {
    const parts = this.divide(call);
    if (parts === undefined) return undefined;
    const routed = new RoutedFetch(call, parts);
    routed.placementVersion = this.placement.version;
    if (isHurried) routed.hurry();
    this.calls.add(routed);
    for (const part of parts) if (part.link !== undefined) this.remoteParts.set(part.number, { call: routed, part });
    this.perform(
      routed,
      routed.begin((target) => this.hasRecords(target, call.reader)),
    );
    return routed;
  }

  /** Fetches that this thread leads, and parts of fetches and files that it shares with other threads. */
  counts(): { readonly calls: number; readonly peerFetches: number } {
    return { calls: this.calls.size, peerFetches: this.peerFetches.size + this.fileRegions.size };
  }

  /** Whether there are records that the reader may have, according to what the owner last published to all threads. */
  private hasRecords({ row, fetchOffset }: FetchTarget, reader: FetchReader): boolean {
    const end = readsToLogEnd(reader) ? this.runtime.logEndOffset(row) : this.runtime.highWatermark(row);
    return end > fetchOffset;
  }

  /** A thread died: fetches complete without its partitions, and its requests are dropped. */
  failPeer(link: Link): void {
    for (let slot = 0; slot < link.pending.length; slot++) {
      const sent = link.pending[slot];
      if (!isSentFetch(sent)) continue;
      link.pending[slot] = undefined;
    }
    this.calls.each((call) => this.perform(call, call.peerDied(link.thread)));
    this.peerFetches.failPeer(link);
    this.fileRegions.failPeer(link);
  }

  /** A step of every turn: tells other threads which of their partitions have changed. */
  notifyPeers(): void {
    this.peerFetches.notifyPeers();
  }

  /** Carries out the next step of a fetch, until the fetch waits for an owner or a time, or is done. */
  private perform(fetch: RoutedFetch, step: FetchStep): void {
    if (step === 'none') return;
    fetch.timer?.cancel();
    const { parts } = fetch;
    switch (step) {
      case 'probe':
        for (const part of parts) this.ask(fetch, part, kind.fetchProbe);
        return;
      case 'sizes':
        // An immediate response makes other parts busy.
        for (const part of parts.filter(({ isBusy }) => isBusy)) this.ask(fetch, part, kind.fetchSizes);
        return;
      case 'readAtOnce':
        for (const part of parts) this.ask(fetch, part, kind.fetchAtOnce);
        return;
      case 'read':
        for (const part of parts) this.ask(fetch, part, kind.fetchRead);
        return;
      case 'wait':
        fetch.timer = this.clock.schedule(fetch.waitMs, () => this.perform(fetch, fetch.timeUp()));
        return;
      case 'retryLater':
        this.clock.schedule(limits.starvedFetchMs, () => this.perform(fetch, fetch.retry()));
        return;
      case 'cancel':
        for (const part of parts) {
          if (part.local !== undefined) part.local.cancel();
          else if (!part.isDead) this.mesh.sendSmall(part.link!, kind.fetchCancel, part.number);
        }
        this.finish(fetch);
        return;
      case 'finish':
        this.finish(fetch);
    }
  }

  private ask(fetch: RoutedFetch, part: FetchPart, what: number): void {
    const { local } = part;
    if (local === undefined) {
      this.sendOrRetry(fetch, part, what);
      return;
    }
    const read = (): void => local.read(() => this.perform(fetch, fetch.partRead(part, local.isStarved)));
    if (what === kind.fetchRead) read();
    else if (what === kind.fetchAtOnce) local.probe(read);
    else if (what === kind.fetchSizes) local.lookUpSizes(() => this.perform(fetch, fetch.probed(part)));
    else this.probeHere(fetch, part, local);
  }

  private probeHere(fetch: RoutedFetch, part: FetchPart, local: FetchGroup): void {
    local.probe(() => {
      part.readable = local.readable;
      part.mustRespond = local.mustRespond;
      if (fetch.isProbing) {
        local.addWaiters(() => {
          local.evaluate();
          this.perform(fetch, fetch.moved(part, local.readable, local.mustRespond));
        });
      }
      this.perform(fetch, fetch.probed(part));
    });
  }

  private sendOrRetry(fetch: RoutedFetch, part: FetchPart, what: number): void {
    if (part.isDead) {
      if (part.isBusy) this.perform(fetch, fetch.partRead(part, false));
      return;
    }
    if (this.send(fetch, part, what)) return;
    // There is no credit at the moment; the next turns bring one.
    this.clock.schedule(1, () => this.sendOrRetry(fetch, part, what));
  }

  private finish(fetch: RoutedFetch): void {
    const { parts, call } = fetch;
    this.calls.delete(fetch);
    const { arena, self } = this.mesh;
    for (const part of parts) {
      this.remoteParts.delete(part.number);
      part.targets.forEach((target, index) => {
        this.takeResult(part, target, part.base + index * fetchEntryWords);
      });
      if (part.list !== noChunk) arena.release(part.list, self);
    }
    if (this.placement.version === 0 || !this.hasMetHandoff(fetch)) {
      call.done();
      return;
    }
    for (const target of call.targets) target.reset();
    this.repeat(call);
  }

  /** Whether a shard may have refused a partition only because it is another shard's by now. */
  private hasMetHandoff({ call, isCancelled, placementVersion }: RoutedFetch): boolean {
    const { placement } = this;
    const hasMoved = ({ row, shard }: FetchTarget): boolean =>
      placement.settledOwnerOf(placement.slotOfRow(row)) !== shard || placement.version !== placementVersion;
    return (
      !isCancelled && call.targets.some((each) => each.errorCode === errorCode.NOT_LEADER_OR_FOLLOWER && hasMoved(each))
    );
  }

  /** Asks the present owners. The fetch has waited already, so it does not wait again. */
  private repeat(call: FetchCall): void {
    const { placement } = this;
    this.clock.schedule(handoffLimits.retryMs, () => {
      for (const target of call.targets) target.shard = placement.ownerOf(placement.slotOfRow(target.row));
      if (this.begin(call, true) === undefined) this.repeat(call);
    });
  }

  private takeResult(part: FetchPart, target: FetchTarget, at: number): void {
    // The owner may not have written anything there.
    if (part.isDead) return;
    const { words } = part;
    target.errorCode ||= words[at + fetchEntry.errorCode]!;
    target.highWatermark = getWide(words, at + fetchEntry.highWatermark);
    target.lastStableOffset = getWide(words, at + fetchEntry.lastStableOffset);
    target.logStartOffset = getWide(words, at + fetchEntry.logStartOffset);
    target.divergingEpoch = words[at + fetchEntry.divergingEpoch]!;
    target.divergingEndOffset = getWide(words, at + fetchEntry.divergingEndOffset);
    target.leaderEpoch = words[at + fetchEntry.leaderEpoch]!;
    target.preferredReplica = words[at + fetchEntry.preferredReplica]!;
    const chunk = words[at + fetchEntry.chunk]!;
    if (chunk === noChunk) return;
    const lengthBytes = words[at + fetchEntry.length]!;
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
    const aborted = words[at + fetchEntry.abortedChunk]!;
    if (aborted === noChunk) return;
    const count = words[at + fetchEntry.abortedCount]!;
    target.abortedTransactions = readAborted(this.bytesOf(part, aborted, abortedBytes(count)), count);
    this.release(part, aborted);
  }

  /** Sends a request about a part; false: no credit. */
  private send(call: RoutedFetch, part: FetchPart, what: number): boolean {
    const { link } = part;
    assert(link !== undefined, 'fetch: a part of this thread needs no descriptor');
    const { sender } = link;
    if (!link.takesFetch) return false;
    const position = this.mesh.reserveRequest(link);
    const { words } = sender;
    words[position + descriptorWord.kind] = what;
    words[position + descriptorWord.chunk] = part.list;
    words[position + descriptorWord.length] = part.targets.length;
    words[position + fetchArgument.part] = part.number;
    putReader(words, position, call.call.reader);
    words[position + fetchArgument.takesFiles] = call.call.takesFiles ? 1 : 0;
    // The owner writes into the list as long as it works or waits.
    const isRead = what === kind.fetchRead || what === kind.fetchAtOnce;
    if (what === kind.fetchProbe || what === kind.fetchAtOnce) this.mesh.arena.hold(part.list, link.thread);
    const sent: SentFetch = { call, part, isRead };
    this.mesh.remember(link, words[position + descriptorWord.token]!, sent);
    return true;
  }

  private divide(call: FetchCall): FetchPart[] | undefined {
    const latest = new Map<ThreadIndex, FetchTarget[]>();
    const divided: FetchTarget[][] = [];
    for (const target of call.targets) {
      const targets = latest.get(target.shard);
      if (targets !== undefined && targets.length < limits.partitionsPerFetchList) {
        targets.push(target);
        continue;
      }
      const next = [target];
      latest.set(target.shard, next);
      divided.push(next);
    }
    const parts: FetchPart[] = [];
    const { arena, self } = this.mesh;
    for (const targets of divided) {
      const thread = targets[0]!.shard;
      const part = thread === self ? this.localPart(call, targets) : this.remotePart(thread, targets, call.reader);
      if (part === undefined) {
        for (const made of parts) if (made.list !== noChunk) arena.release(made.list, self);
        return undefined;
      }
      parts.push(part);
    }
    return parts;
  }

  private localPart(call: FetchCall, targets: readonly FetchTarget[]): FetchPart {
    const words = new Int32Array(targets.length * fetchEntryWords);
    fillEntries(targets, words, 0);
    const local = new FetchGroup(
      words,
      0,
      targets.length,
      call.reader,
      this.source,
      this.memory,
      call.takesFiles ? 'thisThread' : 'none',
    );
    const thread = this.mesh.self;
    return { ...newPart, number: 0, thread, targets, words, base: 0, local, link: undefined, list: noChunk };
  }

  private remotePart(thread: ThreadIndex, targets: readonly FetchTarget[], reader: FetchReader): FetchPart | undefined {
    const link = this.mesh.link(thread);
    if (!link.takesFetch) return undefined;
    const list = this.memory.allocateList(targets.length * fetchEntryWords * 4, reader.replicaId >= 0);
    if (list === noChunk) return undefined;
    const base = this.mesh.arena.offsetOf(list) >> 2;
    const words = this.mesh.arenaWords;
    fillEntries(targets, words, base);
    const number = this.nextPart;
    this.nextPart = number === 0x7fffffff ? 1 : number + 1;
    return { ...newPart, number, thread, targets, words, base, local: undefined, link, list };
  }

  private complete(link: Link, words: Int32Array, position: number): void {
    const sent = this.mesh.complete(link, words[position + descriptorWord.token]!) as SentFetch;
    const oversizeBytes = words[position + descriptorWord.length]!;
    if (oversizeBytes > 0) sent.part.oversize = this.mesh.takeOversize(link, oversizeBytes);
    sent.part.readable = words[position + fetchArgument.readable]!;
    sent.part.mustRespond = words[position + fetchArgument.mustRespond] === 1;
    if (sent.isRead) this.mesh.arena.release(sent.part.list, link.thread);
    const { call, part } = sent;
    const isStarved = words[position + fetchArgument.isStarved] === 1;
    this.perform(call, sent.isRead ? call.partRead(part, isStarved) : call.probed(part));
  }

  private partMoved(words: Int32Array, position: number): void {
    const at = position + descriptorWord.argument;
    const moved = this.remoteParts.get(words[at]!);
    if (moved === undefined) return;
    const { call, part } = moved;
    this.perform(call, call.moved(part, words[at + 1]!, words[at + 2] === 1));
  }

  private release(part: FetchPart, chunk: ChunkRef): void {
    if (part.link === undefined) this.memory.release(chunk);
    else this.mesh.giveBack(part.link, chunk);
  }

  private bytesOf(part: FetchPart, chunk: ChunkRef, length: number): Uint8Array {
    return part.link === undefined ? this.memory.view(chunk, length) : part.link.arena.view(chunk, 0, length);
  }
}

function fillEntries(targets: readonly FetchTarget[], words: Int32Array, base: number): void {
  targets.forEach((target, index) => {
    const at = base + index * fetchEntryWords;
    words[at + fetchEntry.row] = target.row;
    words[at + fetchEntry.topicGeneration] = target.topicGeneration;
    words[at + fetchEntry.currentLeaderEpoch] = target.currentLeaderEpoch;
    words[at + fetchEntry.lastFetchedEpoch] = target.lastFetchedEpoch;
    putWide(words, at + fetchEntry.fetchOffset, target.fetchOffset);
    words[at + fetchEntry.maxBytes] = target.maxBytes;
    putWide(words, at + fetchEntry.followerLogStartOffset, target.followerLogStartOffset);
    words[at + fetchEntry.errorCode] = 0;
    words[at + fetchEntry.chunk] = noChunk;
    words[at + fetchEntry.abortedChunk] = noChunk;
    words[at + fetchEntry.firstBatch] = 0;
  });
}

function isSentFetch(about: unknown): about is SentFetch {
  return typeof about === 'object' && about !== null && 'part' in about;
}
