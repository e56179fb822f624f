/** Limits for files and connections. The others are in limits.ts. */

const mib = 1 << 20;

/** Limits of a log directory (engine/io/disk). */
export const diskLimits = {
  /**
   * How many operations one Disk may have in libuv's process-wide pool. UV_THREADPOOL_SIZE provides this many per
   * directory and thread, so that a stalled directory cannot starve the others.
   * A slot is released only in the thread's next turn, which is milliseconds away under full load, so with fewer slots,
   * producers would fill segments faster than they can be flushed and deleted.
   */
  operationsInFlight: 12,
  /** This fraction of the slots is only for writes, and as many are kept free of background syncs and removals. */
  reservedSlots: 1 / 5,
  /**
   * How many operations of one Disk may wait for a slot. This is above any reasonable backlog; one more fails with
   * EOTHER.
   */
  operationsQueued: 1 << 20,
  /** How often one of the operations that wait for a file descriptor is repeated. */
  descriptorRetryMs: 50,
  /** When operations share their flushes: see SharedFlushes. */
  sharedFlushes: {
    /** As many as the pool runs at once. Further ones would wait anyway. */
    aloneAtOnce: 9,
    minBatch: 16,
    /** How many operations that were denied a batch are enough to keep the pool busy. */
    deniedAtOnce: 32,
    /** A batch holds one thread of the pool, for some 100 ms. */
    maxBatch: 512,
    batchesAtOnce: 2,
    /** For `burstMs` after a batch, operations gather for `gatherMs`, until too few come in that time. */
    gatherMs: 20,
    burstMs: 100,
    /** The node logs why this many operations in a row were denied a batch. */
    reportedDenials: 2048,
    /** One flush is taken to cost as much as writing this many bytes. */
    bytesPerFlush: 256 * 1024,
    /** The most that a batch may have to write for others because earlier operations were denied one. */
    maxDirtyBytes: 256 * mib,
  },
  /** How many `stat` calls may share a task: see SharedStats. */
  statsPerTask: 128,
  /** Files up to this size are read together with their directory, until this many bytes are collected. */
  preloadedFileBytes: 32 * 1024,
  preloadedBytes: 128 * 1024,
  /**
   * The maximum size of one vectored write. File systems allocate pages as large as the write, and 2 MB pages are the
   * most expensive: they are rarely free, and virtual machines return them to their hosts.
   */
  writeBytes: mib,
  /**
   * The fraction of a thread's descriptors that pinned files may hold; beyond it, records are read instead of sent with
   * sendfile.
   */
  pinnedDescriptors: 1 / 4,
  /** How much old but cached data a thread reads before it yields. This takes a few milliseconds. */
  readInOneGoBytes: 8 * mib,
  /** Thresholds for asking the kernel whether a read's bytes are cached: see RealFile. */
  cache: { freshMs: 1000, coldMs: 30_000, readAheadBytes: 32 * mib },
  /** A shard waits no longer than this for its writer thread: one or two time slices of a busy CPU. */
  writerWaitMs: 5,
  /** A write that keeps its writer thread for this long, or at most twice as long, is left with it. */
  stalledWriterMs: 10,
  /** How many such writes there may be among the small ones of a shard and directory, and among the large ones. */
  stalledWriters: 8,
  /** Under bulk load, a write of this size overlaps with the shard's next turns. */
  bulkWriteBytes: 8192,
  /** A write is allowed as much time as this many bytes besides its own, so that many small ones are no stall. */
  bytesPerWriteCall: 4096,
  /** Thresholds for using a directory synchronously: see SpeedPolicy. */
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

/** Limits of a journal (engine/log/journal). */
export const journalLimits = {
  /** Frames begin and end at multiples of this: the largest common sector size, and the alignment of direct I/O. */
  blockBytes: 4096,
  minBytes: 32 * 1024,
  /** Recovery reads a journal into memory. */
  maxBytes: 1024 * mib,
  /** A journal begins with at most this size, and grows by writes of this size. */
  preallocationBytes: 4 * mib,
  /** A journal that is in use grows to this size, or to `bytesPerSegment` for each segment that it has entries of. */
  usualBytes: 64 * mib,
  /** A checkpoint writes at least a block of each segment, so that few bytes for each would multiply the disk's work. */
  bytesPerSegment: 256 * 1024,
  /** A node's journals on a volume together take at most this share of its free space. */
  freeSpaceShare: 1 / 16,
  /** The largest frame. A journal keeps two in memory. */
  frameBytes: 8 * mib,
  /** For an append of this size, an fsync of its own segment is cheaper than writing it twice. */
  largeAppendBytes: 256 * 1024,
  /**
   * How many commits of one log, and how many waits for them, are kept apart. Further writes share the last one, so that
   * they take no memory while the disk's flushes stall.
   */
  pendingCommits: 256,
  /** How long a frame gathers entries while writes to segments are queued, each of which will add one. */
  gatherMs: 10,
  /** A journal is slow if about this many of its last writes have taken this long on average. */
  averagedWrites: 16,
  slowWriteMs: 20,
  /** How many segments a checkpoint or a revocation syncs at a time. */
  syncsAtOnce: 6,
  /** With fewer segments, a checkpoint does not ask for a flush of the file system. */
  minSharedSegments: 16,
  logsReplayedAtOnce: 8,
  /** How often recovery may checksum a journal's size in all. */
  checksumPasses: 8,
  /** The time after which a shard asks again for a journal that could not be created. */
  retryMs: 60_000,
} as const;

/** Limits of a transport (engine/io/net). */
export const transportLimits = {
  /** Writes up to this size are copied into one buffer; longer ones are passed on in place. */
  gatherBytes: 4096,
  /** The size of that buffer, which is written to the kernel at once. */
  gatherBufferBytes: 64 * 1024,
  /** The overhead of each queued buffer: a view and its queue slots. */
  queuedPieceBytes: 128,
  /** Reads from one connection before yielding to the others. */
  readsAtOnce: 16,
  /** Bytes from one connection before yielding, so that they are appended while still in the CPU cache. */
  readBytesAtOnce: mib,
  /** The length of the kernel's accept queue. */
  backlog: 1024,
  /** The retry interval for listening again after a pause. */
  listenRetryMs: 250,
} as const;

/** Limits of TLS handshakes, for each thread that has a listener with TLS. */
export const handshakeLimits = {
  /** A client has this long for its first bytes. */
  ms: 10_000,
  /**
   * The time for a handshake that has begun: the longest connection setup timeout of Apache Kafka's clients. A client
   * that opens many connections at once is slow on all of them.
   */
  begunMs: 30_000,
  /**
   * How many connections may be in a handshake. Beyond that, the oldest whose handshake has not begun is closed.
   */
  atOnce: 4096,
  /** How many handshakes may be in progress, at about 50 KB each. Further connections wait. */
  begunAtOnce: 1024,
  /** After this time, a handshake may be evicted for a new connection. That bounds the wait behind stalled clients. */
  staleMs: 2000,
  /**
   * How many handshake steps run concurrently in libuv's pool. With Node's streams, this limits how many begin in one
   * turn. Each takes about a millisecond.
   */
  stepsAtOnce: 4,
} as const;

/** Logs of JSON lines (engine/io/json-log.ts). */
export const jsonLogLimits = {
  /** Bytes that may be queued for the disk. Further lines are dropped. */
  backlogBytes: 8 * mib,
} as const;

/** Limits of a follower's or a mirror's fetcher, whose partitions must not wait for each other's writes. */
export const fetcherWriteLimits = {
  /** After this time the fetcher goes on without the partitions that are still being written. */
  waitMs: 50,
  /** A follower also allows for the size of the response at this rate, because going on takes a new buffer. */
  bytesPerMs: 20_000,
  /** A flush that takes longer is reported with a later request. */
  flushWaitMs: 2,
  /** How many responses may stay in memory for such partitions. Beyond that, the whole disk is probably slow. */
  stalledResponses: 8,
  /** If none of the logs that a follower's fetch waits for opens within this time, the leader rejects them for now. */
  stalledOpenMs: 1000,
} as const;
