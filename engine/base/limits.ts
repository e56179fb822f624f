import { assert } from './assert.ts';

/**
 * The limits of all queues, rings and pools, and the relations that must hold between them. `assertLimits` checks these
 * at start.
 */

const kib = 1024;
const mib = 1024 * kib;

/** Rings: one in each direction between every two threads. */
export interface RingLimits {
  /** Descriptors (64 bytes) in a ring; a power of two. */
  readonly slots: number;
  /** How many requests may be outstanding at one peer. */
  readonly credits: number;
  /** Slots reserved for control and chunk-return descriptors. */
  readonly controlSlots: number;
  /** How many descriptors a consumer may read before it releases their slots. */
  readonly unreleasedSlots: number;
}

/**
 * A ring holds at most our requests (credits), the completions of the peer's requests (its credits), control
 * descriptors, and descriptors that were read but not released. With room for all of them, a completion or control
 * message never finds the ring full, so two threads cannot deadlock.
 */
export function assertRingLimits(ring: RingLimits): void {
  assert(ring.slots > 0 && (ring.slots & (ring.slots - 1)) === 0, 'limits: ring slots must be a power of two');
  assert(ring.credits >= 1 && ring.controlSlots >= 1, 'limits: a ring needs credits and control slots');
  assert(
    ring.slots >= 2 * ring.credits + ring.controlSlots + ring.unreleasedSlots,
    'limits: ring slots must cover credits both ways, control and unreleased slots',
  );
}

/**
 * The ring limits for `shards` shards and the coordinator. The ring count grows quadratically, so the rings get
 * smaller.
 */
export function ringLimitsFor(shards: number): RingLimits {
  const slots = shards <= 4 ? 4096 : shards <= 16 ? 1024 : 256;
  return { slots, credits: slots / 4, controlSlots: slots / 4, unreleasedSlots: slots / 8 };
}

/** Arenas: one for each thread, in slabs as large as the largest chunk. */
export interface ArenaLimits {
  readonly slabs: number;
  /** Smallest chunk; the other sizes are this one times powers of four. */
  readonly smallestBytes: number;
  /** Largest chunk, and size of a slab. */
  readonly largestBytes: number;
  /** Slabs reserved for each class: ingress, fetch, replication, control, lists. */
  readonly reservedSlabs: readonly number[];
}

const arenaSizes = {
  smallestBytes: kib,
  largestBytes: 4 * mib,
  /** The size of a shard's arena if there is enough memory. */
  maxBytes: 256 * mib,
  /** The fraction of the machine's memory for all shards' arenas combined. */
  memoryFraction: 1 / 8,
  /** A shard's arena is never smaller: with fewer slabs the reserves would leave nothing to share. */
  fewestSlabs: 8,
  /** A chunk ref has 20 bits for its index. */
  maxSmallestChunks: 1 << 20,
} as const;

/** Ingress and fetch can each continue with one slab if the other has taken the rest; no later class waits for them. */
const reservedSlabs: readonly number[] = [1, 1, 1, 2, 1];

/** A shard's arena: in total min(256 MB × shards, an eighth of memory), divided evenly. */
export function arenaLimitsFor(shards: number, memoryBytes: number): ArenaLimits {
  const totalBytes = Math.min(arenaSizes.maxBytes * shards, memoryBytes * arenaSizes.memoryFraction);
  const slabs = Math.max(arenaSizes.fewestSlabs, Math.floor(totalBytes / shards / arenaSizes.largestBytes));
  return { slabs, smallestBytes: arenaSizes.smallestBytes, largestBytes: arenaSizes.largestBytes, reservedSlabs };
}

/**
 * The arena of each shard. Home shards get up to half of the memory for arenas if other shards may be added, because
 * they carry all the load for most of the time.
 */
export function arenaLimitsOfShards(homeShards: number, maxShards: number, memoryBytes: number): ArenaLimits[] {
  const homeShare = Math.max(homeShards / maxShards, 1 / 2);
  const home = arenaLimitsFor(homeShards, memoryBytes * homeShare);
  return Array.from({ length: maxShards }, (_, shard) =>
    shard < homeShards ? home : arenaLimitsFor(maxShards - homeShards, memoryBytes * (1 - homeShare)),
  );
}

export function assertArenaLimits(arena: ArenaLimits): void {
  const ratio = arena.largestBytes / arena.smallestBytes;
  const steps = Math.log2(ratio) / 2;
  assert(Number.isInteger(steps), 'limits: largest chunk must be the smallest times a power of four');
  const reserved = arena.reservedSlabs.reduce((sum, n) => sum + n, 0);
  assert(reserved < arena.slabs, 'limits: reserved slabs must leave some to share');
  assert(arena.slabs * ratio <= arenaSizes.maxSmallestChunks, 'limits: arena larger than a chunk ref can name');
}

