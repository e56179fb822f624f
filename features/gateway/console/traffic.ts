/** A broker's traffic over a few seconds, for charts. Rates are per second, and times are in milliseconds. */
export interface TrafficSample {
  readonly atMs: number;
  readonly recordsIn: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly requests: number;
  readonly produceP50: number;
  readonly produceP99: number;
  readonly fetchP99: number;
}
