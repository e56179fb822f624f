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
  /** Descriptors of control and chunk returns that may lie in a ring at once. */
  readonly controlSlots: number;
  /** How many descriptors a consumer may have read without giving their slots back. */
  readonly unreleasedSlots: number;
}

/**
 * A ring holds at most our requests (credits), the completions of the peer's requests (its credits), control
 * descriptors, and those that were read but not given back. With room for all of them, a completion or control message
 * never finds the ring full, so two threads cannot wait for each other.
 */
export function assertRingLimits(ring: RingLimits): void {
  assert(ring.slots > 0 && (ring.slots & (ring.slots - 1)) === 0, 'limits: ring slots must be a power of two');
  assert(ring.credits >= 1 && ring.controlSlots >= 1, 'limits: a ring needs credits and control slots');
  assert(
    ring.slots >= 2 * ring.credits + ring.controlSlots + ring.unreleasedSlots,
    'limits: ring slots must cover credits both ways, control and unreleased slots',
  );
}

/** Rings for `shards` shards and the coordinator. Their number grows with the square, so their size shrinks. */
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
  /** For a shard, if there is enough memory. */
  maxBytes: 256 * mib,
  /** The part of the machine's memory that all shards' arenas take together. */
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

/** Decisions of the authorizer that a thread keeps until the ACLs change. */
export const accessLimits = {
  /** Users at an address that share their decisions. */
  clients: 10_000,
  decisions: 200_000,
  /** Decisions about longer names are not kept, because names of groups and transactional ids may have 32 kB. */
  nameLength: 249,
} as const;

/** Quotas of clients. */
export const quotaLimits = {
  /** Groups of clients whose use is counted separately at a time. Further groups share cells with others. */
  cells: 16_384,
  /** How many cells are searched for the cell of a group of clients. */
  placesOfCell: 16,
  /** Limits that a thread remembers for clients. Clients with longer names are looked up each time. */
  knownLimits: 10_000,
  knownNameLength: 500,
  /** The longest time that a client is held back because its requests took long. */
  longestRequestWaitMs: 1000,
  /** The longest wait that one request adds, in microseconds. */
  longestWaitUs: 3600 * 1e6,
} as const;

