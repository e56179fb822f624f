/** Limits of the use of files and connections. The others are in limits.ts. */

const mib = 1 << 20;

/** Limits of a log directory (engine/io/disk). */
export const diskLimits = {
  /**
   * How many operations one Disk may have in libuv's pool. The whole process shares the pool: UV_THREADPOOL_SIZE counts
   * this many for each directory of each thread, so that a stalled directory leaves the others their threads. Syncs and
   * removals leave one slot free. A slot is free again only in the thread's next turn, which is milliseconds away under
   * full load: with fewer slots, producers fill segments faster than these are flushed and deleted.
   */
  operationsInFlight: 10,
  /** This fraction of the slots is only for writes, so that appends never queue behind cold reads or syncs. */
  writeSlots: 1 / 5,
  /**
   * How many operations of one Disk may wait for a slot. This is above any reasonable backlog; one more fails with
   * EOTHER.
   */
  operationsQueued: 1 << 20,
  /** Files up to this size are read together with their directory, until this many bytes are collected. */
  preloadedFileBytes: 32 * 1024,
  preloadedBytes: 128 * 1024,
  /**
   * How much of a gathered write goes to the kernel at a time. File systems use pages as large as the write, and pages
   * of 2 MB are the most expensive: they are rarely free, and virtual machines give them back to their hosts.
   */
  writeBytes: mib,
  /**
   * The fraction of a thread's descriptors that pinned files may hold; beyond it, records are read instead of sent with
   * sendfile.
   */
  pinnedDescriptors: 1 / 4,
  /** How many old bytes that are still in memory a thread reads without a pause: some milliseconds. */
  readInOneGoBytes: 8 * mib,
  /** When reads ask the kernel whether their bytes are cached: see RealFile. */
  cache: { freshMs: 1000, coldMs: 30_000, readAheadBytes: 32 * mib },
  /** A shard waits no longer than this for its writer thread: one or two time slices of a busy CPU. */
  briefMs: 5,
  /** Copies of small writes: see RecentWrites. Later readers use the file, so that damage to it is noticed. */
  recentWrites: { ringBytes: mib / 2, maxWriteBytes: 8192, keptMs: 250 },
  /** When a directory is used synchronously: see SpeedPolicy. */
  speed: {
    slowMs: 10,
    /** 250 MB/s: how fast a busy machine copies into the page cache. */
    bytesPerMs: 250_000,
    stallMs: 100,
    slowWindowMs: 10_000,
    firstQuietMs: 5_000,
    maxQuietMs: 300_000,
    /** 32 MB/s. */
    bulkBytes: 8 * mib,
    bulkWindowMs: 250,
  },
} as const;

/** Limits of a transport (engine/io/listener). */
export const transportLimits = {
  /** Writes up to this size are copied into one buffer; longer ones are passed on in place. */
  gatherBytes: 4096,
  /** The size of that buffer, which is written to the kernel at once. */
  gatherBufferBytes: 64 * 1024,
  /** What each waiting piece takes besides its bytes, which are elsewhere: a view and its places in the queue. */
  queuedPieceBytes: 128,
  /** How often one connection is read before the others have their turn. */
  readsAtOnce: 16,
  /** The same in bytes. They are written to the log while they are still in the CPU cache. */
  readBytesAtOnce: mib,
  /** How many connections the kernel may keep before they are accepted. */
  backlog: 1024,
  /** The time between two tries to listen again after a pause. */
  listenRetryMs: 250,
} as const;

/** Limits of TLS handshakes, for each thread that has a listener with TLS. */
export const handshakeLimits = {
  /** A client has this long for its first bytes, and as long again once its handshake has begun. */
  ms: 10_000,
  /**
   * How many connections may be in a handshake. Beyond that, the oldest whose handshake has not begun is closed.
   */
  atOnce: 4096,
  /** How many handshakes may have begun, each of which takes some 50 KB. Newcomers wait beyond that. */
  begunAtOnce: 1024,
  /** After this time, a handshake gives way to a newcomer. That limits the wait behind clients that never finish. */
  staleMs: 2000,
  /**
   * How many steps of handshakes run in libuv's pool at a time, or, with Node's streams, begin in one turn. Each takes
   * about a millisecond.
   */
  stepsAtOnce: 4,
} as const;

/** Logs of JSON lines (engine/io/json-log.ts). */
export const jsonLogLimits = {
  /** Bytes that may wait for the disk; further lines are left out. */
  backlogBytes: 8 * mib,
} as const;