/** Limits of each thread's authorization cache, which is cleared when ACLs change. */
export const accessLimits = {
  /** Cached combinations of principal and address. */
  clients: 10_000,
  decisions: 200_000,
  /** Decisions for longer names are not cached, because group IDs and transactional IDs can be 32 kB long. */
  nameLength: 249,
} as const;

/** Client quotas. */
export const quotaLimits = {
  /** How many quota entities are tracked separately. Further entities share cells. */
  cells: 16_384,
  /** How many cells are probed to find an entity's cell. */
  placesOfCell: 16,
  /** The size of each thread's quota cache. Clients with longer names are looked up every time. */
  knownLimits: 10_000,
  knownNameLength: 500,
  /** The maximum throttle time for the request quota. */
  longestRequestWaitMs: 1000,
  /** The maximum throttle time that one request adds, in microseconds. */
  longestWaitUs: 3600 * 1e6,
} as const;

/** Thresholds for detecting clients that cannot reach the advertised address (engine/broker/lost-clients.ts). */
export const lostClientLimits = {
  /** This many metadata requests for topics over one connection, within this time. Clients ask about once a second. */
  requests: 10,
  withinMs: 20_000,
  /** How many clients are distinguished. Two that share a hash slot are treated as one. */
  clients: 16_384,
  /** Requests for more partitions than this are ignored. */
  partitions: 1000,
} as const;

/** Limits for one connection, and for the work of one turn. */
export const limits = {
  /** How long a client has to read the "authentication failed" response before its connection is closed. */
  failedAuthenticationDelayMs: 1000,
  /** The receive buffer that a thread's idle connections share. A connection that fills it gets its own chunk. */
  sharedLandingBytes: 64 * kib,
  /** The initial and maximum sizes of a connection's receive chunk. */
  firstChunkBytes: 256 * kib,
  earnedChunkBytes: 4 * mib,
  /** A connection gets a larger chunk if its own has room for fewer frames than this, so that few bytes are copied. */
  framesPerChunk: 12,
  /** Frames of at least this size get their own chunks. The arena must have room for a hundred such connections. */
  largeFrameBytes: 256 * kib,
  /** If less room than this is left in its chunk, a connection uses the next one. */
  smallestLandingBytes: 4 * kib,
  /** The weight of a request while its bytes are needed, and while it only waits for its response. */
  requestWeight: 64,
  waitingRequestWeight: 1,
  /**
   * The maximum number of requests in flight on one connection. Further ones wait in the receive buffer (backpressure).
   */
  inFlightPerConnection: 4096,
  /** The bytes queued for a client, or the heap that they keep alive; beyond this its requests are not started. */
  unsentBytesPerConnection: 16 * mib,
  /** The heap that all unread responses of a thread may use; beyond this, most requests wait (backpressure). */
  unreadResponseBytes: 256 * mib,
  /**
   * A connection temporarily moves to another shard once it has fetched this many bytes, if that shard supplied this
   * fraction of them.
   */
  homeAfterBytes: 16 * mib,
  homeShare: 3 / 4,
  homeForMs: 5000,
  /** The fraction of a shard's free fetch memory that one response may use. */
  responseShareOfMemory: 1 / 8,
  /** A read of up to this size is never reduced to the share above. */
  smallReadBytes: 64 * kib,
  /** The retry delay for a fetch that could not allocate any memory. */
  starvedFetchMs: 100,
  /** How long a memory shortage is assumed to last after a failed allocation. */
  shortageSeconds: 3,
  /**
   * How long a client may hold memory with unread or partly sent data during a shortage. Other clients time out after
   * 30 seconds by default.
   */
  heldWhileShortMs: 15_000,
  /** The fraction of the connection limit that is reserved for a dedicated inter-broker listener. */
  connectionShareOfBrokers: 1 / 8,
  /** How long max.connection.creation.rate may delay a connection. Clients eventually time out. */
  connectionWaitMs: 10_000,
  /** The bytes of requests in spans or on the heap, across all shards, unless `queued.max.request.bytes` is set. */
  requestHeapBytes: 64 * mib,
  /** How often a throttled connection is marked as active, so that it does not count as idle. */
  throttledAtOnceMs: 5000,
  /** Connections beyond max.connections that may wait for room, over all threads; further ones are closed. */
  waitingConnections: 1024,
  /** How many inbound descriptors of one peer a turn handles. */
  descriptorsPerTurn: 1024,
  /** Batches per descriptor, at 36 bytes each. The list and its error messages must fit in a chunk. */
  batchesPerDescriptor: 16 * kib,
  /**
   * The fraction of a peer's credits that either produces or fetches may use, so that a disk that stalls one kind does
   * not block the other.
   */
  creditsOfOneKind: 3 / 4,
  /**
   * The largest batch that can be sent between threads or read for a client, and so the largest that a leader accepts.
   * It also caps the records of a Fetch response.
   */
  oversizeBytes: 128 * mib,
  /**
   * The interval at which shards heartbeat and the coordinator checks them, and the timeout after which a shard is
   * late.
   */
  pulseIntervalMs: 250,
  lateShardMs: 1000,
  /**
   * How many of a peer's produces may hold their credit and chunks, possibly of the largest size, while awaiting
   * replication. Further produces get a reply before they wait.
   */
  pendingWaitsPerPeer: 2,
  /** Partitions in one request to another shard: each takes some 50 bytes, and a message must fit a chunk. */
  itemsPerRequest: 4096,
  /** Partitions of a Fetch in one list for another shard, 132 bytes each: a list must fit a chunk. */
  partitionsPerFetchList: 7 * kib,
  /** How many partitions a Fetch may name beyond twice those of the cluster. They take about a tenth of a second. */
  partitionsPerFetch: 64 * kib,
  /** Most first batches are smaller: a fetch whose limits leave less room looks up their sizes before it reads. */
  usualBatchBytes: mib,
  /** Memory for a shard's fetch sessions, at half a kilobyte per partition. Beyond it, fetches are sessionless. */
  fetchSessionBytes: 256 * mib,
  /** A fetch session gives up its watches after this long without a fetch, because they keep logs open. */
  unusedWatchMs: 10_000,
  /** Producers per partition in one reply. The handler of the client's request pages through the rest. */
  producersPerResponse: 8192,
  /** How many producers a DescribeProducers response may repeat because the request has duplicate partitions. */
  producersRepeated: 64 * 1024,
  /**
   * The maximum size of a control message between threads, and its fragment size. A few control chunks are always free.
   */
  controlMessageBytes: 64 * mib,
  controlPieceBytes: 256 * kib,
  /**
   * InitProducerId requests per shard that may wait for a producer ID block. Further requests get a retriable error.
   */
  waitingForProducerIds: 4096,
  /**
   * Topics and partitions per part of a response. A part takes under a millisecond, and longer responses take several
   * turns.
   */
  describedAtOnce: 1024,
  /**
   * How many partitions a shard caches Metadata for, at about 150 bytes each. Topics below `minPerTopic` would gain
   * nothing.
   */
  cachedDescriptions: { max: 16_384, minPerTopic: 4 },
  /** How many windows a rate may have. */
  rateWindows: 1024,
} as const;