/** When a client counts as one that cannot reach the address that it is told (engine/broker/lost-clients.ts). */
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
  /** The landing buffer that a thread's idle connections share; a connection that fills it gets a chunk of its own. */
  sharedLandingBytes: 64 * kib,
  /** The first chunk that a connection reads into, and the largest that it can get later. */
  firstChunkBytes: 256 * kib,
  earnedChunkBytes: 4 * mib,
  /** A connection gets a larger chunk if its own has room for fewer frames than this, so that few bytes are copied. */
  framesPerChunk: 12,
  /** From this size on frames have chunks of their own: the arena must have room for a hundred such connections. */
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
  /** Bytes queued for a client that does not read them; beyond this its requests are not started. */
  unsentBytesPerConnection: 16 * mib,
  /** The heap that all unread responses of a thread may use; beyond this, most requests wait (backpressure). */
  unreadResponseBytes: 256 * mib,
  /** After a connection fetched so many bytes, this part of them from another shard, it moves there for a while. */
  homeAfterBytes: 16 * mib,
  homeShare: 3 / 4,
  homeForMs: 5000,
  /** The part of a shard's free memory for fetches that one response may take. */
  responseShareOfMemory: 1 / 8,
  /** The wait before a fetch that found no memory at all is tried again. */
  starvedFetchMs: 100,
  /** How long memory counts as short after a request found none. */
  shortageSeconds: 3,
  /** How long one client may then hold memory, unread or half sent. Others wait for 30 seconds unless they say more. */
  heldWhileShortMs: 15_000,
  /** The part of all possible connections that is reserved for brokers, if they have a listener of their own. */
  connectionShareOfBrokers: 1 / 8,
  /** How long a connection may wait for its turn (max.connection.creation.rate): clients give up after some time. */
  connectionWaitMs: 10_000,
  /** Request bytes outside the arenas, over all shards, unless `queued.max.request.bytes` says otherwise. */
  requestHeapBytes: 64 * mib,
  /** How often a connection that quotas hold back is marked as active, so that it does not count as idle. */
  throttledAtOnceMs: 5000,
  /** Connections beyond max.connections that may wait for room, over all threads; further ones are closed. */
  waitingConnections: 1024,
  /** How many inbound descriptors of one peer a turn handles. */
  descriptorsPerTurn: 1024,
  /** Batches that one descriptor lists, 36 bytes each: the list, and the error messages, must fit a chunk. */
  batchesPerDescriptor: 16 * kib,
  /** The part of a peer's credits for produces, and for fetches: one can continue while a disk holds up the other. */
  creditsOfOneKind: 3 / 4,
  /** The limit for a batch that is sent between threads, or read for a client, although it is larger than any chunk. */
  oversizeBytes: 128 * mib,
  /** How often a shard beats its pulse and the coordinator checks it, and after how much silence a shard is late. */
  pulseIntervalMs: 250,
  lateShardMs: 1000,
  /**
   * Produces of one peer that may wait for replicas with their credit and their chunks, which may be of the largest
   * size. Further ones get their response before the wait.
   */
  pendingWaitsPerPeer: 2,
  /** Partitions in one request to another shard: each takes some 50 bytes, and a message must fit a chunk. */
  itemsPerRequest: 4096,
  /** Partitions of a Fetch in one list for another shard, 132 bytes each: a list must fit a chunk. */
  partitionsPerFetchList: 7 * kib,
  /** Most first batches are smaller: a fetch whose limits leave less room looks up their sizes before it reads. */
  usualBatchBytes: mib,
  /** Memory for partitions in a shard's fetch sessions, half a kilobyte each; beyond it fetches have no session. */
  fetchSessionBytes: 256 * mib,
  /** A fetch session gives up its watches after this long without a fetch, because they keep logs open. */
  unusedWatchMs: 10_000,
  /** Producers of a partition in one response; the client's request asks again for the others. */
  producersPerResponse: 8192,
  /** Producers that one DescribeProducers gets a second time, because it names partitions again. */
  producersRepeated: 64 * 1024,
  /** A control message between threads, and the pieces in which it is sent: a few control chunks are always free. */
  controlMessageBytes: 64 * mib,
  controlPieceBytes: 256 * kib,
  /** InitProducerId requests of a shard that may wait for a block of ids; others are told to try again. */
  waitingForProducerIds: 4096,
  /** Topics and partitions in one part of a response: under a millisecond. Longer responses take several turns. */
  describedAtOnce: 1024,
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
  /** Heads of the chains by topic name and by topic id; a power of two. Longer chains only cost cache misses. */
  topicBuckets: 1 << 17,
  /**
   * How many distinct states of partitions (replicas, ISR, directories) the image remembers, so that partitions with
   * equal states share one object. Every change of an ISR may make a new one; if more are in use, few partitions have
   * one in common.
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
  /** Elements of one array, as in Apache Kafka. */
  arrayElements: 1_000_000,
  /** Tagged fields of one section, known and unknown, as in Apache Kafka. */
  taggedFields: 10_000,
  /**
   * Settings that are checked for one response to DescribeConfigs, as many as 7,000 topics have. To ask for a resource
   * takes a few bytes; the response, with synonyms and documentation, takes 50 KB. Further resources get
   * INVALID_REQUEST.
   */
  describedConfigs: 1 << 18,
  /**
   * The part of a response for members and offsets of groups that the request names again, which takes only a few bytes
   * each time. Beyond this a group gets INVALID_REQUEST.
   */
  repeatedBytes: 16 * mib,
} as const;

/** Compressed record batches: the sizes that they claim cannot be trusted. */
export const batchLimits = {
  /** Batches inflated and checked on the shard, in TypeScript and in C: a millisecond. Others use the pool. */
  inlineInflateBytes: 64 * kib,
  nativeInlineInflateBytes: mib,
  /** All that one turn inflates on the shard; further batches go to the background pool. */
  inflatedBytesPerTurn: 4 * mib,
  /** A batch that inflates to at most this size does not queue behind larger ones in the background pool. */
  smallJobBytes: 64 * kib,
  /** The largest batch that a share partition inflates on the shard. */
  shareInflatedBytes: 16 * mib,
  /** The limit for any inflated batch, a hundred times the default `max.message.bytes`; then MESSAGE_TOO_LARGE. */
  inflatedBytes: 128 * mib,
  /**
   * Record errors in one response, each with a message: as many as a megabyte has with 16 bytes each. A compressed
   * batch of that size can have twenty million, and a request many batches. Producers fail the other records of a
   * rejected batch as well.
   */
  recordErrors: 1 << 16,
} as const;

/** The attempts of one `SharedTable.read`. */
export const rowReadTries = 3;

