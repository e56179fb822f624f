import type { Offset } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Checksum } from '../base/codec.ts';
import type { Logger } from '../base/logger.ts';
import type { FetchSnapshotResponse, Voter } from '../raft/types.ts';
import type { SnapshotId } from './metadata-log.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import type { RaftDelivery } from './raft-delivery.ts';
import { isSnapshotDamage, type SnapshotWriter, sameSnapshot } from './raft-snapshots.ts';
import { type RaftStorage, readSnapshotVoters } from './raft-startup.ts';
import { SnapshotGenerator } from './snapshot-generator.ts';

/** Looks up the voter set and kraft.version in effect before an offset. */
interface QuorumHistory {
  votersAt(endOffset: Offset): { readonly kraftVersion: number; readonly voters: readonly Voter[] };
}

export interface SnapshotSettings {
  /** metadata.log.max.record.bytes.between.snapshots */
  readonly maxBytesBetween: number;
  /** metadata.log.max.snapshot.interval.ms; 0 for none. */
  readonly maxIntervalMs: number;
  /** metadata.max.retention.bytes; -1 for no limit. */
  readonly retentionBytes: number;
  /** metadata.max.retention.ms; -1 for no limit. */
  readonly retentionMs: number;
}

export const defaultSnapshotSettings: SnapshotSettings = {
  maxBytesBetween: 20 * 1024 * 1024,
  maxIntervalMs: 3_600_000,
  retentionBytes: 100 * 1024 * 1024,
  retentionMs: 604_800_000,
};

/** How much the log must grow after a large snapshot before the next one, as a fraction of the snapshot's size. */
const logToSnapshot = 1 / 2;

const verificationIntervalMs = 10_000;

export interface SnapshotManagerOptions {
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly codec: MetadataRecordCodec;
  readonly logger: Logger;
  readonly snapshots: SnapshotSettings;
}

/** Decides when a snapshot is written, sends snapshots to other replicas, and receives those of a leader. */
export class SnapshotManager {
  readonly #storage: RaftStorage;
  readonly #options: SnapshotManagerOptions;
  readonly #delivery: RaftDelivery;
  readonly #generator: SnapshotGenerator;
  readonly #fail: (error: unknown) => void;
  #generating: Promise<void> | null = null;
  #isWanted = false;
  #isStopped = false;
  #lastMs: number;
  /** The snapshot that was last sent from its beginning, and when it may be verified again. */
  #served: { readonly id: SnapshotId; verifiesAtMs: number } | null = null;
  /** A leader's snapshot is replacing the log, which must not be closed meanwhile. */
  #installing: Promise<void> | null = null;
  /** The snapshot that is being received from a leader; its parts are written one after the other. */
  #incoming: { readonly id: SnapshotId; readonly writer: SnapshotWriter; done: Promise<void> } | null = null;

  constructor(
    storage: RaftStorage,
    options: SnapshotManagerOptions,
    delivery: RaftDelivery,
    fail: (error: unknown) => void,
  ) {
    this.#storage = storage;
    this.#options = options;
    this.#delivery = delivery;
    this.#fail = fail;
    this.#generator = new SnapshotGenerator(storage.snapshots, options.clock, options.checksum, options.codec);
    this.#lastMs = options.clock.monotonicMs();
  }

  get latest(): SnapshotId | null {
    return this.#storage.snapshots.latest;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async settled(): Promise<void> {
    await this.#generating;
    await this.#incoming?.done;
    await this.#installing;
  }

  request(quorum: QuorumHistory): void {
    this.#isWanted = true;
    this.maybeSnapshot(quorum);
  }