/** Shared tables and shared bytes. */
export const tableLimits = {
  rowsPerSegment: 65_536,
  /** 8,192 segments of rows: half a billion rows. */
  maxSegments: 8192,
  /** A string in shared bytes takes at most a segment, less its header. */
  bytesSegmentBytes: 4 * mib,
  /** Hash buckets for lookups by topic name and by topic ID; a power of two. Longer chains only cost cache misses. */
  topicBuckets: 1 << 17,
  /**
   * How many distinct partition states (replicas, ISR, directories) the image interns, so that partitions with equal
   * states share one object. Every ISR change may add a state. If more are in use, there is little to share anyway.
   */
  partitionShapes: 1 << 16,
  /** Kafka's own limit on the length of a topic name. */
  topicNameBytes: 249,
} as const;

/** Limits for messages that are turned into objects, by decoding or through a view (except for record bytes). */
export const messageLimits = {
  /**
   * Elements of all arrays of a message, and its unknown tagged fields. They take a few bytes on the wire but a hundred
   * as objects, so one request of `socket.request.max.bytes` could fill the heap. Kafka's own clients and tools stay
   * far below this.
   */
  elements: 1 << 21,
  /**
   * The elements of a client's request to a broker, besides so many for each partition of the cluster. A shard handles a
   * request in one step, and takes about a second for this many.
   */
  requestElements: 160_000,
  elementsPerPartition: 8,
  /** Elements of one array, as in Apache Kafka. */
  arrayElements: 1_000_000,
  /** Tagged fields of one section, known and unknown, as in Apache Kafka. */
  taggedFields: 10_000,
  /**
   * Configs examined per DescribeConfigs response, enough for 7,000 topics. A resource takes a few bytes in the
   * request, but 50 KB in a response with synonyms and documentation. Further resources get INVALID_REQUEST.
   */
  describedConfigs: 1 << 18,
  /**
   * Response bytes for the members and offsets of duplicate groups, which cost only a few bytes each to request.
   * Further duplicates get INVALID_REQUEST.
   */
  repeatedBytes: 16 * mib,
} as const;

