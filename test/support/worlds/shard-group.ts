import assert from 'node:assert/strict';
import type { Disk } from '#engine/base/disk.ts';
import { arenaLimitsFor, ringLimitsFor, tableLimits } from '#engine/base/limits.ts';
import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import type { LeavingConnection } from '#engine/connections/moved-connection.ts';
import type { LogState } from '#engine/log/state/log-state.ts';
import { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';
import { Shard } from '#engine/shard/shard.ts';
import type { ShardEnvironment } from '#engine/shard/shard-start.ts';
import { ProcessMemory } from '#engine/threads/thread-memory.ts';
import { BackgroundPool } from '#workers/background.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { MemoryLogger } from './memory-logger.ts';
import { firstDirectory, partitionState } from './partition-state.ts';
import { privateField } from './private-field.ts';
import { codecsOfShard, sharedByShards } from './shard-surroundings.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import { SteppedClock } from './stepped-clock.ts';

export interface GroupTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
  readonly configs?: ReadonlyMap<string, string>;
  /** The replicas, which are all in sync. Only the first node actually runs, and it is the leader. */
  readonly replicas?: readonly number[];
  /** Makes a different node the leader. */
  readonly leader?: number;
}

/**
 * Several shards in one thread, with the real rings and arenas, simulated disks and a stepped clock. This lets tests
 * step through cross-shard communication one turn at a time.
 */
export class ShardGroup {
  readonly shards: Shard[] = [];
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly metadata: SharedMetadataWriter;
  readonly memory: ProcessMemory;
  readonly failures: unknown[] = [];
  private deferred: (() => void)[] = [];

  constructor(
    shards: number,
    topics: readonly GroupTopic[],
    disk: Disk = new SimulatedDisk(),
    jobs: ShardEnvironment['jobs'] = new BackgroundPool(this.logger, new Map(), 'warn'),
    more: Pick<ShardEnvironment, 'connect' | 'stepsPerSlice'> & Partial<Pick<ShardEnvironment, 'sharedMs'>> = {},
    settings: Readonly<Record<string, string>> = {},
  ) {
    const ring = ringLimitsFor(shards);
    const arena = { ...arenaLimitsFor(shards, 8 * 2 ** 30), slabs: 12 };
    this.memory = new ProcessMemory(shards, ring, arena, arena);
    this.metadata = publish(topics, shards);
    const properties = new Map([...builtInProperties(), ...Object.entries(settings)]);
    const shared = sharedByShards(shards);
    for (let shard = 0; shard < shards; shard++) {
      this.shards.push(
        new Shard(
          {
            nodeId: 1,
            shards,
            memory: this.memory.of(shard),
            metadata: this.metadata.describe(),
            metrics: Metrics.allocate(),
            ...shared,
            properties,
            cluster: { clusterId: 'test', brokers: [], features: [], featuresEpoch: -1 },
          },
          {
            clock: this.clock,
            sharedMs: () => this.clock.monotonicMs(),
            random: new SeededRandom(shard + 1),
            logger: this.logger,
            clientLog: this.logger,
            ...codecsOfShard(),
            defer: this.defer,
            jobs,
            directories: [{ disk, isClean: true, logs: new Int32Array(new SharedArrayBuffer(4)) }],
            // There is no controller to report to.
            logLost: () => {},
            fatal: (error) => this.failures.push(error),
            giveConnection: (leaving) => this.relay(shared.connectionCounts, shard, structuredClone(leaving)),
            ...more,
          },
        ),
      );
    }
  }

  /** Performs the coordinator's part of moving a connection, one turn later. */
  private relay(
    counts: SharedArrayBuffer,
    from: number,
    { offer, address, listener, to, moved }: LeavingConnection,
  ): void {
    const client = offered.get(offer)!;
    offered.delete(offer);
    this.defer(() => {
      ConnectionCounts.move(counts, from, to, address);
      client.isPaused = false;
      client.events = this.shards[to]!.adopt(client, listener, moved)!;
      client.land();
    });
  }

  /** Makes the next reads go to the files, as if other logs had been written for a long time. */
  evictTails(): void {
    for (const { log } of this.shards.flatMap(({ replicas }) => [...replicas.table.live()]))
      privateField<LogState>(log, 'state').tail.clear();
  }

  /** Runs a function in one of the next turns. */
  readonly defer = (run: () => void): void => {
    this.deferred.push(run);
  };

  /** Runs the deferred work once, and returns whether there was any. */
  turn(): boolean {
    const runs = this.deferred;
    this.deferred = [];
    for (const run of runs) run();
    return runs.length > 0;
  }

