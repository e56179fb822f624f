/** The one way to call another thread (docs/internals/memory-and-threads.md). */
import { assert } from '../base/assert.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { FreshMap } from '../base/fresh-map.ts';
import { LinkError, MovedError } from './link-error.ts';

/** A request type. Requests and responses are plain data, and are copied in transit. */
export interface Service<Request, Response> {
  readonly name: string;
  /** Without a timeout, a request waits for as long as the other thread lives. */
  readonly timeoutMs?: number;
  /**
   * Until its timeout, a request waits for a thread that is not running, and is sent again to a thread that has
   * restarted. It may therefore be served more than once.
   */
  readonly isRetried?: boolean;
  /** Never set; it carries the types. */
  readonly types?: (request: Request) => Response;
}

/** A handler may fail with any error. The caller always gets a `LinkError`. */
export type LinkReply<Response> = (error: Error | null, response?: Response) => void;

export type LinkMessage =
  | { readonly kind: 'hello' | 'welcome' }
  | { readonly kind: 'request'; readonly id: number; readonly service: string; readonly request: unknown }
  | { readonly kind: 'notification'; readonly service: string; readonly request: unknown }
  | { readonly kind: 'response'; readonly id: number; readonly response: unknown }
  | { readonly kind: 'failed' | 'too-large'; readonly id: number; readonly message: string }
  | { readonly kind: 'moved'; readonly id: number; readonly shard: number }
  | { readonly kind: 'cancel'; readonly id: number };

export interface LinkOptions {
  readonly clock: Pick<Clock, 'schedule'>;
  /** Returns false if the message is too large. A message to a thread that is not running is lost. */
  readonly send: (message: LinkMessage) => boolean;
  /** Where responses to a dead thread can reach its successor, each start of a thread needs IDs of its own. */
  readonly firstId?: number;
  readonly maxPending?: number;
}

export interface Cancelable {
  /** The callback is not called afterwards, and the other thread is told to stop working on the request. */
  cancel(): void;
}

/** The response comes first here, so that a handler that cannot fail needs no adapter for each request. */
type Handler = (request: never, reply: (response: unknown, error?: Error | null) => void) => (() => void) | undefined;

/** Further requests fail immediately, because the other thread must be stuck or dead. */
const defaultMaxPending = 10_000;

class PendingCall implements Cancelable {
  readonly link: Link;
  readonly id: number;
  readonly done: LinkReply<never>;
  timer: Timer | undefined = undefined;
  /** The request, if its service is retried. */
  retried: LinkMessage | undefined = undefined;

  constructor(link: Link, id: number, done: LinkReply<never>) {
    this.link = link;
    this.id = id;
    this.done = done;
  }

  cancel(): void {
    this.link.cancel(this.id);
  }
}

/**
 * One end of a link between two threads, either of which may die and restart. Its owner passes the messages of the
 * other end to `receive`, in order.
 *
 *     new -> open <-> connected -> closed
 *
 * The ends find each other by a handshake, which `open` starts. An owner that supervises the other thread calls
 * `peerStarted` and `peerStopped` instead. Invariants:
 * - A request that is not canceled completes at most once, with its own response or a `LinkError`. It stays pending
 *   only while its service has no timeout, and the other thread neither responds nor is replaced.
 * - A thread never gets a response that was meant for its predecessor.
 */
export class Link {
  /** Called when the other end first connects, and after each of its restarts. */
  onConnected: () => void = () => {};
  private readonly clock: LinkOptions['clock'];
  private readonly send: LinkOptions['send'];
  private readonly maxPending: number;
  private readonly handlers = new Map<string, Handler>();
  private readonly pending = new FreshMap<number, PendingCall>();
  /** The functions that cancel the other end's unfinished requests, by ID. */
  private readonly serving = new FreshMap<number, () => void>();
  private state: 'new' | 'open' | 'connected' | 'closed' = 'new';
  private nextId: number;
  /** Increases whenever the other end's requests are abandoned, so that their late responses are dropped. */
  private peerEpoch = 0;

  constructor({ clock, send, firstId = 0, maxPending = defaultMaxPending }: LinkOptions) {
    this.clock = clock;
    this.send = send;
    this.nextId = firstId;
    this.maxPending = maxPending;
  }

  /** Announces this end to the other. Register all services first. */
  open(): void {
    if (this.state !== 'new') return;
    this.state = 'open';
    this.send({ kind: 'hello' });
  }

  /** `respond` calls `reply` once, immediately or later. The reply to a notification is discarded. */
  serve<Request, Response>(
    service: Service<Request, Response>,
    respond: (request: Request, reply: LinkReply<Response>) => void,
  ): void {
    this.handlers.set(service.name, (request, reply) => {
      respond(request, (error, response) => reply(response, error));
    });
  }

  /** Like `serve`, for an async handler. */
  serveAsync<Request, Response>(service: Service<Request, Response>, respond: (request: Request) => Promise<Response>) {
    this.serve(service, (request, reply) => respond(request).then((value) => reply(null, value), reply));
  }

  /** For a handler that cannot fail. The function that it returns is called if the caller cancels, times out or dies. */
  serveCancelable<Request, Response>(
    service: Service<Request, Response>,
    respond: (request: Request, reply: (response: Response) => void) => (() => void) | undefined,
  ): void {
    this.handlers.set(service.name, respond);
  }