/** Limits for compressed record batches, whose declared sizes cannot be trusted. */
export const batchLimits = {
  /**
   * The largest batches that a shard decompresses and validates inline, in TypeScript and in C (about 1 ms). Larger
   * batches go to the pool.
   */
  inlineInflateBytes: 64 * kib,
  nativeInlineInflateBytes: mib,
  /** The total that a shard decompresses per turn. Further batches go to the background pool. */
  inflatedBytesPerTurn: 4 * mib,
  /** The highest `Compression.costOf` at which a batch is compressed in place, and the total for a shard's turn. */
  inlineCompressionCost: 320 * kib,
  compressionCostPerTurn: mib,
  /**
   * What a shard spends on recompression over a longer time, if free cores can take the rest. That does not apply to
   * batches below `minOffloadedCost` plus their size, which cost less than passing them to another thread.
   */
  inlineCostPerSecond: 64 * mib,
  inlineBurstMs: 32,
  minOffloadedCost: 32 * kib,
  /** How many batches of one partition the background pool checks at once. */
  checksPerPartition: 16,
  /**
   * Batches share a job in the background pool up to this inflated size, unless they are small, and up to this
   * `Compression.costOf`. Beyond that, a second thread gains more than its two hops cost.
   */
  sharedJobBytes: 512 * kib,
  sharedJobCost: mib,
  /** A batch that inflates to at most this size does not queue behind larger ones in the background pool. */
  smallJobBytes: 64 * kib,
  /** The largest batch that a share partition inflates on the shard. */
  shareInflatedBytes: 16 * mib,
  /**
   * The limit for any decompressed batch, 100 times the default `max.message.bytes`. Larger batches get
   * MESSAGE_TOO_LARGE.
   */
  inflatedBytes: 128 * mib,
  /**
   * Record errors per response, each with a message: enough for a megabyte of 16-byte records. A compressed batch of
   * that size can hold twenty million records, and a request many batches. Producers also fail the other records of a
   * rejected batch.
   */
  recordErrors: 1 << 16,
} as const;

/** How often `SharedTable.read` tries to read a row. */
export const rowReadTries = 3;

/** Checks at start that the limits chosen for this node fit together. */
export function assertLimits(ring: RingLimits, arena: ArenaLimits): void {
  assertRingLimits(ring);
  assertArenaLimits(arena);
  // A request refers to at most one chunk, which lists any further requests. Every credit needs a distinct token for
  // its reply.
  assert(ring.credits < 1 << 16, 'limits: a credit token has 16 bits for its slot');
  assert(limits.earnedChunkBytes <= arena.largestBytes, 'limits: a connection may earn more than the largest chunk');
  assert(limits.controlPieceBytes <= arena.largestBytes, 'limits: a piece of a control message is larger than a chunk');
  assert(limits.sharedLandingBytes <= arena.largestBytes, 'limits: the landing buffer is larger than a chunk');
  const buckets = tableLimits.topicBuckets;
  assert((buckets & (buckets - 1)) === 0, 'limits: topic buckets must be a power of two');
}

