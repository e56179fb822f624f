import type { Clock } from '../base/clock.ts';
import { Fifo } from '../base/fifo.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { HeldRequest, Transport, TransportEvents } from '../base/transport.ts';
import { CoordinatorAffinity } from '../broker/coordinator-affinity.ts';
import type { Dispatcher } from '../broker/dispatch.ts';
import { FetchAffinity } from '../broker/fetch-affinity.ts';
import { fetchConsumerKey, fetchFollowerKey } from '../metrics/cell-layout.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { Connection, RequestHandler } from '../net/connection.ts';
import type { ConnectionCounts, ConnectionRejection } from '../net/connection-counts.ts';
import type { Exchange } from '../net/exchange.ts';
import type { IngressMemory } from '../net/ingress-memory.ts';
import { apiKey } from '../protocol/generated/api-rows.js';
import type { Authorizer } from '../security/authorizer.ts';
import type { Identity } from '../security/identity.ts';
import { anonymous, principalText } from '../security/principal.ts';
import { usesSasl } from '../security/protocols.ts';
import type { SaslListeners } from '../security/sasl/sasl-listeners.ts';
import { activity, type Pulse } from '../threads/pulse.ts';
import { ConnectionMover } from './connection-mover.ts';
import type { ListenerSettings } from './listener-settings.ts';
import { ListenerSlots } from './listener-slots.ts';
import { MemoryHolders } from './memory-holders.ts';
import type { ConnectionMoves, MovedConnection } from './moved-connection.ts';
import { PhaseSampler } from './phase-sampler.ts';
import { isRevoked } from './revoked-sessions.ts';
import { ServedConnection } from './served-connection.ts';
import { UnreadResponses } from './unread-responses.ts';
import { WaitingConnections } from './waiting-connections.ts';

export interface ConnectionsOptions {
  readonly memory: IngressMemory;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  /** The logger for messages that clients can trigger. */
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly counts: ConnectionCounts;
  /** Absent if no other thread has connections. */
  readonly random?: Random;
  readonly pulse: Pulse;
  /** Absent if connections stay on the shard that accepted them. */
  readonly moves?: ConnectionMoves | undefined;
  /**
   * Backpressure on requests: this shard's share of `queued.max.requests`. As in Apache Kafka, each connection may
   * always have one request in flight; only the requests that it starts in addition to that one count here. So no
   * client waits for another client's long request.
   */
  readonly requestsAtOnce: number;
  readonly idleMs: () => number;
  /** Whether a listener is inter-broker only. Its connections are accepted regardless of the client count. */
  readonly isOfBrokers?: (listenerName: string) => boolean;
  /**
   * The throttle time for a new connection (`max.connection.creation.rate`), or -1 if it would be too long. Absent if
   * connections are not throttled.
   */
  readonly delayMs?: (address: string, listener: ListenerSettings) => number;
  /** A listener's own `max.connections`. */
  readonly listenerLimit?: (listenerName: string) => number | undefined;
  /** Absent if authorization is disabled. */
  readonly authorizer?: Authorizer | undefined;
  /** Absent if no session can be revoked. */
  readonly sasl?: SaslListeners;
  /** Whether other requests are waiting for memory. */
  readonly isMemoryShort: () => boolean;
  readonly requestTurn: () => void;
  /** Replaces `requestTurn` for responses, if every turn ends by checking `hasResponses`. */
  readonly ensureTurn?: () => void;
}

/** The admission decision for a new connection, which also determines how it is counted. */
export type ConnectionAdmission = 'served' | 'waits' | 'refused';

