import type { ThreadIndex } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import type { ProduceCall } from '../../broker/ports.ts';
import { errorCode } from '../../protocol/errors.ts';
import { produceEntry, produceEntryWords } from '../../protocol/produce-entry.ts';
import { arenaClass, type ChunkRef } from '../../ring/arena.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';

const noChunk = -1;

/** Entries for one owner that are sent together, if there is a chunk for them. */
interface Piece {
  readonly thread: ThreadIndex;
  entries: number[];
  bytes: number;
}

/** Writes the descriptor of a piece. The caller must have a credit. */
export type SendPiece = (
  link: MeshLink,
  call: ProduceCall,
  entries: readonly number[],
  chunk: ChunkRef,
  list: ChunkRef,
) => void;

/**
 * A Produce request that is sent in pieces. That happens if it is on the heap (no chunk or span
 * was free), if it has more batches than a descriptor allows, or if no chunk is free to list them.
 *
 * Each piece fits in a chunk. If none is free, the piece's batches are sent one by one, in place or through the
 * oversize region. Meanwhile no other request of this thread starts, so none overtakes it. It must therefore never wait
 * for memory, which those requests may be holding.
 */
export class ProduceInPieces {
  private readonly mesh: Mesh;
  private readonly call: ProduceCall;
  private readonly pieces: Piece[] = [];

  constructor(mesh: Mesh, call: ProduceCall, remote: ReadonlyMap<ThreadIndex, readonly number[]>) {
    this.mesh = mesh;
    this.call = call;
    const { largestBytes } = mesh.arena.description;
    for (const [thread, entries] of remote) {
      let piece: Piece | undefined;
      for (const index of entries) {
        const bytes = call.words[index * produceEntryWords + produceEntry.length]!;
        const isFull = piece?.entries.length === limits.batchesPerDescriptor;
        if (piece === undefined || isFull || piece.bytes + bytes > largestBytes) {
          piece = { thread, entries: [], bytes: 0 };
          this.pieces.push(piece);
        }
        piece.entries.push(index);
        piece.bytes += bytes;
      }
    }
  }

  /** Sends what can be sent now. True: the whole request has been sent. */
  pump(send: SendPiece): boolean {
    for (;;) {
      const [piece] = this.pieces;
      if (piece === undefined) return true;
      if (piece.entries.length === 0) this.pieces.shift();
      else if (!this.sendSome(piece, send)) return false;
    }
  }

  /** Sends a whole piece, or its first entry. False: nothing can be sent now. */
  private sendSome(piece: Piece, send: SendPiece): boolean {
    const link = this.mesh.link(piece.thread);
    if (!link.canSendProduce) return false;
    if (this.sendInChunk(piece, link, send)) return true;
    return this.call.chunk === noChunk ? this.sendOversize(piece, link, send) : this.sendInPlace(piece, link, send);
  }

  private sendInChunk(piece: Piece, link: MeshLink, send: SendPiece): boolean {
    const { arena, self } = this.mesh;
    const { entries, bytes } = piece;
    const chunk = arena.alloc(bytes, arenaClass.ingress);
    if (chunk === noChunk) return false;
    const list =
      entries.length === 1 ? noChunk : arena.alloc(entries.length * produceEntryWords * 4, arenaClass.ingress);
    if (list === noChunk && entries.length > 1) {
      arena.release(chunk, self);
      return false;
    }
    this.moveTo(arena.offsetOf(chunk), entries);
    piece.entries = [];
    send(link, this.call, entries, chunk, list);
    arena.release(chunk, self);
    return true;
  }

  /** Sends the first entry of a piece from the request's own memory. */
  private sendInPlace(piece: Piece, link: MeshLink, send: SendPiece): boolean {
    const index = piece.entries.shift()!;
    piece.bytes -= this.call.words[index * produceEntryWords + produceEntry.length]!;
    send(link, this.call, [index], this.call.chunk, noChunk);
    return true;
  }

  /** Sends the first entry of a piece through the oversize region. */
  private sendOversize(piece: Piece, link: MeshLink, send: SendPiece): boolean {
    const { mesh, call } = this;
    const index = piece.entries[0]!;
    const at = index * produceEntryWords;
    const bytes = call.words[at + produceEntry.length]!;
    if (bytes <= limits.oversizeBytes && !mesh.oversize.isFree) return false;
    piece.entries.shift();
    piece.bytes -= bytes;
    if (bytes > limits.oversizeBytes) {
      call.completed(index, errorCode.MESSAGE_TOO_LARGE, -1, -1, undefined, false);
      return true;
    }
    const from = call.words[at + produceEntry.from]!;
    mesh.oversize.put(link, call.bytes.subarray(from, from + bytes));
    call.words[at + produceEntry.from] = 0;
    send(link, call, [index], oversizeChunk, noChunk);
    return true;
  }

  private moveTo(start: number, entries: readonly number[]): void {
    const { words, bytes } = this.call;
    let to = start;
    for (const index of entries) {
      const at = index * produceEntryWords;
      const from = words[at + produceEntry.from]!;
      const length = words[at + produceEntry.length]!;
      this.mesh.arena.bytes.set(bytes.subarray(from, from + length), to);
      words[at + produceEntry.from] = to;
      to += length;
    }
  }
}
