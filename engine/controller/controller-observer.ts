import type { Offset } from '../base/brands.ts';

/** Gets events of the controller, which metrics count and time. */
export interface ControllerObserver {
  /** A request from a listener was answered. */
  onResponse(apiKey: number, response: object): void;
  /** Records were written, or committed, up to this offset. */
  appended(endOffset: Offset): void;
  committed(highWatermark: Offset): void;
  resigned(): void;
}