/** The client connections of one shard. */
export class Connections implements RequestHandler {
  private readonly options: ConnectionsOptions;
  private readonly open = new Set<ServedConnection>();
  /** Connections waiting for a free slot. */
  private readonly waiting: WaitingConnections<ServedConnection>;
  /** Connections that have responses to send. */
  private readonly ready = new Fifo<Connection>();
  /**
   * Backpressure: connections with requests in flight that the request limit blocks from starting more. Oldest first.
   */
  private readonly held = new Set<Connection>();
  /** The total weight of in-flight requests, and its limit. */
  private inFlight = 0;
  private readonly maxInFlight: number;
  private nowTickMs: number;
  private isFlushing = false;
  private readonly holders = new MemoryHolders((connection) => connection.heldForPeer);
  private readonly unread: UnreadResponses;
  private readonly mover: ConnectionMover | undefined;
  private readonly phases: PhaseSampler;
  private readonly slots: ListenerSlots;
  private nextId = 0;

  constructor(options: ConnectionsOptions) {
    this.options = options;
    const { counts, clock, random, moves, logger } = options;
    this.mover = moves && new ConnectionMover({ moves, counts, clock, logger, left: (gone) => this.forget(gone) });
    this.waiting = new WaitingConnections({ counts, clock, random, admit: (each) => this.leftQueue(each) });
    const limitOf = (listener: string) => options.listenerLimit?.(listener);
    this.slots = new ListenerSlots({ counts, clock, random, limitOf, admit: (each) => this.admit(each) });
    this.unread = new UnreadResponses(options.requestTurn);
    this.phases = new PhaseSampler(clock, options.metrics);
    this.maxInFlight = options.requestsAtOnce * limits.requestWeight;
    this.nowTickMs = clock.monotonicMs();
  }

  get size(): number {
    return this.open.size;
  }

  get served(): Iterable<ServedConnection> {
    return this.open;
  }

  get waitingCount(): number {
    return this.waiting.size;
  }

  /** Whether another shard has fewer connections. */
  isOverShare(shards: number): boolean {
    return this.options.counts.isOverShare(shards);
  }

  /** Releases the count of a connection that will not be served on this shard. */
  leave(client: string, entry: ConnectionAdmission = 'served'): void {
    const { counts } = this.options;
    if (entry === 'served') counts.leave(client);
    else if (entry === 'waits') counts.leaveWaiting(client);
  }

  /** Counts a new connection, unless a limit is exceeded. */
  enter(client: string, listenerName: string): ConnectionAdmission {
    const entry = this.options.counts.enter(client, this.isInterBroker(listenerName));
    if (entry === 'served' || entry === 'waits') return entry;
    this.onRejected(client, entry);
    return 'refused';
  }

  private isInterBroker(listenerName: string): boolean {
    return this.options.isOfBrokers?.(listenerName) ?? false;
  }

  private onRejected(client: string, limit: ConnectionRejection | 'max.connection.creation.rate'): void {
    const { metrics, logger } = this.options;
    metrics.add('refusedConnections', 1);
    const reason = limit === 'open files' ? 'the process has reached its open file limit (ulimit -n)' : limit;
    logger.warn({ client, reason }, 'a connection over the limit was closed');
  }

  /** Accepts a connection. Returns null, and closes it immediately, if a limit is exceeded. */
  accept(
    transport: Transport,
    terms: ListenerSettings,
    entry = this.enter(transport.remoteAddress, terms.listenerName),
    moved?: MovedConnection,
  ): TransportEvents | null {
    if (entry === 'refused') return null;
    const { moves, clock, memory, delayMs } = this.options;
    const { listenerName } = terms;
    const waitMs =
      moved !== undefined || this.isInterBroker(listenerName) ? 0 : (delayMs?.(transport.remoteAddress, terms) ?? 0);
    if (waitMs < 0) {
      this.leave(transport.remoteAddress, entry);
      this.onRejected(transport.remoteAddress, 'max.connection.creation.rate');
      return null;
    }
    const connection = new ServedConnection(memory, this, terms);
    connection.transport = transport;
    connection.listenerSettings = terms;
    connection.lastActiveMs = clock.monotonicMs();
    connection.throttledUntilMs = connection.lastActiveMs + waitMs;
    connection.peer = {
      id: this.nextId++,
      identity: initialIdentity(transport, terms),
      isAuthenticated: !usesSasl(terms.protocol),
      authentication: undefined,
      saslSession: undefined,
      authorizer: this.options.authorizer,
      clientSoftwareName: 'unknown',
      clientSoftwareVersion: 'unknown',
      telemetry: undefined,
      home: moves && new FetchAffinity(moves.self, moves.shards, 0),
      coordinator: moves && new CoordinatorAffinity(moves.self, moved?.affinity),
      hasArrived: false,
      isNewProducer: true,
      asking: undefined,
      onClose: undefined,
      completeEarly: undefined,
    };
    const mutedMs = moved === undefined ? 0 : this.mover!.adopt(connection, moved);
    if (entry === 'waits') this.waiting.add(connection);
    else {
      const slot = this.enterListener(connection, moved !== undefined);
      if (slot === 'refused') return null;
      if (slot === 'served') this.serve(connection);
    }
    if (mutedMs > 0) this.throttled(connection, mutedMs);
    return connection;
  }

