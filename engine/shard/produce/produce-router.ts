import type { ThreadIndex } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import { getTime, getWide } from '../../base/words.ts';
import type { ProduceCall, ProducePort } from '../../broker/ports.ts';
import { errorCode } from '../../protocol/errors.ts';
import { markerKind, type ProduceDetail, produceEntry, produceEntryWords } from '../../protocol/produce-entry.ts';
import { Append } from '../../replica/appending/append.ts';
import { arenaClass, type ChunkRef } from '../../ring/arena.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink, PendingRequest } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import type { Waiters } from '../../threads/waiters.ts';
import { ProduceInPieces } from './produce-in-pieces.ts';
import { allLeft, ManyResults, noWait, OneResult, type ResultSender } from './produce-results.ts';

/** Appends to this thread's partitions. */
export interface LocalAppends {
  append(row: number, topicGeneration: number, append: Append): void;
}

/** Appends transaction markers to this thread's partitions. */
export interface LocalMarkers {
  append(row: number, topicGeneration: number, marker: Append, isCommit: boolean): void;
}

/** The sender's record of a request to another thread. */
interface SentProduce {
  readonly api: 'produce';
  readonly call: ProduceCall;
  /** Index in the call of each entry sent, in order. */
  readonly entries: readonly number[];
  /** The chunk with the batches, which holds one reference for the owner, and the list chunk or -1. */
  readonly chunk: ChunkRef;
  readonly list: ChunkRef;
}

/** A batch that is in its owner's log and waits for replicas there. */
interface WrittenBatch {
  /** The index of its entry in the call. */
  readonly index: number;
  readonly baseOffset: number;
  readonly logAppendTimeMs: number;
}

/**
 * The remaining state of a request whose owner has responded while batches still await replication. It holds no credit
 * and no arena memory.
 */
interface WrittenProduce {
  readonly call: ProduceCall;
  /** The waiting batches, by their entry index on the owner. */
  readonly batches: Map<number, WrittenBatch>;
}

const noChunk = -1;
/** A produce descriptor has no connection, so it reuses those words. */
const produceWord = { acks: descriptorWord.connection, timeoutMs: descriptorWord.connectionGeneration } as const;

/**
 * Routes a Produce request's batches to their owners, and collects the results. A locally owned batch is appended in
 * place. Every other owner gets one descriptor, with its entry or a chunk that lists its entries, and returns one with
 * the results. If more than a few requests are awaiting replication, a second descriptor follows when the wait ends.
 */
export class ProduceRouter implements ProducePort, ResultSender {
  private readonly mesh: Mesh;
  private readonly local: LocalAppends;
  private readonly markers: LocalMarkers;
  private readonly waiters: Waiters;
  /** The request that is being sent in pieces. */
  private inPieces: ProduceInPieces | undefined;

  constructor(mesh: Mesh, local: LocalAppends, markers: LocalMarkers, waiters: Waiters) {
    this.mesh = mesh;
    this.waiters = waiters;
    this.local = local;
    this.markers = markers;
    mesh.handle(kind.produceOne, (link, words, position) => this.appendOne(link, words, position));
    mesh.handle(kind.produceMany, (link, words, position) => this.appendMany(link, words, position));
    mesh.handle(kind.produceDone, (link, words, position) => this.complete(link, words, position));
    mesh.handle(kind.produceCompleted, (link, words, position) => this.waitEnded(link, words, position));
  }

  /** False: a credit or memory is missing and nothing was started; `resume` is called when it is time to try again. */
  start(call: ProduceCall, resume: () => void): boolean {
    const remote = this.plan(call);
    if (remote !== undefined && (this.inPieces !== undefined || !this.send(call, remote))) {
      this.waiters.add(resume);
      return false;
    }
    const { words, shards } = call;
    for (let index = 0; index < call.count; index++) {
      if (shards[index] !== this.mesh.self) continue;
      const at = index * produceEntryWords;
      const append = new Append(
        call.bytes,
        words[at + produceEntry.from]!,
        words[at + produceEntry.length]!,
        call.acks,
        call,
        index,
        call.timeoutMs,
      );
      this.appendHere(append, words, at);
    }
    return true;
  }

