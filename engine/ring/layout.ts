/**
 * Where every word of shared memory lies. Positions are in Int32 words of the buffer that they describe. Words that
 * different threads write are two cache lines apart, because CPUs fetch lines in pairs.
 */
const cachePaddingWords = 32;

/** A descriptor is one cache line. */
export const descriptorWords = 16;

/** Ring: the producer writes `tail`, the consumer `head`; `slots` is written once, before the ring is handed over. */
export const ringWord = {
  tail: 0,
  head: cachePaddingWords,
  slots: 2 * cachePaddingWords,
  descriptors: 3 * cachePaddingWords,
} as const;

export function ringBytes(slots: number): number {
  return (ringWord.descriptors + slots * descriptorWords) * 4;
}

/**
 * The word positions that all descriptor kinds share. `token` identifies the request's credit, and its completion
 * echoes it. Words from `argument` on depend on the kind.
 */
export const descriptorWord = {
  kind: 0,
  token: 1,
  /** The connection's slot, and the slot's generation. */
  connection: 2,
  connectionGeneration: 3,
  /** A chunk of the sender's arena (the receiver's, in a chunk return), and a byte range within it. */
  chunk: 4,
  from: 5,
  length: 6,
  argument: 7,
} as const;

/** Kinds from `firstOwn` on are defined by the code that sends them. */
export const descriptorKind = { chunkReturn: 1, control: 2, firstOwn: 16 } as const;

/** Chunk return: `token` holds how many refs follow it. */
export const chunkReturnWord = { count: 1, refs: 2 } as const;
export const refsPerReturn = descriptorWords - chunkReturnWord.refs;

/**
 * Doorbells: for each thread its state, a word with a bit for each peer that has published descriptors, and the token
 * that wakes it (0: it waits on its state).
 */
export const doorbellStrideWords = cachePaddingWords;
export const doorbellSendersWord = 1;
export const doorbellTokenWord = 2;
export const doorbellState = { awake: 0, asleep: 1 } as const;

/**
 * An arena has slabs of the largest chunk size, starting at `arenaStartBytes`. A chunk's offset from there is its index
 * times the smallest chunk size. The slabs are followed by one word per slab, which holds its size class or
 * `slabUnused`.
 */
export const slabUnused = -1;

/**
 * Aligns chunks to pages, because the C library puts 16 bytes of its own before a large block. Received data is often
 * page-aligned in the kernel, and some CPUs copy twenty times slower to a destination that is 1 to 31 bytes further
 * into its page.
 */
export const arenaStartBytes = 4096 - 16;

export function arenaBytes(slabs: number, slabBytes: number): number {
  return arenaStartBytes + slabs * slabBytes + slabs * 4;
}

/** The bytes that chunk offsets refer to. It is not a Buffer, whose slice() does not copy. */
export function bytesOfArena(buffer: SharedArrayBuffer): Uint8Array {
  return new Uint8Array(buffer, arenaStartBytes);
}

export function wordsOfArena(buffer: SharedArrayBuffer): Int32Array {
  return new Int32Array(buffer, arenaStartBytes);
}

/** A chunk ref is `generation << indexBits | index`, a non-negative int32. */
export const chunkRef = { indexBits: 20, indexMask: (1 << 20) - 1, generationMask: (1 << 11) - 1 } as const;

/** In shared tables, a row's first word is its sequence number, which is odd during a write. */
export const rowWord = { sequence: 0, first: 1 } as const;