  private enterListener(connection: ServedConnection, hasMoved: boolean): ConnectionAdmission {
    const slot = this.slots.enter(connection, hasMoved);
    if (slot !== 'refused') return slot;
    this.leave(connection.transport.remoteAddress);
    this.onRejected(connection.transport.remoteAddress, 'max.connections');
    return slot;
  }

  /** The node has room for a connection that has waited, but its listener may have none. */
  private leftQueue(connection: ServedConnection): void {
    const slot = this.enterListener(connection, false);
    if (slot === 'served') this.admit(connection);
    else if (slot === 'refused') connection.destroy('its listener has too many connections');
  }

  /** Time spent waiting for a slot does not count as idle. */
  private admit(connection: ServedConnection): void {
    const nowMs = this.options.clock.monotonicMs();
    this.options.metrics.connectionBlocked(connection.settings.listenerName, nowMs - connection.lastActiveMs);
    connection.lastActiveMs = nowMs;
    this.serve(connection);
  }

  /** Starts serving an admitted connection. */
  private serve(connection: ServedConnection): void {
    const { metrics, clock } = this.options;
    this.open.add(connection);
    metrics.connectionOpened(connection.settings.listenerName);
    connection.isServed = true;
    const waitMs = connection.throttledUntilMs - clock.monotonicMs();
    if (waitMs > 0) {
      // The connection stays open and counted. The kernel buffers the client's data until the delay ends.
      connection.hold();
      metrics.connectionBlocked(connection.settings.listenerName, waitMs);
      clock.schedule(Math.ceil(waitMs), () => connection.release());
    } else connection.release();
  }

  /** The requests that count towards `queued.max.requests`. */
  get requestsInFlight(): number {
    return Math.ceil(this.inFlight / limits.requestWeight);
  }

  start(exchange: Exchange): boolean {
    const { dispatcher, metrics, pulse } = this.options;
    const key = (exchange.bytes[exchange.start]! << 8) | exchange.bytes[exchange.start + 1]!;
    if (this.unread.holdBack(exchange.connection, key)) return false;
    const isFirst = exchange.connection.inFlightCount === 1;
    if (!isFirst && this.inFlight >= this.maxInFlight) {
      this.held.add(exchange.connection);
      return false;
    }
    const version = (exchange.bytes[exchange.start + 2]! << 8) | exchange.bytes[exchange.start + 3]!;
    exchange.apiKey = key;
    exchange.apiVersion = version;
    exchange.startedAtMs = this.nowTickMs;
    exchange.weight = isFirst ? 0 : limits.requestWeight;
    this.inFlight += exchange.weight;
    pulse.doing(activity.request + key);
    this.phases.starting(exchange);
    const started = dispatcher.start(exchange, exchange.connection as ServedConnection);
    pulse.doing(activity.waiting);
    if (!started) {
      this.inFlight -= exchange.weight;
      exchange.weight = 0;
      return false;
    }
    this.phases.started(exchange);
    metrics.countRequest(exchange.privateMetricKey ?? key, version);
    if (key === apiKey.Fetch) metrics.countFetchOf(exchange.isFromReplica, version);
    return true;
  }