  /** Runs turns, with promises and wake-ups in between, until nothing is left to do. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < 3; idle++) {
      while (this.turn()) idle = 0;
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.deepEqual(this.failures, []);
  }

  connect<Client extends FakeClient>(shard: number, client: Client): Client;
  connect(shard: number): FakeClient;
  connect(shard: number, client = new FakeClient()): FakeClient {
    const events = this.shards[shard]!.accept(client, 'PLAINTEXT');
    assert.notEqual(events, null);
    client.events = events!;
    client.land();
    return client;
  }
}

function publish(topics: readonly GroupTopic[], shards: number): SharedMetadataWriter {
  const writer = new SharedMetadataWriter(tableLimits, shards);
  for (const { name, id, partitions, configs, replicas = [1], leader = 1 } of topics) {
    writer.createTopic(
      { name, id, isInternal: false, config: encodeTopicConfig(configs ?? new Map()) },
      Array.from({ length: partitions }, () =>
        partitionState({ leader, replicas, isr: replicas, directories: replicas.map(() => firstDirectory) }),
      ),
    );
  }
  return writer;
}

const offered = new Map<number, FakeClient>();
let offerCount = 0;

/** The client's end of a connection. It delivers bytes into the broker's receive buffer as the kernel would. */
export class FakeClient implements Transport {
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 1;
  readonly localAddress = '127.0.0.1';
  readonly localPort = 2;
  events!: TransportEvents;
  isDestroyed = false;
  isPaused = false;
  isNative = false;
  canMove = false;
  /** While set, writes do not complete, which simulates a peer that does not read. */
  holdsWrites = false;
  private receiveBuffer!: Uint8Array;
  private received: Uint8Array[] = [];
  private held: (() => void)[] = [];
  /** The held writes whose completion is awaited. */
  private readonly awaited = new Set<unknown>();
  private queued = 0;

  /** Responses that wait for the peer to read them. */
  get heldWrites(): number {
    return this.held.length;
  }

  /** Node's streams choose the next receive buffer long before data arrives. Native sockets choose it on arrival. */
  land(): void {
    if (!this.isNative) this.receiveBuffer = this.events.receiveBuffer();
  }

  /** Sends bytes in pieces of at most `pieceBytes`. */
  send(bytes: Uint8Array, pieceBytes: number = Number.MAX_SAFE_INTEGER): void {
    const taken = this.sendWhileRead(bytes, pieceBytes);
    assert.ok(taken === bytes.length || this.isDestroyed, 'the broker does not read');
  }

  /** Like `send`, but stops if the broker pauses or closes the connection. Returns the number of bytes delivered. */
  sendWhileRead(bytes: Uint8Array, pieceBytes: number): number {
    let at = 0;
    while (at < bytes.length && !this.isDestroyed && !this.isPaused) {
      if (this.isNative) this.receiveBuffer = this.events.receiveBuffer();
      const length = Math.min(bytes.length - at, this.receiveBuffer.length, pieceBytes);
      this.receiveBuffer.set(bytes.subarray(at, at + length));
      at += length;
      this.events.received(length);
      this.land();
    }
    if (this.isNative && !this.isPaused && !this.isDestroyed) {
      // A native socket reads again to check for more data.
      this.events.receiveBuffer();
      this.events.idle?.();
    }
    return at;
  }

  /** Returns the response frames received so far, without their size prefixes. */
  respondsTo(): Uint8Array[] {
    const bytes = Buffer.concat(this.received);
    const frames: Uint8Array[] = [];
    let at = 0;
    while (at + 4 <= bytes.length) {
      const size = bytes.readInt32BE(at);
      if (at + 4 + size > bytes.length) break;
      frames.push(bytes.subarray(at + 4, at + 4 + size));
      at += 4 + size;
    }
    this.received = [bytes.subarray(at)];
    return frames;
  }

  cork(): void {
    // Every write is accepted immediately.
  }

  uncork(): void {
    // Every write is accepted immediately.
  }

  write(bytes: Uint8Array, done?: (failed: boolean) => void): void {
    this.queue(Uint8Array.from(bytes), () => {}, done);
  }

  /** `take` runs when the kernel takes the bytes. */
  protected queue(bytes: Uint8Array, take: () => void, done?: (failed: boolean) => void): void {
    this.received.push(bytes);
    const finish = () => {
      take();
      this.awaited.delete(done);
      done?.(false);
    };
    if (!this.holdsWrites) {
      finish();
      return;
    }
    if (done !== undefined) this.awaited.add(done);
    this.queued += bytes.length;
    this.held.push(() => {
      this.queued -= bytes.length;
      finish();
    });
  }

  unsentBytes(): number {
    return this.queued;
  }

  heldMemory(): unknown {
    return this.awaited.values().next().value;
  }

  release(): void {
    this.holdsWrites = false;
    for (const finish of this.held.splice(0)) finish();
    this.events.drained?.();
  }

  /** Lets the peer read only the oldest response. */
  readOne(): void {
    this.held.shift()?.();
  }

  pauseReading(): void {
    this.isPaused = true;
  }

  resumeReading(): void {
    this.isPaused = false;
  }

  detach(): number | null {
    if (!this.canMove) return null;
    this.isPaused = true;
    offered.set(offerCount, this);
    return offerCount++;
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    this.isDestroyed = true;
    for (const finish of this.held.splice(0)) finish();
  }

  close(): void {
    this.isDestroyed = true;
    for (const finish of this.held.splice(0)) finish();
    this.events.closed(undefined);
  }
}
