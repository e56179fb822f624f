import type { Releases, Sendable } from '#engine/base/transport.ts';
import type { ExchangePort } from '#engine/broker/request.ts';

/** Size and correlation id. */
const headBytes = 8;

/** One request, with its body and its outcome. */
export class ScenarioExchange implements ExchangePort {
  readonly bytes: Uint8Array;
  readonly chunk = -1;
  readonly start = 0;
  readonly end: number;
  readonly receivedAtMs = 0;
  readonly supportsSendfile = false;
  readonly isGone = false;
  overlapsKey = -1;
  isFromReplica = false;
  readonly #onResponse: (body: Uint8Array | null) => void;

  constructor(bytes: Uint8Array, onResponse: (body: Uint8Array | null) => void) {
    this.bytes = bytes;
    this.end = bytes.length;
    this.#onResponse = onResponse;
  }

  respond(parts: readonly Sendable[], releases?: Releases): void {
    const frame = Buffer.concat(parts as readonly Uint8Array[]);
    for (const release of releases ?? []) release?.();
    this.#onResponse(frame.subarray(headBytes));
  }

  abort(reason: string): void {
    throw new Error(`a request was given up: ${reason}`);
  }

  releaseRequest(): void {
    // The request gets a copy of the bytes.
  }
}