  /** When the next snapshot is due by age; Infinity if nothing changed since the last one. */
  get deadlineMs(): number {
    const { maxIntervalMs } = this.#options.snapshots;
    if (maxIntervalMs <= 0 || this.#delivery.bytesSinceSnapshot === 0) return Number.POSITIVE_INFINITY;
    return this.#lastMs + maxIntervalMs;
  }

  maybeSnapshot(quorum: QuorumHistory): void {
    const { clock } = this.#options;
    const { bytesSinceSnapshot, committed } = this.#delivery;
    if (this.#isStopped || this.#generating !== null || bytesSinceSnapshot === 0 || committed <= 0) return;
    const isLarge = bytesSinceSnapshot >= this.#bytesToNext;
    if (!isLarge && !this.#isWanted && clock.monotonicMs() < this.deadlineMs) return;
    if (!this.#delivery.isWhole) return;
    // The log needs the space more than a snapshot does. The next one is due by size, or after another interval.
    if (this.#storage.disk.health?.fits(this.#latestBytes + bytesSinceSnapshot) === false) {
      this.#lastMs = clock.monotonicMs();
      return;
    }
    this.#isWanted = false;
    this.#generating = this.#generate(quorum)
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#generating = null;
      });
  }

  /**
   * A snapshot holds the whole state, so the interval grows with it. This keeps the total cost of snapshots within a
   * small multiple of the log's.
   */
  get #bytesToNext(): number {
    return Math.max(this.#options.snapshots.maxBytesBetween, this.#latestBytes * logToSnapshot);
  }

  get #latestBytes(): number {
    const { snapshots } = this.#storage;
    return snapshots.latest === null ? 0 : snapshots.sizeBytes(snapshots.latest);
  }

  async #generate(quorum: QuorumHistory): Promise<void> {
    const { clock, logger, checksum, snapshots } = this.#options;
    const delivery = this.#delivery;
    const id = { offset: delivery.committed, epoch: delivery.committedEpoch };
    // Uncommitted voter changes may still be truncated.
    const { kraftVersion, voters } = quorum.votersAt(id.offset);
    this.#lastMs = clock.monotonicMs();
    delivery.bytesSinceSnapshot = 0;
    const records = delivery.listeners.map((listener) => listener.snapshotRecords()).filter((each) => each !== null);
    const lastTimestampMs = delivery.committedTimestampMs;
    const content = { id, lastTimestampMs, kraftVersion, voters, records };
    if (!(await this.#generator.write(content, () => this.#isStopped))) return;
    logger.info({ offset: id.offset, epoch: id.epoch }, 'wrote a snapshot of the metadata log');
    await this.#storage.clean(snapshots, checksum, clock.wallMs());
  }

  /** Adds a chunk of the snapshot to a response, or reports that it was not found. */
  serve(response: FetchSnapshotResponse, maxBytes: number, reply: (response: FetchSnapshotResponse) => void): void {
    const { snapshots } = this.#storage;
    const { snapshot, positionBytes } = response;
    const sizeBytes = snapshots.sizeBytes(snapshot);
    if (response.error !== 'none') reply(response);
    else if (sizeBytes < 0) reply({ ...response, error: 'snapshot-not-found' });
    else if (positionBytes >= sizeBytes) reply({ ...response, error: 'position-out-of-range' });
    else {
      if (positionBytes === 0) this.#verifyIfRepeated(snapshot);
      snapshots.readPart(snapshot, positionBytes, maxBytes).then(
        (bytes) => reply({ ...response, sizeBytes, bytes }),
        (error: unknown) => {
          this.#readFailed(snapshot, error);
          reply({ ...response, error: 'snapshot-not-found' });
        },
      );
    }
  }

  /** A follower rejects a corrupt snapshot by fetching it again. */
  #verifyIfRepeated(id: SnapshotId): void {
    const { clock, checksum } = this.#options;
    if (this.#served === null || !sameSnapshot(this.#served.id, id)) this.#served = { id, verifiesAtMs: 0 };
    else if (clock.monotonicMs() >= this.#served.verifiesAtMs) {
      this.#served.verifiesAtMs = clock.monotonicMs() + verificationIntervalMs;
      this.#storage.snapshots
        .read(id, checksum, () => !this.#isStopped)
        .catch((error: unknown) => this.#readFailed(id, error));
    }
  }

  /** Followers are offered the newest snapshot, so a new one from memory replaces a damaged one. */
  #readFailed(id: SnapshotId, error: unknown): void {
    // A newer snapshot replaced it before it could be read.
    if (this.#storage.snapshots.sizeBytes(id) < 0) return;
    if (!isSnapshotDamage(error)) this.#fail(error);
    else if (!this.#isWanted) {
      this.#options.logger.warn({ err: error, ...id }, 'a metadata snapshot is damaged; a new one is written');
      this.#isWanted = true;
    }
  }

  receive(id: SnapshotId, positionBytes: number, bytes: Uint8Array): void {
    if (positionBytes === 0 || this.#incoming === null || !sameSnapshot(this.#incoming.id, id)) {
      const before = this.#incoming;
      const done = before === null ? Promise.resolve() : before.done.then(() => before.writer.abandon());
      this.#incoming = { id, writer: this.#storage.snapshots.writer(id), done };
    }
    const incoming = this.#incoming;
    incoming.done = incoming.done.then(() => incoming.writer.append(bytes));
    incoming.done.catch((error: unknown) => this.#fail(error));
  }

  /**
   * Installs the snapshot, resets the log to its end, and loads it into the listeners. Reports null if it arrived
   * corrupt.
   */
  install(
    id: SnapshotId,
    installed: (content: { readonly voters: readonly Voter[] | null; readonly kraftVersion: number } | null) => void,
  ): void {
    this.#installing = this.#install(id).then(installed, (error: unknown) => this.#fail(error));
  }

  async #install(id: SnapshotId) {
    const incoming = this.#incoming;
    this.#incoming = null;
    await incoming?.done;
    const { checksum, logger } = this.#options;
    if (incoming !== null && !(await incoming.writer.isIntact(checksum))) {
      logger.warn({ offset: id.offset, epoch: id.epoch }, 'a fetched metadata snapshot is corrupt; fetching it again');
      await incoming.writer.abandon();
      return null;
    }
    await incoming?.writer.finish();
    await this.#delivery.installSnapshot(id);
    return readSnapshotVoters(this.#storage.snapshots, id, checksum);
  }
}
