import type { BatchShape } from './batches.ts';

/** The parameters of a produce or fetch load. */
export interface Load {
  readonly isFetch: boolean;
  readonly batch: BatchShape;
  readonly connections: number;
  readonly inFlight: number;
  readonly partitions: number;
  readonly acks: number;
  readonly topicConfigs: Readonly<Record<string, string>>;
  /** Requests per second per connection, or 0 for no limit. */
  readonly rate: number;
}
