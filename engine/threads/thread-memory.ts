import type { ThreadIndex } from '../base/brands.ts';
import type { ArenaLimits, RingLimits } from '../base/limits.ts';
import { Arena, type ArenaDescription, allocateArena } from '../ring/arena.ts';
import { createDoorbells } from '../ring/doorbell.ts';
import { createRing } from '../ring/ring.ts';
import type { MeshDescription } from './mesh.ts';
import { allocateOversize } from './oversize.ts';

/** The part of the shared memory that one thread is given. */
export interface ThreadMemory {
  readonly mesh: MeshDescription;
  readonly arena: ArenaDescription;
  readonly arenaLimits: ArenaLimits;
  readonly threads: number;
}

/** Opens the arena that this thread allocates from. */
export function arenaOf(memory: ThreadMemory, ranOut?: () => void): Arena {
  const { arenaLimits, threads, mesh, arena } = memory;
  return new Arena({ ...arenaLimits, holders: threads, self: mesh.self, buffer: arena.buffer, ranOut });
}

/**
 * The rings, arenas and doorbells of a process: shards 0 … N-1 and the coordinator, N. A shard that died gets new rings
 * and a new arena; what was in the old ones is lost.
 */
export class ProcessMemory {
  readonly threads: number;
  readonly coordinator: ThreadIndex;
  private readonly ringLimits: RingLimits;
  private readonly arenaLimits: readonly ArenaLimits[];
  private readonly arenas: ArenaDescription[];
  private readonly oversize: SharedArrayBuffer[];
  private readonly doorbells: SharedArrayBuffer;
  /** By sender, then receiver. A ring is allocated when either of its threads starts. */
  private readonly rings: (SharedArrayBuffer | undefined)[][];
  /** How often each thread died. The rings between two threads are renewed when either dies. */
  private readonly deaths: number[];

  constructor(
    shards: number,
    ringLimits: RingLimits,
    shardArena: ArenaLimits | ArenaLimits[],
    coordinatorArena: ArenaLimits,
  ) {
    this.threads = shards + 1;
    this.coordinator = shards;
    this.ringLimits = ringLimits;
    this.arenaLimits = Array.from({ length: this.threads }, (_, thread) =>
      thread === shards ? coordinatorArena : Array.isArray(shardArena) ? shardArena[thread]! : shardArena,
    );
    this.arenas = this.arenaLimits.map((arena) => allocateArena(arena));
    this.oversize = this.arenas.map(() => allocateOversize());
    this.doorbells = createDoorbells(this.threads);
    this.deaths = new Array<number>(this.threads).fill(0);
    this.rings = Array.from({ length: this.threads }, () => []);
  }

  of(thread: ThreadIndex): ThreadMemory {
    const links = [];
    for (let peer = 0; peer < this.threads; peer++) {
      if (peer !== thread) links.push(this.link(thread, peer));
    }
    const { credits, controlSlots } = this.ringLimits;
    return {
      mesh: { self: thread, doorbells: this.doorbells, credits, controlSlots, links, oversize: this.oversize[thread]! },
      arena: this.arenas[thread]!,
      arenaLimits: this.arenaLimits[thread]!,
      threads: this.threads,
    };
  }

  /** What `thread` needs to talk to `peer`. */
  link(thread: ThreadIndex, peer: ThreadIndex): MeshDescription['links'][number] {
    return {
      thread: peer,
      outbound: this.ring(thread, peer),
      inbound: this.ring(peer, thread),
      arena: this.arenas[peer]!,
      oversize: this.oversize[peer]!,
      epoch: this.deaths[thread]! + this.deaths[peer]!,
    };
  }

  /** Allocates new rings and a new arena for a thread that died. */
  renew(thread: ThreadIndex): void {
    this.deaths[thread]! += 1;
    this.oversize[thread] = allocateOversize();
    this.arenas[thread] = allocateArena(this.arenaLimits[thread]!);
    this.rings[thread] = [];
    for (const ofPeer of this.rings) ofPeer[thread] = undefined;
  }

  private ring(from: ThreadIndex, to: ThreadIndex): SharedArrayBuffer {
    const rings = this.rings[from]!;
    rings[to] ??= createRing(this.ringLimits.slots);
    return rings[to];
  }
}
