import { backoffDelayMs } from '../base/backoff.ts';
import type { Timer } from '../base/clock.ts';
import { rpcLimits } from '../base/limits.ts';
import type { RequestSender } from '../base/request-sender.ts';
import { type Call, closedByPeer, type OnResponse, PeerConnection, type RpcClientOptions } from './peer-connection.ts';

/** Every restart of a node causes these failures, so they are no warnings. */
const peerHasStopped = new RegExp(`ECONNREFUSED|ECONNRESET|EPIPE|^${closedByPeer}$`);

/**
 * Sends pipelined requests to one node over one connection, and receives the responses in order. It connects and
 * reconnects on demand, with a backoff after failures. Each connection resolves the host name again. Callers must know
 * which versions the node supports.
 */
export class RpcClient implements RequestSender {
  readonly #options: RpcClientOptions;
  #connection: PeerConnection | null = null;
  /** Requests that are waiting for the connection or for the reconnect backoff. */
  #queue = new Set<Call>();
  #retry: Timer | null = null;
  /**
   * The connection timeout. Without it, the kernel would retry an unreachable host for minutes, at growing intervals.
   */
  #setupTimer: Timer | null = null;
  #failures = 0;
  #isClosed = false;

  constructor(options: RpcClientOptions) {
    this.#options = options;
  }

  /**
   * Sends `body` with a header. The callback is called once, and never within this call. It gets null if the connection
   * drops or is refused, the response is too large or belongs to another request, or `timeoutMs` passes. A timeout ends
   * the connection and all requests after this one, because responses come in order.
   */
  send(apiKey: number, version: number, body: Uint8Array, timeoutMs: number, onResponse: OnResponse): void {
    const { clock } = this.#options;
    const isFull = this.#queue.size + (this.#connection?.size ?? 0) >= rpcLimits.pendingRequests;
    if (this.#isClosed || isFull) {
      if (!this.#isClosed) this.#options.failures?.failed('too many requests are waiting for a response');
      clock.schedule(0, () => onResponse(null));
      return;
    }
    const timer = clock.schedule(timeoutMs, () => this.#timedOut(call));
    const call: Call = { apiKey, version, body, onResponse, timer };
    if (this.#connection?.isExpired === true) {
      this.#connection.drop();
      this.#connection = null;
    }
    if (this.#connection?.isOpen === true) {
      this.#connection.send(call);
      return;
    }
    this.#queue.add(call);
    if (this.#connection === null && this.#retry === null) this.#connect();
  }

  /** A response suggests that the peer is another node, so the connection is replaced soon, without failing a request. */
  suspectPeer(): void {
    this.#connection?.limitAge(rpcLimits.suspectedMaxAgeMs);
  }

  /** Keeps the last response valid until the returned function is called. */
  keepResponse(): (() => void) | undefined {
    return this.#connection?.keepResponse();
  }

  /** Takes over the allocated memory of the response that is being handled. The returned function releases it. */
  takeResponse(): (() => void) | undefined {
    return this.#connection?.takeResponse();
  }

  /** Requests in flight complete with null. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#retry?.cancel();
    this.#retry = null;
    this.#setupTimer?.cancel();
    const connection = this.#connection;
    this.#connection = null;
    connection?.drop();
    this.#failCalls([...this.#takeQueue(), ...(connection?.takePending() ?? [])]);
  }

  #connect(): void {
    const connection: PeerConnection = new PeerConnection(this.#options, {
      opened: () => {
        this.#setupTimer?.cancel();
        for (const call of this.#takeQueue()) connection.send(call);
      },
      onResponse: (call, response) => {
        this.#failures = 0;
        this.#options.failures?.succeeded();
        call.timer.cancel();
        call.onResponse(response);
      },
      lost: (reason) => this.#lost(connection, reason),
    });
    this.#connection = connection;
    connection.open();
    this.#setupTimer?.cancel();
    this.#setupTimer = this.#options.clock.schedule(rpcLimits.connectMs, () => {
      if (connection.isOpen || this.#connection !== connection) return;
      connection.drop();
      this.#lost(connection, `the connection was not ready within ${rpcLimits.connectMs} ms`);
    });
  }

  #lost(connection: PeerConnection, reason: string): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.#backOff();
    const pending = connection.takePending();
    // A peer may close an idle connection.
    const isRoutine = peerHasStopped.test(reason);
    if (!isRoutine || !connection.isOpen || pending.length > 0) {
      this.#options.failures?.failed(reason, isRoutine ? 'info' : 'warn');
    }
    this.#failCalls(connection.isOpen ? pending : [...pending, ...this.#takeQueue()]);
  }

  /** Reconnects immediately if the peer has responded since the last failure. */
  #backOff(): void {
    const { reconnectBackoffMs, reconnectBackoffMaxMs } = rpcLimits;
    const delayMs =
      this.#failures === 0 ? 0 : backoffDelayMs(reconnectBackoffMs, reconnectBackoffMaxMs, this.#failures - 1);
    this.#failures++;
    this.#retry = this.#options.clock.schedule(delayMs, () => {
      this.#retry = null;
      if (this.#queue.size > 0) this.#connect();
    });
  }

  #timedOut(call: Call): void {
    if (this.#queue.delete(call)) {
      this.#options.failures?.failed('the request timed out before there was a connection', 'info');
      call.onResponse(null);
      return;
    }
    const connection = this.#connection;
    if (connection === null || !connection.has(call)) return;
    connection.drop();
    this.#lost(connection, 'the request timed out');
  }

  #takeQueue(): Call[] {
    const calls = [...this.#queue];
    this.#queue.clear();
    return calls;
  }

  #failCalls(calls: readonly Call[]): void {
    for (const call of calls) call.timer.cancel();
    for (const call of calls) call.onResponse(null);
  }
}