  /** Calls `sent` when every request that was started is in the rings, which may be at once. */
  whenSent(sent: () => void): void {
    if (this.inPieces === undefined) sent();
    else this.waiters.add(() => this.whenSent(sent));
  }

  /**
   * Fails every entry that is outstanding at a thread that died. Whether it was written is unknown; sequence numbers
   * make a retry safe.
   */
  failPeer(link: MeshLink): void {
    for (let slot = 0; slot < link.pending.length; slot++) {
      const sent = link.pending[slot];
      if (!isSentProduce(sent)) continue;
      link.pending[slot] = undefined;
      for (const index of sent.entries) {
        sent.call.completed(index, errorCode.REQUEST_TIMED_OUT, -1, -1, undefined, false);
      }
      if (sent.list !== noChunk) this.mesh.arena.release(sent.list, this.mesh.self);
    }
    for (const [, written] of link.written.entries()) {
      const { call, batches } = written as WrittenProduce;
      for (const { index } of batches.values()) {
        call.completed(index, errorCode.REQUEST_TIMED_OUT, -1, -1, undefined, true);
      }
    }
    link.written.clear();
  }

  /** Entries by the thread that owns them, except this thread; undefined if this thread owns all. */
  private plan(call: ProduceCall): Map<ThreadIndex, number[]> | undefined {
    let remote: Map<ThreadIndex, number[]> | undefined;
    for (let index = 0; index < call.count; index++) {
      const shard = call.shards[index]!;
      if (shard === this.mesh.self) continue;
      remote ??= new Map();
      const entries = remote.get(shard);
      if (entries === undefined) remote.set(shard, [index]);
      else entries.push(index);
    }
    return remote;
  }

  /** All or nothing: chunks and credits are taken before the first descriptor is written. */
  private send(call: ProduceCall, remote: ReadonlyMap<ThreadIndex, readonly number[]>): boolean {
    for (const shard of remote.keys()) if (!this.mesh.link(shard).canSendProduce) return false;
    const lists = this.listsFor(call, remote);
    if (lists === undefined) {
      this.inPieces = new ProduceInPieces(this.mesh, call, remote);
      this.sendPieces();
      return true;
    }
    let next = 0;
    for (const [shard, entries] of remote)
      this.sendTo(this.mesh.link(shard), call, entries, call.chunk, lists[next++]!);
    return true;
  }

  /**
   * Allocates a list chunk for each thread with more than one batch. Returns undefined if the request must be sent in
   * pieces. It never waits for memory, since other waiting requests may hold all of it.
   */
  private listsFor(call: ProduceCall, remote: ReadonlyMap<ThreadIndex, readonly number[]>): ChunkRef[] | undefined {
    const { arena, self } = this.mesh;
    const lists: ChunkRef[] = [];
    for (const { length } of remote.values()) {
      const fits = call.chunk !== noChunk && length <= limits.batchesPerDescriptor;
      const list = fits && length > 1 ? arena.alloc(length * produceEntryWords * 4, arenaClass.ingress) : noChunk;
      if (!fits || (list === noChunk && length > 1)) {
        for (const taken of lists) if (taken !== noChunk) arena.release(taken, self);
        return undefined;
      }
      lists.push(list);
    }
    return lists;
  }

  /** Sends the next pieces of a split request, and retries in later turns until none remain. */
  private sendPieces(): void {
    const { inPieces } = this;
    if (inPieces === undefined) return;
    if (inPieces.pump((link, call, entries, chunk, list) => this.sendTo(link, call, entries, chunk, list))) {
      this.inPieces = undefined;
    } else {
      this.waiters.add(() => this.sendPieces());
    }
  }