/** Limits for logs. They bound reads and memory regardless of the sizes that a file declares. */
export const logLimits = {
  /** The maximum size of an index file. segment.index.bytes may be any int32, but ten times its default is enough. */
  indexFileBytes: 100 * mib,
  /** The size of the chunks in which recovery reads segments. */
  recoveryChunkBytes: 256 * kib,
  /** The size of the chunks in which headers are read: a little more than an index interval. */
  scanChunkBytes: 32 * kib,
  /** The search for the original of a retried batch reads the headers in at most this much of a log. */
  retrySearchBytes: 256 * mib,
  /** The first read of a lookup in a segment; the batch that it needs is usually in it. */
  lookupChunkBytes: 4 * kib,
  /**
   * The largest batch, stored or decompressed, whose records a timestamp lookup scans. A larger batch is treated as a
   * unit.
   */
  lookupBatchBytes: 64 * mib,
  /** Index memory for a log outside the shards. Logs on shards share `millrace.index.cache.bytes`. */
  loadedIndexBytes: 32 * mib,
  /** Beyond this many producers, a partition evicts the oldest of those that no longer retry. */
  producersPerPartition: 100_000,
  /** How many producers one turn encodes for a snapshot. */
  producersPerSlice: 2048,
  /** A larger producer snapshot is not read; the log is replayed instead. */
  snapshotFileBytes: 64 * mib,
  /** The maximum size of leader-epoch-checkpoint, which has one line per leader change. */
  epochFileBytes: 16 * mib,
  /** How many segments of one log are flushed, or renamed for their removal, in parallel. */
  segmentsAtOnce: 8,
  /** Deleted segments of at most this size are removed together, up to this many in one operation. */
  smallSegmentBytes: mib,
  smallSegmentsAtOnce: 32,
  /** How many segments one flush covers before it yields to retention and other operations on the log. */
  segmentsPerFlush: 64,
  /** The byte limit for a background flush, which always covers at least one segment. */
  bytesPerBackgroundFlush: 32 * mib,
  /** How many segments a log may roll while retention runs. Beyond this, producers wait for it to finish. */
  segmentsPerRetention: 64,
  /** How many bytes before the log end are probably still in memory. */
  recentBytes: 64 * mib,
  /** The minimum size for sendfile. Below it, sendfile costs more than it saves. */
  sentFromFileBytes: 32 * kib,
  /** A partition's records are copied into a response below this size. Larger copies would cause major GCs. */
  sentInPlaceBytes: 512,
  /** The maximum size of a directory's checkpoint file, which takes about 100 bytes per partition. */
  checkpointFileBytes: 512 * mib,
} as const;

/** The controller's listener, which only nodes and administrators use. */
export const controllerListenerLimits = {
  /** Bytes of received but unhandled requests, unless `queued.max.request.bytes` is set. */
  requestBytes: 64 * mib,
  /** Their descriptors come from the reserve for everything except clients and logs (engine/io/open-files). */
  connections: 256,
} as const;

/** Requests to the active controller (engine/controller-access/channel), for each connection to it. */
export const controllerChannelLimits = {
  /** Requests that wait for a controller, or for its response; further ones are rejected. */
  requests: 4096,
  requestBytes: 16 * mib,
  /** Requests in flight. */
  inFlight: 64,
  /** The size of one response. */
  responseBytes: 64 * mib,
  /** The initial and maximum backoff between attempts to reach the controller. */
  retryBackoffMs: 20,
  retryBackoffMaxMs: 500,
  /** How long a request waits for any response before it is sent again. */
  attemptMs: 30_000,
  /** The timeout for a controller's ApiVersions response. */
  apiVersionsMs: 5000,
  /** How long a forwarded request is retried, as in Apache Kafka. */
  forwardingMs: 60_000,
  /** How long a response is held back until this broker has applied the change. */
  imageWaitMs: 5000,
} as const;

/** Reports to the controller about the directories of replicas (engine/controller-access/channel). */
export const directoryAssignmentLimits = {
  intervalMs: 500,
  rowsPerLook: 10_000,
  /** Kafka's own limit. */
  partitionsPerRequest: 2250,
} as const;

/** Connections to other nodes (engine/rpc). */
export const rpcLimits = {
  /** In-flight requests of one connection; further ones fail at once. */
  pendingRequests: 1000,
  /** The size of each connection's receive buffer. */
  landingBytes: 64 * kib,
  /** The part of it that is used while responses are large. */
  headBytes: 2 * kib,
  /** Responses up to this size may reuse one buffer per connection. It covers `replica.fetch.response.max.bytes`. */
  keptResponseBytes: 12 * 1024 * kib,
  /** The reconnect backoff, which doubles with each consecutive failure. These are Kafka's defaults. */
  reconnectBackoffMs: 50,
  reconnectBackoffMaxMs: 1000,
  /** The connection timeout, like Kafka's socket.connection.setup.timeout.ms. */
  connectMs: 10_000,
  /** A connection to a peer that cannot check its identity is replaced at this age, which resolves its name again. */
  uncheckedMaxAgeMs: 60_000,
  /** The same for a connection whose responses suggest that it leads to another node. */
  suspectedMaxAgeMs: 1000,
} as const;

/** The HTTP pages for monitoring (engine/io/net/http-server.ts). */
export const httpLimits = {
  /** The size of a request's line and headers. */
  headerBytes: 8 * kib,
  /** The timeouts for receiving the headers, and for the whole request including its response. */
  headersMs: 4_000,
  requestMs: 10_000,
  /** The idle timeout between requests on a connection. */
  idleMs: 60_000,
  connections: 32,
  requestsPerConnection: 10_000,
} as const;
