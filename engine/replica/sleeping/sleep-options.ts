import type { NodeId } from '../../base/brands.ts';
import type { Slices } from '../../base/slices.ts';
import type { FetcherSettings, LeaderConnection } from '../following/fetcher-options.ts';

/** What a shard's replicas need to sleep. */
export interface SleepOptions {
  slices(): Slices;
  /** Opens a connection whose response buffers stay valid after later responses arrive. */
  connectionTo(leader: NodeId): LeaderConnection;
  /** The broker's epoch; -1 if it is not registered. */
  brokerEpochOf(id: NodeId): number;
  settings(): FetcherSettings;
}
