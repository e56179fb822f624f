import type { Offset } from '../base/brands.ts';

/** Receives controller events for metrics. */
export interface ControllerObserver {
  /** A response was sent to a request from a listener. */
  onResponse(apiKey: number, response: object): void;
  /** Records were written, or committed, up to this offset. */
  appended(endOffset: Offset): void;
  committed(highWatermark: Offset): void;
  resigned(): void;
  /** A request has arrived. The returned function runs its processing, and times it. */
  requestQueued(): (process: () => void) => void;
  /** A request could not be decided or written, because of an unexpected error. */
  failed(): void;
  leaderChanged(hasLeader: boolean): void;
}