  throttled(connection: Connection, forMs: number, held?: HeldRequest): void {
    const served = connection as ServedConnection;
    const { clock } = this.options;
    const untilMs = clock.monotonicMs() + forMs;
    const isMuted = served.mutedUntilMs > 0;
    served.mutedUntilMs = Math.max(served.mutedUntilMs, untilMs);
    if (isMuted) return;
    served.mute(held);
    const end = (): void => {
      const remainingMs = served.mutedUntilMs - clock.monotonicMs();
      // Time spent muted does not count as idle.
      served.lastActiveMs = clock.monotonicMs();
      if (remainingMs > 0 && !served.isClosed) {
        served.muteTimer = clock.schedule(Math.min(Math.ceil(remainingMs), limits.throttledAtOnceMs), end);
        return;
      }
      served.mutedUntilMs = 0;
      served.unmute();
    };
    end();
  }

  /**
   * Treats muted connections as new ones, because their throttle times came from the old quotas. A client that is
   * still over its quota is throttled again at its next request.
   */
  quotasChanged(): void {
    for (const connection of [...this.open].filter(({ mutedUntilMs }) => mutedUntilMs > 0)) {
      connection.muteTimer?.cancel();
      connection.mutedUntilMs = 0;
      connection.peer.isNewProducer = true;
      connection.unmute();
    }
  }

  onWeightReduced(by: number): void {
    this.inFlight -= by;
    if (this.held.size > 0) this.options.requestTurn();
  }

  onUnreadResponse(byBytes: number): void {
    this.unread.adjustBytes(byBytes);
  }

  replyReady(connection: Connection): void {
    if (connection.needsFlush) return;
    connection.needsFlush = true;
    this.ready.push(connection);
    (this.options.ensureTurn ?? this.options.requestTurn)();
  }

  /** Whether any responses are waiting for the next `flush`. */
  get hasResponses(): boolean {
    return this.ready.length > 0;
  }

  closed(connection: Connection, reason: string, isRefused: boolean): void {
    const served = connection as ServedConnection;
    this.mover?.forget(served);
    if (this.waiting.delete(served) || this.slots.deleteWaiting(served) || !this.open.has(served)) return;
    this.forget(served);
    const { counts, logger } = this.options;
    counts.leave(served.transport.remoteAddress);
    const { remoteAddress: client } = served.transport;
    const { listenerName: listener } = served.settings;
    logger[isRefused ? 'warn' : 'debug']({ client, listener, reason }, 'a connection was closed');
    const { onClose } = served.peer;
    served.peer.onClose = undefined;
    onClose?.();
    served.peer.endSessions?.();
    this.options.requestTurn();
  }

  /** Removes a connection that has closed or moved. */
  private forget(connection: ServedConnection): void {
    if (this.open.delete(connection)) this.slots.leave(connection);
    this.held.delete(connection);
    this.holders.forget(connection);
    this.unread.forget(connection);
    this.mover?.forget(connection);
    this.options.metrics.connectionClosed(connection.settings.listenerName);
  }

  /** Moves the connections with these ids (`Peer.id`) to another shard, each as soon as it can. */
  move(to: number, ids: readonly number[] | 'all'): void {
    const wanted = ids === 'all' ? undefined : new Set(ids);
    const named = [...this.open, ...this.waiting, ...this.slots.waiting()].filter(
      ({ peer }) => wanted?.has(peer.id) ?? true,
    );
    this.mover?.command(to, named);
  }

  quiet(connection: Connection): void {
    this.mover?.quiet(connection as ServedConnection);
  }

  sent(): void {
    this.phases.sent();
  }

