import { AsyncLocalStorage } from 'node:async_hooks';

const current = new AsyncLocalStorage<Caller>();

/** The caller of a request, until the response is sent. */
export class Caller {
  /** The `Authorization` header of the request. */
  readonly authorization: string | null;
  /** The IP address that the request came from; null if the caller has disconnected. */
  readonly address: string | null;
  /** The same for all requests of an authenticated user, whatever the password or token; otherwise null. */
  user: string | null = null;
  /** Brokers have denied a part of the request, although its status may be 200. */
  isDenied = false;
  readonly #used = new Map<object, () => void>();

  constructor(authorization: string | null, address: string | null = null) {
    this.authorization = authorization;
    this.address = address;
  }

  /**
   * The key for fair sharing of the gateway's resources. IPv6 addresses are grouped by /64, which one machine can own.
   */
  get owner(): string {
    return this.user ?? (this.address ?? '').split(':').slice(0, 4).join(':');
  }

  /** The caller of the current request. */
  static get current(): Caller | undefined {
    return current.getStore();
  }

  run<HttpHandler>(work: () => HttpHandler): HttpHandler {
    return current.run(this, work);
  }

  /**
   * Registers that the request uses `thing`, and returns true the first time. `free` is called when the response is
   * sent.
   */
  uses(thing: object, free: () => void): boolean {
    if (this.#used.has(thing)) return false;
    this.#used.set(thing, free);
    return true;
  }

  onResponse(): void {
    for (const free of this.#used.values()) free();
    this.#used.clear();
  }
}
