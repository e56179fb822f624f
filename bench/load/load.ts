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
  /** Requests a second of each connection; 0: as much as goes. */
  readonly rate: number;
}
