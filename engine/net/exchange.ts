import { limits } from '../base/limits.ts';
import type { HeldRequest, Releases, Sendable } from '../base/transport.ts';
import { emptyBytes } from '../protocol/types.ts';
import type { Connection } from './connection.ts';
import type { IngressBlock } from './ingress-memory.ts';
import { likelyClient } from './likely-sender.ts';

const noParts: readonly Uint8Array[] = [];

/** One request and its response. It is created when the frame is complete. Responses are sent in request order. */
export class Exchange {
  readonly connection: Connection;
  /** The block that holds the frame. `releaseRequest` drops the reference, after which the frame cannot be read. */
  private block: IngressBlock | undefined;
  bytes: Uint8Array;
  /** The arena's chunk that holds the frame, or -1 if it is on the heap. */
  readonly chunk: number;
  /** Positions in `bytes` of the first byte after the size field, and after the frame. */
  readonly start: number;
  readonly end: number;
  readonly receivedAtMs: number;
  /** Set when the request is started: its API, its version, and the time. */
  apiKey = -1;
  apiVersion = -1;
  startedAtMs = 0;
  /** Set for the few requests whose phases are timed. */
  phases: { nowMs(): number; startedMs: number; handledMs: number; respondedMs: number } | undefined = undefined;
  /** Set if the request belongs to a private API: metrics count it under this key. */
  privateMetricKey: number | undefined = undefined;
  /** Whether this is a follower's Fetch rather than a consumer's. */
  isFromReplica = false;
  /** Set by the dispatcher: requests of this API may start before this one has completed; -1: none. */
  overlapsKey = -1;
  responded = false;
  /** The request's weight towards `queued.max.requests`, set when it starts. */
  weight = 0;
  parts: readonly Sendable[] | undefined;
  releases: Releases | undefined;
  /** The parts of its response that are on the heap. */
  heapParts = noParts;

  constructor(connection: Connection, block: IngressBlock, start: number, end: number, receivedAtMs: number) {
    this.connection = connection;
    this.block = block;
    this.bytes = block.bytes;
    this.chunk = block.chunk;
    this.start = start;
    this.end = end;
    this.receivedAtMs = receivedAtMs;
    block.hold();
  }

  /** Whether the response may contain file regions. */
  get supportsSendfile(): boolean {
    return this.connection.transport.writeFile !== undefined;
  }

  get isGone(): boolean {
    return this.connection.isClosed;
  }

  /** Keeps the request's bytes valid beyond the response, until the returned function is called. */
  retainRequest(): () => void {
    const { block } = this;
    block?.hold();
    return () => block?.release();
  }

  /** Releases the request's bytes. If it has no response yet, the request counts as waiting from then on. */
  releaseRequest(): void {
    if (this.block === undefined) return;
    this.block.release();
    this.block = undefined;
    this.bytes = emptyBytes;
    if (this.weight > 0) this.setWeight(limits.waitingRequestWeight);
  }

  /**
   * Responds with `parts`. A part must not change until the release callback at its index, if any, is called. That
   * happens once, when the part is sent or the connection closes. With no parts, as for acks=0, nothing is sent.
   */
  respond(parts: readonly Sendable[], releases?: Releases): void {
    this.finish();
    if (this.connection.isClosed) {
      if (releases !== undefined) for (const release of releases) release?.();
      return;
    }
    this.parts = parts;
    this.releases = releases;
    this.heapParts = parts.filter(
      (part, index): part is Uint8Array => releases?.[index] === undefined && isOnHeap(part),
    );
    this.connection.replyReady(this);
  }

  /** Mutes the connection for the throttle time of a quota violation. */
  throttle(forMs: number, held?: HeldRequest): void {
    if (forMs > 0) this.connection.throttled(forMs, held);
  }

  prioritize(): void {
    this.connection.transport.prioritize?.();
  }

  /** Closes the connection, because there is no sensible response to what the peer sent. */
  abort(reason: string): void {
    this.finish();
    const client = this.apiKey < 0 ? undefined : likelyClient(this.apiKey, this.apiVersion);
    this.connection.refuse(client === undefined ? reason : `${reason}: most likely ${client}`);
  }

  /** Closes the connection for a routine reason, which is not the peer's fault. */
  drop(reason: string): void {
    this.finish();
    this.connection.destroy(reason);
  }

  private finish(): void {
    this.responded = true;
    if (this.phases !== undefined) this.phases.respondedMs = this.phases.nowMs();
    if (this.weight > 0) this.setWeight(0);
    this.releaseRequest();
  }

  private setWeight(weight: number): void {
    this.connection.onWeightReduced(this.weight - weight);
    this.weight = weight;
  }
}

function isOnHeap(part: Sendable): boolean {
  return part instanceof Uint8Array && part.buffer instanceof ArrayBuffer;
}
