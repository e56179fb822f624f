import type { NodeId, Offset } from '../base/brands.ts';
import { isUnwritable } from '../base/directory-health.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import type { BrokerState } from '../metadata/image/states.ts';
import type { ImpairedLogDir } from '../protocol/generated/broker-heartbeat-request.js';
import type { SilentHost } from '../protocol/silent-hosts.ts';
import { CrashedIsrs } from './crashed-isrs.ts';
import { NodeReturns } from './node-returns.ts';
import { isActive } from './placement.ts';
import { StopRequests } from './stop-requests.ts';

/** The contents of a broker's heartbeat, and its outcome. */
export interface BrokerContact {
  readonly brokerId: NodeId;
  readonly epoch: Offset;
  /** The offset up to which the broker has published the metadata log. */
  readonly metadataOffset: Offset;
  /**
   * `leaving`: the broker is waiting for permission to shut down. `gone`: it has permission, so its next incarnation
   * need not wait for the session to expire.
   */
  readonly is: 'here' | 'leaving' | 'gone';
  /** The brokers whose hosts this broker cannot reach; absent if there are none. */
  readonly silentHosts?: readonly SilentHost[];
  /** Absent if all log directories are healthy. */
  readonly impairedLogDirs?: readonly ImpairedLogDir[];
}

/** The read-only view of broker sessions that decisions use. */
export interface SessionView {
  readonly crashedIsrs: Pick<CrashedIsrs, 'membersOf'>;
  readonly stopRequests: Pick<StopRequests, 'find' | 'activeSinceMs'>;
  readonly returns: Pick<NodeReturns, 'msSinceReturn'>;
  /** Whether the broker sent anything under this registration within the session timeout. */
  isAlive(id: NodeId, epoch: Offset, nowMs: number): boolean;
  /** The offset up to which every active broker has published the metadata log; Infinity if no broker is active. */
  lowestActiveOffset(image: WrittenView): Offset;
  /**
   * The offset that every active broker must publish before this broker may shut down, or -1 while it may still lead
   * partitions.
   */
  shutdownOffset(id: NodeId): Offset;
  /** Registrations do not include the broker's software, so this is known only from its heartbeats. */
  runsApacheKafka(id: NodeId): boolean;
  /** What the broker's last heartbeat has reported. */
  impairedLogDirs(id: NodeId): readonly ImpairedLogDir[];
}

interface Session {
  readonly epoch: Offset;
  lastContactMs: number;
  /** False while this controller only assumes that the broker is alive. */
  isHeard: boolean;
  /** When the session expires unless the broker renews it. */
  endMs: number;
  metadataOffset: Offset;
  shutdownOffset: Offset;
  /** The connection of the broker's last message; null if it had none. */
  connection: object | null;
  impairedLogDirs?: readonly ImpairedLogDir[] | undefined;
}

const outlastMs = 500;
const none: readonly ImpairedLogDir[] = [];

/**
 * Tracks each broker's latest heartbeat. This is not part of the image: a newly active controller assumes that all
 * unfenced brokers are alive, and gives each a full session timeout.
 */