/** Checks at start that the limits chosen for this node fit together. */
export function assertLimits(ring: RingLimits, arena: ArenaLimits): void {
  assertRingLimits(ring);
  assertArenaLimits(arena);
  // A request names at most one chunk, and further requests are listed in a chunk; replies to all credits must have
  // names.
  assert(ring.credits < 1 << 16, 'limits: a credit token has 16 bits for its slot');
  assert(limits.earnedChunkBytes <= arena.largestBytes, 'limits: a connection may earn more than the largest chunk');
  assert(limits.controlPieceBytes <= arena.largestBytes, 'limits: a piece of a control message is larger than a chunk');
  assert(limits.sharedLandingBytes <= arena.largestBytes, 'limits: the landing buffer is larger than a chunk');
  const buckets = tableLimits.topicBuckets;
  assert((buckets & (buckets - 1)) === 0, 'limits: topic buckets must be a power of two');
}

/** Logs. Whatever a file claims, no more than this is read or kept for it. */
export const logLimits = {
  /** An index file. segment.index.bytes may be any int32, but ten times its default is enough. */
  indexFileBytes: 100 * mib,
  /** The size of the chunks in which recovery reads segments. */
  recoveryChunkBytes: 256 * kib,
  /** The size of the chunks in which headers are read: a little more than an index interval. */
  scanChunkBytes: 32 * kib,
  /** Where the search for producers' earlier batches begins: so many index entries before a snapshot's end. */
  recalledIndexEntries: 32,
  /** The first read of a lookup in a segment; the batch that it needs is usually in it. */
  lookupChunkBytes: 4 * kib,
  /** The largest batch, stored and inflated, whose records a lookup by timestamp reads; others count as a whole. */
  lookupBatchBytes: 64 * mib,
  /** Memory for the indexes of a log that is not on a shard; those share `millrace.index.cache.bytes`. */
  loadedIndexBytes: 32 * mib,
  /** Beyond this many producers, a partition evicts the oldest of those that no longer retry. */
  producersPerPartition: 100_000,
  /** How many producers one turn encodes for a snapshot. */
  producersPerSlice: 2048,
  /** A larger producer snapshot is not read; the log is replayed instead. */
  snapshotFileBytes: 64 * mib,
  /** leader-epoch-checkpoint: one line for each change of the leader. */
  epochFileBytes: 16 * mib,
  /** How many segments of one log are flushed, or renamed for their removal, in parallel. */
  segmentsAtOnce: 8,
  /** How many segments one flush covers; then retention and others that wait for the log have their turn. */
  segmentsPerFlush: 64,
  /** The same in bytes, for a flush that nothing waits for. It covers one segment at least. */
  bytesPerBackgroundFlush: 32 * mib,
  /** How many segments a log may begin while retention runs; beyond this, producers wait until it has ended. */
  segmentsPerRetention: 64,
  /** How many bytes before the log end are probably still in memory. */
  recentBytes: 64 * mib,
  /** From this size on records are sent from the file; for fewer bytes sendfile costs more than it saves. */
  sentFromFileBytes: 32 * kib,
  /** A checkpoint file of a directory: some 100 bytes for each partition. */
  checkpointFileBytes: 512 * mib,
} as const;

/** The controller's listener, which only nodes and administrators use. */
export const controllerListenerLimits = {
  /** Bytes of requests that have come and are not handled, unless `queued.max.request.bytes` is set. */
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
  /** The time between two tries to reach the controller: the first, and the longest. */
  retryBackoffMs: 20,
  retryBackoffMaxMs: 500,
  /** How long a request waits for any response before it is sent again. */
  attemptMs: 30_000,
  /** How long to wait for a controller's versions. */
  apiVersionsMs: 5000,
  /** How long a client's request is tried, as in Apache Kafka. */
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
  /** The memory for incoming bytes, for each connection. */
  landingBytes: 64 * kib,
  /** Responses up to this size may share one buffer for each connection, one after the other. */
  keptResponseBytes: 4 * 1024 * kib,
  /** The backoff after a failure, doubled with each further one without a response in between. Kafka's own defaults. */
  reconnectBackoffMs: 50,
  reconnectBackoffMaxMs: 1000,
  /** How long making a connection may take; Kafka's socket.connection.setup.timeout.ms. */
  connectMs: 10_000,
} as const;

/** The HTTP pages for monitoring (engine/io/net/http-server.ts). */
export const httpLimits = {
  /** The size of a request's line and headers. */
  headerBytes: 8 * kib,
  /** How long the headers may take to arrive; and the whole request until its response is sent. */
  headersMs: 4_000,
  requestMs: 10_000,
  /** The time between two requests of a connection. */
  idleMs: 60_000,
  connections: 32,
  requestsPerConnection: 10_000,
} as const;