  sending(exchange: Exchange): void {
    const { apiKey: key, privateMetricKey, receivedAtMs, startedAtMs, isFromReplica } = exchange;
    this.phases.sending(exchange);
    const { metrics } = this.options;
    const totalMs = this.nowTickMs - receivedAtMs;
    metrics.countTimes(privateMetricKey ?? key, totalMs, startedAtMs - receivedAtMs);
    if (key === apiKey.Fetch) {
      metrics.countTimes(isFromReplica ? fetchFollowerKey : fetchConsumerKey, totalMs, startedAtMs - receivedAtMs);
    }
  }

  /** The clock is sampled once per socket read and once per flush. */
  nowMs(): number {
    if (!this.isFlushing) this.nowTickMs = this.options.clock.monotonicMs();
    return this.nowTickMs;
  }

  /**
   * Sends the ready responses, once per turn. This may unblock requests that complete immediately, but their responses
   * wait for the next flush. Otherwise a client that pipelines thousands of requests would monopolize the thread.
   */
  flush(): void {
    this.nowTickMs = this.options.clock.monotonicMs();
    this.isFlushing = true;
    for (let left = this.ready.length; left > 0; left--) this.ready.shift()!.flush();
    this.releaseHeld();
    this.unread.release();
    this.isFlushing = false;
  }

  /** Blocked connections start as many requests as the limit allows, and are requeued if they have more. */
  private releaseHeld(): void {
    for (let left = this.held.size; left > 0 && this.inFlight < this.maxInFlight; left--) {
      const [connection] = this.held;
      this.held.delete(connection!);
      connection!.proceed();
    }
  }

  /** Closes connections that have timed out. Called about once a second. */
  tick(): void {
    this.closeIdle();
    this.closeRevoked();
    this.closeExcess();
    const now = this.options.clock.monotonicMs();
    const overdue = [...this.unread.overdue(this.open, now)];
    if (this.options.isMemoryShort()) overdue.push(...this.holders.overdue(this.open, now));
    else this.holders.clear();
    for (const connection of overdue) connection.refuse('it held memory that other connections were waiting for');
  }

  /** Closes connections that have been idle for `connections.max.idle.ms`. */
  private closeIdle(): void {
    const idleMs = this.options.idleMs();
    if (idleMs < 0) return;
    const now = this.options.clock.monotonicMs();
    for (const connection of [...this.open]) {
      if (connection.inFlightCount > 0 || connection.isSending(now)) continue;
      if (now - connection.lastActiveMs > idleMs) connection.destroy('idle');
    }
  }

  private closeRevoked(): void {
    const { sasl, clock } = this.options;
    if (sasl === undefined) return;
    const nowMs = clock.monotonicMs();
    for (const connection of this.open) {
      if (!isRevoked(connection.peer, sasl, nowMs)) continue;
      connection.refuse(
        `the credential of ${principalText(connection.peer.identity.principal)} was replaced or deleted`,
      );
    }
  }

  /** Closes the least recently used connections, as Apache Kafka does. */
  private closeExcess(): void {
    const { excess } = this.options.counts;
    if (excess === 0) return;
    const ofClients = [...this.open].filter(({ settings }) => !this.isInterBroker(settings.listenerName));
    ofClients.sort((a, b) => a.lastActiveMs - b.lastActiveMs);
    for (const connection of ofClients.slice(0, excess)) connection.refuse('max.connections was exceeded');
  }

  closeListener(name: string): void {
    const own = [...this.waiting, ...this.slots.waiting(), ...this.open].filter(
      ({ settings }) => settings.listenerName === name,
    );
    for (const connection of own) connection.destroy('its listener was removed');
  }

  closeAll(): void {
    for (const connection of [...this.waiting, ...this.slots.waiting(), ...this.open])
      connection.destroy('the broker is shutting down');
  }
}

/** The identity of a client that has just connected. */
function initialIdentity({ remoteAddress }: Transport, { listenerName, protocol }: ListenerSettings): Identity {
  return { principal: anonymous, host: remoteAddress, listenerName, protocol };
}