  private sendTo(link: MeshLink, call: ProduceCall, entries: readonly number[], chunk: ChunkRef, list: ChunkRef): void {
    const { sender } = link;
    const position = this.mesh.reserveRequest(link);
    const { words } = sender;
    const token = words[position + descriptorWord.token]!;
    words[position + produceWord.acks] = call.acks;
    words[position + produceWord.timeoutMs] = call.timeoutMs;
    if (list === noChunk) {
      words[position + descriptorWord.kind] = kind.produceOne;
      words[position + descriptorWord.chunk] = chunk;
      copyEntry(call.words, entries[0]! * produceEntryWords, words, position + descriptorWord.argument);
    } else {
      words[position + descriptorWord.kind] = kind.produceMany;
      words[position + descriptorWord.chunk] = list;
      words[position + descriptorWord.length] = entries.length;
      const base = this.mesh.arena.offsetOf(list) >> 2;
      for (let i = 0; i < entries.length; i++) {
        copyEntry(call.words, entries[i]! * produceEntryWords, this.mesh.arenaWords, base + i * produceEntryWords);
      }
    }
    if (chunk !== oversizeChunk) this.mesh.arena.hold(chunk, link.thread);
    link.produces += 1;
    const sent: SentProduce = { api: 'produce', call, entries, chunk, list };
    this.mesh.remember(link, token, sent);
  }

  private appendOne(link: MeshLink, words: Int32Array, position: number): void {
    const token = words[position + descriptorWord.token]!;
    const entry = position + descriptorWord.argument;
    const isOversize = words[position + descriptorWord.chunk] === oversizeChunk;
    const bytes = isOversize ? this.mesh.takeOversize(link, words[entry + produceEntry.length]!) : link.arena.bytes;
    const append = new Append(
      bytes,
      words[entry + produceEntry.from]!,
      words[entry + produceEntry.length]!,
      words[position + produceWord.acks]!,
      new OneResult(this, link, token),
      0,
      words[position + produceWord.timeoutMs]!,
    );
    this.appendHere(append, words, entry);
  }

  private appendMany(link: MeshLink, words: Int32Array, position: number): void {
    const list = words[position + descriptorWord.chunk]!;
    const count = words[position + descriptorWord.length]!;
    const acks = words[position + produceWord.acks]!;
    const timeoutMs = words[position + produceWord.timeoutMs]!;
    const base = link.arena.offsetOf(list) >> 2;
    const result = new ManyResults(this, link, words[position + descriptorWord.token]!, base, count);
    const listWords = link.arenaWords;
    for (let index = 0; index < count; index++) {
      const at = base + index * produceEntryWords;
      const append = new Append(
        link.arena.bytes,
        listWords[at + produceEntry.from]!,
        listWords[at + produceEntry.length]!,
        acks,
        result,
        index,
        timeoutMs,
      );
      this.appendHere(append, listWords, at);
    }
  }

  private appendHere(append: Append, words: Int32Array | readonly number[], at: number): void {
    append.transactionVersion = words[at + produceEntry.transactionVersion]!;
    append.verifiedAtMs = getTime(words, at + produceEntry.verifiedAtMs);
    append.verificationError = words[at + produceEntry.verificationError];
    const row = words[at + produceEntry.row]!;
    const topicGeneration = words[at + produceEntry.topicGeneration]!;
    const marker = words[at + produceEntry.marker];
    if (marker === markerKind.none) this.local.append(row, topicGeneration, append);
    else this.markers.append(row, topicGeneration, append, marker === markerKind.commit);
  }

  /** Writes a completion. Per-entry `details` are attached in one of this thread's chunks, if one is free. */
  respond(link: MeshLink, token: number, details: Map<number, ProduceDetail> | undefined, wait: number): Int32Array {
    const { sender } = link;
    const position = this.mesh.reserveCompletion(link, token);
    const { words } = sender;
    words[position + descriptorWord.kind] = kind.produceDone;
    words[position + descriptorWord.chunk] = noChunk;
    words[position + descriptorWord.from] = wait;
    if (details !== undefined) {
      const sent = this.mesh.sendMessage(link, [...details]);
      words[position + descriptorWord.chunk] = sent.chunk;
      words[position + descriptorWord.length] = sent.length;
    }
    this.responsePosition = position + descriptorWord.argument;
    return words;
  }

  /** The position of the entry in the completion that `respond` last wrote. */
  responsePosition = 0;

  endWait(link: MeshLink, wait: number, tag: number, code: number): void {
    this.mesh.sendSmall(link, kind.produceCompleted, wait, tag, code);
  }

