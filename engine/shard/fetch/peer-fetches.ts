import type { Clock } from '../../base/clock.ts';
import { fetchEntry, fetchEntryWords } from '../../replica/reading/fetch-entry.ts';
import { FetchGroup, type PartitionSource } from '../../replica/reading/fetch-group.ts';
import { SessionWatches } from '../../replica/reading/fetch-watches.ts';
import { fileRegionChunk } from '../../replica/reading/partition-read.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { fetchArgument, readerIn } from './fetch-descriptor.ts';
import { noChunk } from './fetch-part.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import type { SharedFileRegions } from './shared-file-regions.ts';

/**
 * The owner's side of fetches that other threads coordinate. Between their requests it keeps nothing but the watches of
 * their sessions.
 */
export class PeerFetches {
  /** The number of requests without a response. */
  size = 0;
  private readonly mesh: Mesh;
  private readonly source: PartitionSource;
  private readonly memory: ShardFetchMemory;
  private readonly clock: Clock;
  private readonly waiters: Waiters;
  private readonly fileRegions: SharedFileRegions;
  /** By thread and subscription. */
  private readonly sessions: (Map<number, SessionWatches> | undefined)[] = [];

  constructor(
    mesh: Mesh,
    source: PartitionSource,
    memory: ShardFetchMemory,
    clock: Clock,
    waiters: Waiters,
    fileRegions: SharedFileRegions,
  ) {
    this.fileRegions = fileRegions;
    this.mesh = mesh;
    this.source = source;
    this.memory = memory;
    this.clock = clock;
    this.waiters = waiters;
    for (const what of [kind.fetchProbe, kind.fetchSizes, kind.fetchRead]) {
      mesh.handle(what, (link, words, position) => this.serve(what, link, words, position));
    }
    for (const what of [kind.fetchUnwatch, kind.fetchHeartbeat, kind.fetchUnsubscribe]) {
      mesh.handle(what, (link, words, position) => this.updateSession(what, link, words, position));
    }
  }

  /** A thread died, and its sessions with it. */
  failPeer({ thread }: MeshLink): void {
    for (const watches of this.sessions[thread]?.values() ?? []) watches.close();
    this.sessions[thread] = undefined;
  }

  private serve(what: number, link: MeshLink, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token];
    const base = link.arena.offsetOf(words[position + descriptorWord.chunk]) >> 2;
    const count = words[position + descriptorWord.length];
    const files = words[position + fetchArgument.supportsSendfile] === 1 ? 'otherThread' : 'otherThreadWithoutFiles';
    const reader = readerIn(words, position);
    const watches = this.watchesOf(link, words[position + fetchArgument.subscription], reader.replicaId);
    const isNewRequest = words[position + fetchArgument.isNewRequest] === 1;
    const group = new FetchGroup(
      this.source,
      this.memory,
      { words: link.arenaWords, base, count },
      reader,
      watches,
      files,
    );
    this.size += 1;
    group.probe(isNewRequest, () => {
      if (what === kind.fetchProbe || link.isDead) this.respondToPeer(link, token, group);
      else if (what === kind.fetchRead) this.readGroup(link, token, group, base);
      else group.lookUpSizes(() => this.respondToPeer(link, token, group));
    });
  }

  /** A watch fires at most once per probe, which bounds the descriptors queued for a stalled thread. */
  private watchesOf(link: MeshLink, subscription: number, replicaId: number): SessionWatches {
    return this.sessions[link.thread]?.get(subscription) ?? this.addSession(link, subscription, replicaId);
  }

  private addSession(link: MeshLink, subscription: number, replicaId: number): SessionWatches {
    const sessions = (this.sessions[link.thread] ??= new Map());
    const watches = new SessionWatches(replicaId, (id) => {
      this.mesh.sendSmall(link, kind.fetchReady, subscription, id);
      // No consumer may learn of an acknowledgement before the shard of its session can see the wake-up.
      if (replicaId < 0) this.mesh.publishEarly(link);
    });
    sessions.set(subscription, watches);
    return watches;
  }

  private updateSession(what: number, { thread }: MeshLink, words: Int32Array, position: number): void {
    const at = position + descriptorWord.argument;
    // The session is unknown if this thread has replaced the one that held its watches.
    const watches = this.sessions[thread]?.get(words[at]);
    if (watches === undefined) return;
    if (what === kind.fetchUnwatch) watches.unwatch(words[at + 1]);
    else if (what === kind.fetchHeartbeat) watches.lastFetchMs = this.clock.monotonicMs();
    else {
      watches.close();
      this.sessions[thread]!.delete(words[at]);
    }
  }

  private respondToPeer(link: MeshLink, token: number, group: FetchGroup, oversizeBytes = 0): void {
    this.size -= 1;
    const position = this.mesh.reserveCompletion(link, token);
    const { words } = link.sender;
    words[position + descriptorWord.kind] = kind.fetchDone;
    words[position + descriptorWord.length] = oversizeBytes;
    words[position + fetchArgument.readable] = group.readable;
    words[position + fetchArgument.mustRespond] = group.mustRespond ? 1 : 0;
    words[position + fetchArgument.isStarved] = group.isStarved ? 1 : 0;
  }

  /** Reads, and hands the records to the thread that asked. */
  private readGroup(link: MeshLink, token: number, group: FetchGroup, base: number): void {
    group.read(() => {
      let oversizeAt = -1;
      for (let index = 0; index < group.count; index++) {
        const at = base + index * fetchEntryWords;
        const chunk = link.arenaWords[at + fetchEntry.chunk]!;
        if (chunk === fileRegionChunk) this.fileRegions.pin(link, at, group.fileRegionFor(at));
        else if (this.memory.isOnHeap(chunk)) oversizeAt = at;
        else if (chunk !== noChunk) this.mesh.handOver(chunk, link);
        const aborted = link.arenaWords[at + fetchEntry.abortedChunk]!;
        if (aborted !== noChunk) this.mesh.handOver(aborted, link);
      }
      if (oversizeAt === -1) this.respondToPeer(link, token, group);
      else this.respondOversize(link, token, group, oversizeAt);
    });
  }

  /** Only a response's first batch is read regardless of its size, so at most one batch is oversized. */
  private respondOversize(link: MeshLink, token: number, group: FetchGroup, at: number): void {
    const { oversize } = this.mesh;
    const { arenaWords } = link;
    if (!link.isDead && !oversize.isFree) {
      this.waiters.add(() => this.respondOversize(link, token, group, at));
      return;
    }
    const block = arenaWords[at + fetchEntry.chunk]!;
    const length = arenaWords[at + fetchEntry.length]!;
    if (!link.isDead) oversize.put(link, this.memory.view(block, length));
    this.memory.release(block);
    arenaWords[at + fetchEntry.chunk] = oversizeChunk;
    this.respondToPeer(link, token, group, length);
  }
}
