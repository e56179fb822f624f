/** RPC between a shard and the remote thread. Either side may crash and restart independently. */

/** A request type. Requests and responses are plain data, and are copied in transit. */
export interface Service<Request, Response> {
  readonly name: string;
  /** Never set; it carries the types. */
  readonly types?: (request: Request) => Response;
}

/** A request failed because the other side is not running, has restarted or has thrown an error. */
export class LinkError extends Error {}

/** The request is about a replica that another shard owns. It has had no effect. */
export class MovedError extends LinkError {
  readonly shard: number;

  constructor(shard: number) {
    super(`shard ${shard} owns the replica`);
    this.shard = shard;
  }
}

export type LinkReply<Response> = (error: Error | null, response?: Response) => void;

export type LinkMessage =
  | { readonly kind: 'hello' | 'welcome' }
  | { readonly kind: 'ask'; readonly id: string; readonly service: string; readonly request: unknown }
  | { readonly kind: 'moved'; readonly id: string; readonly shard: number }
  | { readonly kind: 'response'; readonly id: string; readonly failure: string | null; readonly response: unknown };

/** Further requests fail immediately, because the other side must be stuck or dead. */
const maxPending = 10_000;

/**
 * One end of the link. Its owner passes the messages of the other end to `receive`, in order. Messages to a thread that
 * is not running are lost.
 *
 *     new -> open -> connected -> closed
 *
 * When the other end restarts, all pending requests fail and the link is connected again. Every request completes
 * exactly once, unless the other end is dead and never restarted.
 */
export class Link {
  /** Called when the other end first connects, and after each of its restarts. */
  onConnected: () => void = () => {};
  private readonly send: (message: LinkMessage) => void;
  private readonly incarnation: string;
  private readonly services = new Map<string, (request: never, reply: LinkReply<unknown>) => void>();
  private readonly pending = new Map<string, LinkReply<never>>();
  private requestCount = 0;
  private isOpen = false;
  private isUp = false;

  /** `incarnation` is unique for each start of this end, so that responses to an earlier incarnation are ignored. */
  constructor(incarnation: string, send: (message: LinkMessage) => void) {
    this.incarnation = incarnation;
    this.send = send;
  }

  get isConnected(): boolean {
    return this.isUp;
  }

  /** Announces this end to the other. Call it once, after registering all services. */
  open(): void {
    this.isOpen = true;
    this.send({ kind: 'hello' });
  }

  /** `respond` calls `reply` once, immediately or later. */
  serve<Request, Response>(
    service: Service<Request, Response>,
    respond: (request: Request, reply: LinkReply<Response>) => void,
  ): void {
    this.services.set(service.name, respond);
  }

  /** Like `serve`, for an async handler. */
  serveAsync<Request, Response>(service: Service<Request, Response>, respond: (request: Request) => Promise<Response>) {
    this.serve(service, (request, reply) => void respond(request).then((value) => reply(null, value), reply));
  }

  /** Calls `done` exactly once, synchronously if the other end is not running. There is no timeout. */
  ask<Request, Response>(service: Service<Request, Response>, request: Request, done: LinkReply<Response>): void {
    if (!this.isUp) done(new LinkError('the other thread has not started yet'));
    else if (this.pending.size >= maxPending) done(new LinkError('the other thread does not respond'));
    else {
      const id = `${this.incarnation}/${this.requestCount++}`;
      this.pending.set(id, done);
      this.send({ kind: 'ask', id, service: service.name, request });
    }
  }

  /** The promise form of `ask`. */
  call<Request, Response>(service: Service<Request, Response>, request: Request): Promise<Response> {
    return new Promise((resolve, reject) =>
      this.ask(service, request, (error, response) => (error === null ? resolve(response as Response) : reject(error))),
    );
  }

  receive(message: LinkMessage): void {
    // Requests that arrive before `open` are dropped. The other end fails them when it gets the `hello` of this one.
    if (!this.isOpen) return;
    if (message.kind === 'ask') {
      this.respond(message.id, message.service, message.request);
    } else if (message.kind === 'response' || message.kind === 'moved') {
      const done = this.pending.get(message.id);
      this.pending.delete(message.id);
      if (message.kind === 'moved') done?.(new MovedError(message.shard));
      else done?.(message.failure === null ? null : new LinkError(message.failure), message.response as never);
    } else if (message.kind === 'hello' || !this.isUp) {
      if (message.kind === 'hello') this.send({ kind: 'welcome' });
      this.fail('the other thread has restarted');
      this.isUp = true;
      this.onConnected();
    }
  }

  /** Fails all requests in flight and all later ones, and stops responding. */
  close(): void {
    this.isOpen = false;
    this.fail('the broker is stopping');
  }

  private fail(reason: string): void {
    this.isUp = false;
    const lost = [...this.pending.values()];
    this.pending.clear();
    for (const done of lost) done(new LinkError(reason));
  }

  private respond(id: string, service: string, request: unknown): void {
    const reply: LinkReply<unknown> = (error, response) =>
      this.send(
        error instanceof MovedError
          ? { kind: 'moved', id, shard: error.shard }
          : { kind: 'response', id, failure: error?.message ?? null, response },
      );
    const respond = this.services.get(service);
    if (respond === undefined) reply(new LinkError(`no handler for ${service}`));
    else respond(request as never, reply);
  }
}
