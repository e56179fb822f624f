import { assert } from '../../base/assert.ts';
import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { limits } from '../../base/limits.ts';
import { type Listed, Roster } from '../../base/roster.ts';
import { FetchGroup, type PartitionSource } from '../../replica/fetch-group.ts';
import { fileRegionChunk } from '../../replica/partition-read.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Link, Mesh } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { fetchArgument, readerIn } from './fetch-descriptor.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import type { SharedFileRegions } from './shared-file-regions.ts';

const noChunk = -1;

/** A part of another thread's fetch that waits here. */
interface PeerFetch extends Listed {
  readonly link: Link;
  /** The part's number on that thread. */
  readonly part: number;
  readonly group: FetchGroup;
  /** The asking thread's list chunk, of which one count is held for this thread until the read, or the cancel. */
  readonly list: ChunkRef;
}

/** The owner's side of fetches that other threads coordinate: it probes, waits and reads for them. */
export class PeerFetches {
  private readonly mesh: Mesh;
  private readonly source: PartitionSource;
  private readonly memory: ShardFetchMemory;
  private readonly waiters: Waiters;
  private readonly fileRegions: SharedFileRegions;
  /** Peer fetches by thread and number of the part. */
  private readonly peerFetches = new FreshMap<string, PeerFetch>();
  /** Peer fetches whose partitions have changed since their threads were last notified. */
  private readonly changedPeerFetches = new Roster<PeerFetch>();

  constructor(
    mesh: Mesh,
    source: PartitionSource,
    memory: ShardFetchMemory,
    waiters: Waiters,
    fileRegions: SharedFileRegions,
  ) {
    this.fileRegions = fileRegions;
    this.mesh = mesh;
    this.source = source;
    this.memory = memory;
    this.waiters = waiters;
    mesh.handle(kind.fetchProbe, (link, words, position) => this.probeForPeer(link, words, position));
    mesh.handle(kind.fetchAtOnce, (link, words, position) => this.readAtOnceForPeer(link, words, position));
    mesh.handle(kind.fetchSizes, (link, words, position) => this.lookUpSizesForPeer(link, words, position));
    mesh.handle(kind.fetchRead, (link, words, position) => this.readForPeer(link, words, position));
    mesh.handle(kind.fetchCancel, (link, words, position) => this.cancelPeerFetch(link, words, position));
  }

  get size(): number {
    return this.peerFetches.size;
  }

  /** A thread died: drops what it had asked. */
  failPeer(link: Link): void {
    for (const [key, peerFetch] of this.peerFetches.entries()) {
      if (peerFetch.link !== link) continue;
      peerFetch.group.cancel();
      this.peerFetches.delete(key);
      this.changedPeerFetches.delete(peerFetch);
    }
  }

  /**
   * A step of every turn: notifies other threads once of what has changed since the last turn, however often it
   * changed.
   */
  notifyPeers(): void {
    this.changedPeerFetches.each((peerFetch) => {
      const { link, part, group } = peerFetch;
      // A thread that does not take its messages hears the rest when it does.
      if (link.smallQueue.length >= limits.untoldWordsPerPeer) return;
      this.changedPeerFetches.delete(peerFetch);
      group.evaluate();
      this.mesh.sendSmall(link, kind.fetchMore, part, group.readable, group.mustRespond ? 1 : 0);
    });
  }

  private probeForPeer(link: Link, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token]!;
    const list = words[position + descriptorWord.chunk]!;
    const part = words[position + fetchArgument.part]!;
    const base = link.arena.offsetOf(list) >> 2;
    const group = this.groupOf(link, base, words, position);
    const key = `${link.thread}/${part}`;
    const peerFetch: PeerFetch = { place: -1, link, part, group, list };
    this.peerFetches.set(key, peerFetch);
    group.probe(() => {
      if (this.peerFetches.get(key) === peerFetch) group.addWaiters(() => this.onPeerFetchChanged(peerFetch));
      this.respondToPeer(link, token, group);
    });
  }

  private groupOf(link: Link, base: number, words: Int32Array, position: number): FetchGroup {
    const count = words[position + descriptorWord.length]!;
    const files = words[position + fetchArgument.takesFiles] === 1 ? 'otherThread' : 'none';
    return new FetchGroup(link.arenaWords, base, count, readerIn(words, position), this.source, this.memory, files);
  }

  private onPeerFetchChanged(peerFetch: PeerFetch): void {
    if (peerFetch.place === -1) this.changedPeerFetches.add(peerFetch);
    this.mesh.onWrote();
  }

  private respondToPeer(link: Link, token: number, group: FetchGroup, oversizeBytes = 0): void {
    const position = this.mesh.reserveCompletion(link, token);
    const { words } = link.sender;
    words[position + descriptorWord.kind] = kind.fetchDone;
    words[position + descriptorWord.length] = oversizeBytes;
    words[position + fetchArgument.readable] = group.readable;
    words[position + fetchArgument.mustRespond] = group.mustRespond ? 1 : 0;
    words[position + fetchArgument.isStarved] = group.isStarved ? 1 : 0;
  }

  private lookUpSizesForPeer(link: Link, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token]!;
    const peerFetch = this.peerFetches.get(`${link.thread}/${words[position + fetchArgument.part]!}`);
    assert(peerFetch !== undefined, 'fetch: sizes are requested without a probe');
    peerFetch.group.lookUpSizes(() => this.respondToPeer(link, token, peerFetch.group));
  }

  private readForPeer(link: Link, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token]!;
    const list = words[position + descriptorWord.chunk]!;
    const key = `${link.thread}/${words[position + fetchArgument.part]!}`;
    const peerFetch = this.peerFetches.get(key);
    assert(peerFetch !== undefined, 'fetch: a read of nothing that was probed');
    this.peerFetches.delete(key);
    this.changedPeerFetches.delete(peerFetch);
    this.readGroup(link, token, peerFetch.group, link.arena.offsetOf(list) >> 2);
  }

  private readAtOnceForPeer(link: Link, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token]!;
    const base = link.arena.offsetOf(words[position + descriptorWord.chunk]!) >> 2;
    const group = this.groupOf(link, base, words, position);
    group.probe(() => this.readGroup(link, token, group, base));
  }

  /** Reads, and hands the records to the thread that asked. */
  private readGroup(link: Link, token: number, group: FetchGroup, base: number): void {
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

  /** Only the first batch of a response is read whatever its size, so at most one is that large. */
  private respondOversize(link: Link, token: number, group: FetchGroup, at: number): void {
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

  private cancelPeerFetch(link: Link, words: Int32Array, position: number): void {
    const key = `${link.thread}/${words[position + descriptorWord.argument]!}`;
    const peerFetch = this.peerFetches.get(key);
    if (peerFetch === undefined) return;
    peerFetch.group.cancel();
    this.peerFetches.delete(key);
    this.changedPeerFetches.delete(peerFetch);
    this.mesh.giveBack(link, peerFetch.list);
  }
}
