import type { NodeId } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { controllerChannelLimits as limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { ControllerConnection, type RpcConnection } from './controller-connection.ts';
import { RetryTimer } from './retry-timer.ts';

export interface ControllerNode {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
}

/** How a request ended. */
export type ChannelOutcome =
  | { readonly kind: 'response'; readonly version: number; readonly body: Uint8Array; readonly isOwn: boolean }
  /** No leader of the quorum responded in time. */
  | { readonly kind: 'timed-out' }
  /** The queue is full, or this node is shutting down. */
  | { readonly kind: 'refused' }
  /** The controller and this node have no version of the API in common. */
  | { readonly kind: 'unsupported' }
  /** The controller could not read the request. */
  | { readonly kind: 'malformed' };

/** A request, in both forms: for this process's controller and for the network. */
export interface ChannelRequest {
  /** The API key on the wire: either the request's own, or that of Envelope. */
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  /** The memory that the request holds while it is pending. */
  readonly bytes: number;
  readonly timeoutMs: number;
  encode(version: number): Uint8Array;
  /** Asks the controller of this process. Null: it could not read the request. */
  askOwn(respond: (version: number, body: Uint8Array | null) => void): void;
  /** Whether a response says that its sender is not the active controller. `isOwn`: it came from `#sendLocally`. */
  isMisdirected(version: number, body: Uint8Array, isOwn: boolean): boolean;
  done(outcome: ChannelOutcome): void;
}

export interface ControllerChannelOptions {
  readonly nodeId: NodeId;
  /** The software version that this node sends in ApiVersions. */
  readonly softwareVersion: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The leader of the quorum as far as this node knows, -1 for none. */
  leaderId(): NodeId;
  /** The address of a controller; undefined if it is not known (yet). */
  nodeOf(id: NodeId): ControllerNode | undefined;
  /** Whether this process has a controller that is active. */
  isOwnActive(): boolean;
  connect(node: ControllerNode): RpcConnection;
}

/** A request that awaits its response. `isSent` means that it is in flight to a controller. */
interface Pending {
  readonly request: ChannelRequest;
  readonly deadlineMs: number;
  timer: Timer | null;
  isSent: boolean;
  /** Counts how often the request was sent, so that responses to earlier attempts are ignored. */
  attempt: number;
}

/**
 * Sends requests to the active controller over one connection. If the connection drops or the node is not the leader, a
 * request is retried against the current leader until it times out. A request may therefore be executed twice, as in
 * Apache Kafka. If this node is the leader, its controller is called directly.
 */
export class ControllerChannel {
  readonly #options: ControllerChannelOptions;
  readonly #retryTimer: RetryTimer;
  /** In arrival order. */
  readonly #pending = new Set<Pending>();
  #bytes = 0;
  #inFlight = 0;
  #connection: ControllerConnection | null = null;
  #isClosed = false;

  constructor(options: ControllerChannelOptions) {
    this.#options = options;
    this.#retryTimer = new RetryTimer(options.clock, options.random, () => this.#pump());
  }

  get size(): number {
    return this.#pending.size;
  }

  send(request: ChannelRequest): void {
    if (this.#isClosed || this.#pending.size >= limits.requests || this.#bytes + request.bytes > limits.requestBytes) {
      request.done({ kind: 'refused' });
      return;
    }
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + request.timeoutMs;
    const pending: Pending = { request, deadlineMs, timer: null, isSent: false, attempt: 0 };
    pending.timer = clock.schedule(request.timeoutMs, () => this.#finish(pending, { kind: 'timed-out' }));
    this.#pending.add(pending);
    this.#bytes += request.bytes;
    this.#pump();
  }

  /** If the leader has changed, resends in-flight requests to the new leader without waiting for their timeouts. */
  leaderChanged(): void {
    const connection = this.#connection;
    if (connection !== null && this.#options.leaderId() !== connection.node.id) this.#disconnect();
    this.#retryTimer.reset();
    this.#pump();
  }

  /** Refuses all waiting and later requests. */
  close(): void {
    this.#isClosed = true;
    this.#retryTimer.reset();
    this.#disconnect();
    for (const pending of [...this.#pending]) this.#finish(pending, { kind: 'refused' });
  }

  #pump(): void {
    if (this.#isClosed || this.#pending.size === 0 || this.#retryTimer.isWaiting) return;
    if (this.#options.isOwnActive()) {
      this.#disconnect();
      for (const pending of this.#pending) if (!pending.isSent) this.#sendLocally(pending);
      return;
    }
    const connection = this.#connectionToLeader();
    if (connection === null) this.#retryTimer.start();
    else if (connection.isReady) this.#sendAll(connection);
  }

  #connectionToLeader(): ControllerConnection | null {
    const { nodeId, logger } = this.#options;
    const leaderId = this.#options.leaderId();
    if (this.#connection?.node.id === leaderId) return this.#connection;
    this.#disconnect();
    // There is no leader, or this node is the leader but its controller is not active.
    if (leaderId === -1 || leaderId === nodeId) return null;
    const node = this.#options.nodeOf(leaderId);
    if (node === undefined) return null;
    logger.debug({ controller: node }, 'connecting to the active controller');
    const rpc = this.#options.connect(node);
    const connection = new ControllerConnection(node, rpc, this.#options.softwareVersion);
    this.#connection = connection;
    connection.negotiate((isDone) => {
      if (this.#connection !== connection) return;
      if (isDone) this.#pump();
      else this.#retryElsewhere();
    });
    return this.#connection === connection ? connection : null;
  }

  #sendAll(connection: ControllerConnection): void {
    for (const pending of [...this.#pending]) {
      if (this.#inFlight >= limits.inFlight || this.#connection !== connection) return;
      if (!pending.isSent && this.#pending.has(pending)) this.#sendOne(connection, pending);
    }
  }

  #sendOne(connection: ControllerConnection, pending: Pending): void {
    const { request } = pending;
    const version = connection.versionOf(request.apiKey, request.minVersion, request.maxVersion);
    if (version < 0) {
      this.#finish(pending, { kind: 'unsupported' });
      return;
    }
    const attempt = this.#beginAttempt(pending);
    this.#inFlight += 1;
    const remainingMs = Math.max(1, pending.deadlineMs - this.#options.clock.monotonicMs());
    connection.rpc.send(
      request.apiKey,
      version,
      request.encode(version),
      Math.min(limits.attemptMs, remainingMs),
      (body) => {
        // Requests on an abandoned connection no longer count as in flight.
        if (this.#connection !== connection) return;
        this.#inFlight -= 1;
        if (body === null) this.#retryElsewhere();
        else this.#onResponse(pending, attempt, version, body, false);
      },
    );
  }

  #sendLocally(pending: Pending): void {
    const attempt = this.#beginAttempt(pending);
    pending.request.askOwn((version, body) => {
      if (body !== null) this.#onResponse(pending, attempt, version, body, true);
      else if (attempt === pending.attempt) this.#finish(pending, { kind: 'malformed' });
    });
  }

  #beginAttempt(pending: Pending): number {
    pending.isSent = true;
    pending.attempt += 1;
    return pending.attempt;
  }

  #onResponse(pending: Pending, attempt: number, version: number, body: Uint8Array, isOwn: boolean): void {
    const isAwaited = this.#pending.has(pending) && pending.attempt === attempt;
    if (isAwaited && pending.request.isMisdirected(version, body, isOwn)) {
      pending.isSent = false;
      if (isOwn) this.#retryTimer.start();
      else this.#retryElsewhere();
      return;
    }
    this.#retryTimer.succeeded();
    if (isAwaited) this.#finish(pending, { kind: 'response', version, body, isOwn });
    this.#pump();
  }

  /** Closes the connection. Its requests are retried on the next one. */
  #retryElsewhere(): void {
    this.#disconnect();
    if (this.#pending.size > 0 && !this.#isClosed) this.#retryTimer.start();
  }

  #disconnect(): void {
    const connection = this.#connection;
    if (connection === null) return;
    this.#connection = null;
    this.#inFlight = 0;
    for (const pending of this.#pending) {
      pending.isSent = false;
      // Later responses to this attempt are ignored.
      pending.attempt += 1;
    }
    connection.rpc.close();
  }

  #finish(pending: Pending, outcome: ChannelOutcome): void {
    if (!this.#pending.delete(pending)) return;
    pending.timer?.cancel();
    this.#bytes -= pending.request.bytes;
    pending.request.done(outcome);
  }
}