  private complete(link: MeshLink, words: Int32Array, position: number): void {
    link.produces -= 1;
    const sent = this.mesh.complete(link, words[position + descriptorWord.token]!) as SentProduce;
    const { call, entries, list } = sent;
    const details = this.receiveDetails(link, words, position);
    const wait = words[position + descriptorWord.from]!;
    const results = list === noChunk ? words : this.mesh.arenaWords;
    const base = list === noChunk ? position + descriptorWord.argument : this.mesh.arena.offsetOf(list) >> 2;
    if (wait === noWait) {
      for (let i = 0; i < entries.length; i++) {
        finishEntry(call, entries[i]!, results, base + i * produceEntryWords, details?.get(i));
      }
    } else {
      link.written.set(wait, keepWritten(call, entries, results, base, details));
    }
    if (list !== noChunk) this.mesh.arena.release(list, this.mesh.self);
    if (sent.chunk !== oversizeChunk) this.mesh.arena.release(sent.chunk, link.thread);
  }

  /** Called when one written batch of a request has failed, or all its remaining batches are replicated. */
  private waitEnded(link: MeshLink, words: Int32Array, position: number): void {
    const at = position + descriptorWord.argument;
    const [wait, tag, code] = [words[at]!, words[at + 1]!, words[at + 2]!];
    const { call, batches } = link.written.get(wait) as WrittenProduce;
    if (tag !== allLeft) {
      const { index } = batches.get(tag)!;
      batches.delete(tag);
      call.completed(index, code, -1, -1, undefined, true);
      return;
    }
    link.written.delete(wait);
    for (const { index, baseOffset, logAppendTimeMs } of batches.values()) {
      call.completed(index, 0, baseOffset, logAppendTimeMs, undefined, true);
    }
  }

  private receiveDetails(link: MeshLink, words: Int32Array, position: number): Map<number, ProduceDetail> | undefined {
    const chunk = words[position + descriptorWord.chunk]!;
    if (chunk === noChunk) return undefined;
    const message = this.mesh.receiveMessage(link, chunk, words[position + descriptorWord.length]!);
    return new Map(message as [number, ProduceDetail][]);
  }
}

function copyEntry(from: readonly number[], at: number, to: Int32Array, position: number): void {
  to[position] = from[at]!;
  to[position + 1] = from[at + 1]!;
  to[position + 2] = from[at + 2]!;
  to[position + 3] = from[at + 3]!;
  to[position + produceEntry.transactionVersion] = from[at + produceEntry.transactionVersion]!;
  to[position + produceEntry.verifiedAtMs] = from[at + produceEntry.verifiedAtMs]!;
  to[position + produceEntry.verifiedAtMs + 1] = from[at + produceEntry.verifiedAtMs + 1]!;
  to[position + produceEntry.verificationError] = from[at + produceEntry.verificationError];
  to[position + produceEntry.marker] = from[at + produceEntry.marker];
}

function finishEntry(
  call: ProduceCall,
  index: number,
  words: Int32Array,
  at: number,
  detail: ProduceDetail | undefined,
): void {
  call.completed(
    index,
    words[at + produceEntry.errorCode]!,
    getWide(words, at + produceEntry.baseOffset),
    getWide(words, at + produceEntry.logAppendTimeMs),
    detail,
    false,
  );
}

/** Removes the entries that failed; the others wait. */
function keepWritten(
  call: ProduceCall,
  entries: readonly number[],
  words: Int32Array,
  base: number,
  details: ReadonlyMap<number, ProduceDetail> | undefined,
): WrittenProduce {
  const batches = new Map<number, WrittenBatch>();
  entries.forEach((index, tag) => {
    const at = base + tag * produceEntryWords;
    if (words[at + produceEntry.errorCode] !== 0) {
      finishEntry(call, index, words, at, details?.get(tag));
      return;
    }
    const baseOffset = getWide(words, at + produceEntry.baseOffset);
    batches.set(tag, { index, baseOffset, logAppendTimeMs: getWide(words, at + produceEntry.logAppendTimeMs) });
    call.written();
  });
  return { call, batches };
}

function isSentProduce(request: PendingRequest | undefined): request is SentProduce {
  return request?.api === 'produce';
}
