import type { FetchedRecords, FetchPartition } from '../../broker/fetch-partition.ts';
import { errorCode } from '../../protocol/errors.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { abortedBytes, readAborted } from '../../replica/reading/aborted-list.ts';
import { fetchEntry } from '../../replica/reading/fetch-entry.ts';
import { fileRegionChunk } from '../../replica/reading/partition-read.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import { oversizeChunk } from '../../threads/oversize.ts';
import { type FetchPart, noChunk, readEntry } from './fetch-part.ts';
import type { ShardFetchMemory } from './shard-fetch-memory.ts';
import type { SharedFileRegions } from './shared-file-regions.ts';

/** Moves what the owners have written into the entries of a round to the partitions of its session. */
export class FetchResults {
  private readonly mesh: Mesh;
  private readonly memory: ShardFetchMemory;
  private readonly fileRegions: SharedFileRegions;

  constructor(mesh: Mesh, memory: ShardFetchMemory, fileRegions: SharedFileRegions) {
    this.mesh = mesh;
    this.memory = memory;
    this.fileRegions = fileRegions;
  }

  take(part: FetchPart): void {
    const { targets, words, isDead } = part;
    for (let index = 0; index < targets.length; index++) {
      const target = targets[index];
      const at = part.at(index);
      if (isDead) target.resetResult(errorCode.NOT_LEADER_OR_FOLLOWER);
      else readEntry(words, at, target);
      if (isDead || words[at + fetchEntry.chunk] === noChunk) continue;
      target.records = this.takeRecords(part, at);
      if (words[at + fetchEntry.abortedChunk] !== noChunk) this.takeAbortedTransactions(part, at, target);
    }
  }

  private takeRecords({ words, link, group, oversize }: FetchPart, at: number): FetchedRecords {
    const chunk = words[at + fetchEntry.chunk];
    const lengthBytes = words[at + fetchEntry.length];
    if (chunk === fileRegionChunk) {
      const fileRegion =
        link === undefined ? group!.fileRegionFor(at) : this.fileRegions.openPeerRegion(link, words, at);
      return { lengthBytes, bytes: emptyBytes, start: 0, fileRegion, release: () => fileRegion.release() };
    }
    if (chunk === oversizeChunk) return { lengthBytes, bytes: oversize!, start: 0, release: () => {} };
    const bytes = link === undefined ? this.memory.bytesOf(chunk) : link.arena.bytes;
    const start = link === undefined ? this.memory.startOf(chunk) : link.arena.offsetOf(chunk);
    return { lengthBytes, bytes, start, release: () => this.releaseChunk(link, chunk) };
  }

  private takeAbortedTransactions({ words, link }: FetchPart, at: number, target: FetchPartition): void {
    const chunk = words[at + fetchEntry.abortedChunk];
    const count = words[at + fetchEntry.abortedCount];
    const length = abortedBytes(count);
    const bytes = link === undefined ? this.memory.view(chunk, length) : link.arena.view(chunk, 0, length);
    target.abortedTransactions = readAborted(bytes, count);
    this.releaseChunk(link, chunk);
  }

  private releaseChunk(link: MeshLink | undefined, chunk: ChunkRef): void {
    if (link === undefined) this.memory.release(chunk);
    else this.mesh.releaseChunk(link, chunk);
  }
}
