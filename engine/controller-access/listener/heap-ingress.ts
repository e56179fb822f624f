import { controllerListenerLimits, limits } from '../../base/limits.ts';
import type { IngressMemory } from '../../net/ingress-memory.ts';

const noChunk = -1;

/**
 * Heap buffers for controller requests, which are too few and small to justify an arena. Only the shared receive buffer
 * is permanent. Each request has its own buffer, which grows as bytes arrive and counts against a common budget.
 */
export class HeapIngress implements IngressMemory {
  readonly bytes = new Uint8Array(limits.sharedLandingBytes);
  readonly receiveStart = 0;
  readonly landingBytes: number = limits.sharedLandingBytes;
  readonly largestChunkBytes = 0;
  private readonly budgetBytes: number;
  private readonly requestTurn: () => void;
  private usedBytes = 0;
  private wasFreed = false;
  private waiting: (() => void)[] = [];

  constructor(budgetBytes: number, requestTurn: () => void) {
    this.budgetBytes = budgetBytes > 0 ? budgetBytes : controllerListenerLimits.requestBytes;
    this.requestTurn = requestTurn;
  }

  /** Bytes of received but unhandled requests. */
  get usedHeapBytes(): number {
    return this.usedBytes;
  }

  /** Whether a connection waits for memory that others hold. */
  get isShort(): boolean {
    return this.waiting.length > 0;
  }

  allocate(): number {
    return noChunk;
  }

  release(): void {}

  isExclusive(): boolean {
    return false;
  }

  startOf(): number {
    return 0;
  }

  sizeOf(): number {
    return 0;
  }

  /** Grants memory while anything is left, so that one request larger than the budget can still pass. */
  reserveHeap(bytes: number): boolean {
    if (this.usedBytes >= this.budgetBytes) return false;
    this.usedBytes += bytes;
    return true;
  }

  unreserveHeap(bytes: number): void {
    this.usedBytes -= bytes;
    this.wasFreed = true;
    if (this.waiting.length > 0) this.requestTurn();
  }

  whenFreed(retry: () => void): void {
    this.waiting.push(retry);
  }

  countCopied(_bytes: number): void {
    // Copies in the controller do not count towards the brokers' metric.
  }

  /** Resumes the connections that are waiting for memory, if any was freed. */
  retryWaiting(): void {
    if (!this.wasFreed || this.waiting.length === 0) return;
    this.wasFreed = false;
    const waiting = this.waiting;
    this.waiting = [];
    for (const retry of waiting) retry();
  }
}
