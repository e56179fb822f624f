import type { NodeId } from '../../base/brands.ts';
import type { Slices } from '../../base/slices.ts';
import type { FetcherSettings, LeaderConnection } from '../fetcher.ts';

/** What a shard's replicas need to sleep. */
export interface SleepOptions {
  slices(): Slices;
  /** A new connection, whose responses stay valid while later ones come. */
  connectionTo(leader: NodeId): LeaderConnection;
  /** The epoch of the broker's registration; -1 if it has none. */
  brokerEpochOf(id: NodeId): number;
  settings(): FetcherSettings;
}