export class BrokerSessions implements SessionView {
  readonly crashedIsrs = new CrashedIsrs();
  readonly stopRequests = new StopRequests();
  readonly returns = new NodeReturns();
  /** The brokers that were unfenced when this controller became active, and have sent nothing since. */
  readonly silentSinceActivation = new Set<NodeId>();
  /** Those among them whose successors have tried to register. */
  readonly returning = new Set<NodeId>();
  readonly #sessions = new Map<NodeId, Session>();
  /** Outlasts a session, because a fenced broker still gets replicas. */
  readonly #apacheKafkaBrokers = new Set<NodeId>();
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  activate(brokers: Iterable<BrokerState>, nowMs: number): void {
    this.#sessions.clear();
    this.#apacheKafkaBrokers.clear();
    this.stopRequests.activate(nowMs);
    for (const { id, epoch, fenced } of brokers) if (!fenced) this.#sessions.set(id, this.#newSession(epoch, nowMs));
    for (const known of [this.crashedIsrs, this.silentSinceActivation, this.returning]) known.clear();
    for (const id of this.#sessions.keys()) this.silentSinceActivation.add(id);
  }

  /** `endOffset` is the offset of the last record written for this heartbeat or before it. */
  heard(
    { brokerId, epoch, metadataOffset, is, impairedLogDirs }: BrokerContact,
    endOffset: Offset,
    nowMs: number,
    connection: object | null = null,
  ): void {
    this.silentSinceActivation.delete(brokerId);
    if (is === 'gone') {
      this.end(brokerId);
      return;
    }
    let session = this.#sessions.get(brokerId);
    if (session?.epoch !== epoch) {
      session = this.#newSession(epoch, nowMs);
      this.#sessions.set(brokerId, session);
    }
    session.lastContactMs = nowMs;
    session.isHeard = true;
    session.endMs = nowMs + this.#timeoutMs;
    session.connection = connection;
    session.impairedLogDirs = impairedLogDirs;
    session.metadataOffset = metadataOffset;
    if (is === 'here') session.shutdownOffset = -1;
    else if (session.shutdownOffset === -1) session.shutdownOffset = endOffset;
  }

  recordSoftware(id: NodeId, softwareName: string | undefined): void {
    if (softwareName === 'apache-kafka-java') this.#apacheKafkaBrokers.add(id);
    else this.#apacheKafkaBrokers.delete(id);
  }

  runsApacheKafka(id: NodeId): boolean {
    return this.#apacheKafkaBrokers.has(id);
  }

  impairedLogDirs(id: NodeId): readonly ImpairedLogDir[] {
    return this.#sessions.get(id)?.impairedLogDirs ?? none;
  }

  get hasUnwritableLogDirs(): boolean {
    return this.#sessions
      .keys()
      .some((id) => this.impairedLogDirs(id).some(({ condition }) => isUnwritable(condition)));
  }

  end(id: NodeId): void {
    this.#sessions.delete(id);
  }

  /** Extends all sessions after this thread was stalled for `ms`. */
  extend(ms: number): void {
    for (const session of this.#sessions.values()) session.endMs += ms;
  }

  /** The brokers that have sent nothing to this controller, and whose sessions have not ended. */
  unheard(): NodeId[] {
    return [...this.#sessions].filter(([, { isHeard }]) => !isHeard).map(([id]) => id);
  }

  /** Extends a session so that it expires after those of `others`. */
  outlast(id: NodeId, others: readonly NodeId[]): void {
    const session = this.#sessions.get(id)!;
    for (const other of others) session.endMs = Math.max(session.endMs, this.#sessions.get(other)!.endMs + outlastMs);
  }

  isAlive(id: NodeId, epoch: Offset, nowMs: number): boolean {
    const session = this.#sessions.get(id);
    return session?.epoch === epoch && nowMs <= session.endMs;
  }

  lowestActiveOffset(image: WrittenView): Offset {
    let lowest = Number.POSITIVE_INFINITY;
    for (const [id, broker] of image.brokers()) {
      if (!isActive(broker)) continue;
      const session = this.#sessions.get(id);
      lowest = Math.min(lowest, session?.epoch === broker.epoch ? session.metadataOffset : -1);
    }
    return lowest;
  }

  shutdownOffset(id: NodeId): Offset {
    return this.#sessions.get(id)?.shutdownOffset ?? -1;
  }

  /** Whether the broker has sent nothing under this registration since `sinceMs`. */
  isSilentSince({ id, epoch }: BrokerState, sinceMs: number): boolean {
    const session = this.#sessions.get(id);
    return session?.epoch !== epoch || session.lastContactMs <= sinceMs;
  }

  /** The broker whose last message came by this connection; null for none. */
  brokerOf(connection: object): NodeId | null {
    for (const [id, session] of this.#sessions) if (session.connection === connection) return id;
    return null;
  }

  /** The unfenced broker whose session ended first; null if all are alive. */
  firstExpired(image: WrittenView, nowMs: number): BrokerState | null {
    const first = this.#firstToExpire(image, nowMs);
    return first === null || nowMs <= this.#expiryMs(first, nowMs) ? null : first;
  }

  /** How long until a session ends if no broker sends anything. */
  msToExpiry(image: WrittenView, nowMs: number): number {
    const first = this.#firstToExpire(image, nowMs);
    if (first === null) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.#expiryMs(first, nowMs) - nowMs);
  }

  #firstToExpire(image: WrittenView, nowMs: number): BrokerState | null {
    let first: BrokerState | null = null;
    for (const [, broker] of image.brokers()) {
      if (broker.fenced) continue;
      if (first === null || this.#expiryMs(broker, nowMs) < this.#expiryMs(first, nowMs)) first = broker;
    }
    return first;
  }

  /** Starts a session if this registration has none yet. */
  #expiryMs({ id, epoch }: BrokerState, nowMs: number): number {
    let session = this.#sessions.get(id);
    if (session?.epoch !== epoch) {
      session = this.#newSession(epoch, nowMs);
      this.#sessions.set(id, session);
    }
    return session.endMs;
  }

  #newSession(epoch: Offset, nowMs: number): Session {
    const endMs = nowMs + this.#timeoutMs;
    return {
      epoch,
      lastContactMs: nowMs,
      isHeard: false,
      endMs,
      metadataOffset: -1,
      shutdownOffset: -1,
      connection: null,
    };
  }
}
