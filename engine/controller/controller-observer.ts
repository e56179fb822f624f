import type { Offset } from '../base/brands.ts';

/** Gets events of the controller, which metrics count and time. */
export interface ControllerObserver {
  /** A response was sent to a request from a listener. */
  onResponse(apiKey: number, response: object): void;
  /** Records were written, or committed, up to this offset. */
  appended(endOffset: Offset): void;
  committed(highWatermark: Offset): void;
  resigned(): void;
}
