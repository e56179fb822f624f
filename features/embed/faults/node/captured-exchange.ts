import { assert } from '#engine/base/assert.ts';
import type { Releases, Sendable } from '#engine/base/transport.ts';
import type { ExchangePort } from '#engine/broker/request.ts';

/** A request whose handler runs as usual, but whose response goes to `onResponse` instead of the client. */
export class CapturedExchange implements ExchangePort {
  readonly bytes: Uint8Array;
  readonly chunk = -1;
  readonly start = 0;
  readonly end: number;
  readonly receivedAtMs: number;
  readonly supportsSendfile = false;
  overlapsKey = -1;
  isFromReplica = false;
  injectedError: ExchangePort['injectedError'];
  private readonly outer: ExchangePort;
  private readonly onResponse: (frame: Uint8Array) => void;

  /** `onResponse` gets the whole frame, which is empty if the request has no response (acks=0). */
  constructor(outer: ExchangePort, body: Uint8Array, onResponse: (frame: Uint8Array) => void) {
    this.outer = outer;
    this.bytes = body;
    this.end = body.length;
    this.receivedAtMs = outer.receivedAtMs;
    this.onResponse = onResponse;
  }

  get isGone(): boolean {
    return this.outer.isGone;
  }

  respond(parts: readonly Sendable[], releases?: Releases): void {
    assert(
      parts.every((part) => part instanceof Uint8Array),
      'a captured response has no file regions',
    );
    const frame = new Uint8Array(Buffer.concat(parts as readonly Uint8Array[]));
    for (const release of releases ?? []) release?.();
    this.onResponse(frame);
  }

  abort(reason: string): void {
    this.outer.abort(reason);
  }

  throttle(forMs: number): void {
    this.outer.throttle?.(forMs);
  }

  releaseRequest(): void {
    this.outer.releaseRequest();
  }
}