  /** Calls `done` synchronously if the request cannot be sent. */
  ask<Request, Response>(service: Service<Request, Response>, request: Request, done: LinkReply<Response>): Cancelable {
    const { name, timeoutMs, isRetried = false } = service;
    assert(!isRetried || timeoutMs !== undefined, 'link: a service that is retried needs a timeout');
    const call = new PendingCall(this, this.nextId++, done);
    if (this.state === 'closed') done(new LinkError('closed'));
    else if (this.state !== 'connected' && !isRetried) done(new LinkError('not-running'));
    else if (this.pending.size >= this.maxPending) done(new LinkError('overloaded'));
    else {
      const message: LinkMessage = { kind: 'request', id: call.id, service: name, request };
      this.pending.set(call.id, call);
      if (isRetried) call.retried = message;
      if (timeoutMs !== undefined) this.startTimeout(call, timeoutMs);
      if (this.state === 'connected') this.sendRequest(call.id, message);
    }
    return call;
  }

  /** The promise form of `ask`. */
  call<Request, Response>(service: Service<Request, Response>, request: Request): Promise<Response> {
    return new Promise((resolve, reject) =>
      this.ask(service, request, (error, response) => (error === null ? resolve(response as Response) : reject(error))),
    );
  }

  /** Sends a request that has no response. It is lost if the other thread is not running. */
  notify<Request>(service: Service<Request, void>, request: Request): void {
    if (this.state !== 'closed') this.send({ kind: 'notification', service: service.name, request });
  }

  /** See `Cancelable`. */
  cancel(id: number): void {
    if (this.take(id) !== undefined && this.state === 'connected') this.send({ kind: 'cancel', id });
  }

  receive(message: LinkMessage): void {
    if (this.state === 'new' || this.state === 'closed') return;
    switch (message.kind) {
      case 'request':
        // A request that precedes the handshake fails at the other end, when the `hello` of this end arrives there.
        if (this.state === 'connected') this.respond(message.id, message.service, message.request);
        break;
      case 'response':
        this.take(message.id)?.done(null, message.response as never);
        break;
      case 'failed':
      case 'too-large':
        this.take(message.id)?.done(new LinkError(message.kind, message.message));
        break;
      case 'moved':
        this.take(message.id)?.done(new MovedError(message.shard));
        break;
      case 'cancel':
        this.stopServing(message.id);
        break;
      case 'notification':
        this.handlers.get(message.service)?.(message.request as never, () => {});
        break;
      case 'hello':
        this.send({ kind: 'welcome' });
        this.peerStarted();
        break;
      case 'welcome':
        if (this.state === 'open') this.peerStarted();
    }
  }

  /** A new thread runs at the other end. It knows nothing of the requests to and from its predecessor. */
  peerStarted(): void {
    if (this.state === 'closed') return;
    const calls = this.enter('connected');
    for (const [id, { retried }] of calls) {
      if (retried === undefined) this.take(id)?.done(new LinkError('died'));
      else if (this.pending.get(id) !== undefined) this.sendRequest(id, retried);
    }
    this.onConnected();
  }

  /** The thread at the other end has died, and has no successor yet. */
  peerStopped(): void {
    if (this.state === 'closed') return;
    for (const [id, { retried }] of this.enter('open')) {
      if (retried === undefined) this.take(id)?.done(new LinkError('died'));
    }
  }

  /** Fails all pending requests and all later ones, and stops responding. */
  close(): void {
    for (const [id] of this.enter('closed')) this.take(id)?.done(new LinkError('closed'));
  }

  /** Abandons the other end's requests. Returns this end's requests from before the change. */
  private enter(state: Link['state']): readonly (readonly [number, PendingCall])[] {
    const calls = this.pending.entries();
    this.state = state;
    this.peerEpoch += 1;
    for (const [id] of this.serving.entries()) this.stopServing(id);
    return calls;
  }

  private startTimeout(call: PendingCall, timeoutMs: number): void {
    call.timer = this.clock.schedule(timeoutMs, () => {
      call.timer = undefined;
      call.cancel();
      call.done(new LinkError('timeout'));
    });
  }

  private sendRequest(id: number, message: LinkMessage): void {
    if (!this.send(message)) this.take(id)?.done(new LinkError('too-large'));
  }

  private take(id: number): PendingCall | undefined {
    const call = this.pending.get(id);
    this.pending.delete(id);
    call?.timer?.cancel();
    return call;
  }

  private respond(id: number, service: string, request: unknown): void {
    const { peerEpoch } = this;
    let hasReplied = false;
    const reply = (response: unknown, error: Error | null = null): void => {
      hasReplied = true;
      if (peerEpoch !== this.peerEpoch) return;
      this.serving.delete(id);
      if (error instanceof MovedError) this.send({ kind: 'moved', id, shard: error.shard });
      else if (error !== null) this.send({ kind: 'failed', id, message: error.message });
      else if (!this.send({ kind: 'response', id, response })) {
        this.send({ kind: 'too-large', id, message: 'the response is too large' });
      }
    };
    const handler = this.handlers.get(service);
    if (handler === undefined) reply(undefined, new Error(`no handler for ${service}`));
    const cancel = handler?.(request as never, reply);
    if (cancel !== undefined && !hasReplied) this.serving.set(id, cancel);
  }

  private stopServing(id: number): void {
    const cancel = this.serving.get(id);
    this.serving.delete(id);
    cancel?.();
  }
}
