import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Setup } from '../cluster/setup.ts';
import type { ProcessLife } from '../world/process-life.ts';
import type { World } from '../world/world.ts';
import type { GroupClient } from './group-client.ts';
import type { PartitionLeaders } from './partition-leaders.ts';
import type { ProcessConnections } from './process-connections.ts';

/** How a client process reaches brokers. */
export interface ClientAccess {
  readonly connections: Pick<ProcessConnections, 'findCoordinator' | 'send' | 'sleep'>;
  readonly leaders: Pick<PartitionLeaders, 'forget' | 'of' | 'termOf'>;
  readonly group: Pick<GroupClient, 'ask' | 'coordinator' | 'fetchOffsets' | 'find'>;
}

/** The environment of transactional clients: either complete brokers or only their transaction components. */
export interface TransactionWorld {
  readonly world: World;
  readonly setup: Pick<Setup, 'dataPartitions' | 'groupPartitions' | 'timeScale' | 'transactions'>;
  ways(life: ProcessLife, random: SeededRandom, clientId: string, groupId: string): ClientAccess;
  /** Called when a client process dies, which closes its connections. */
  processDied(life: ProcessLife): void;
  /**
   * Called before a transactional ID's first use. Some IDs get a producer ID whose epochs are nearly exhausted.
   *
   * @returns false if that write is still in doubt, in which case the ID cannot be used.
   */
  prepare(transactionalId: string): Promise<boolean>;
  /** Returns the term of this ID's coordinator, or -1 if it is unknown. */
  coordinatorTerm(transactionalId: string): number;
  /** Whether the node is known to be a stale coordinator for this ID. */
  isDeposed(transactionalId: string, nodeId: number): boolean;
  /** Moves the leadership of a partition to another node. */
  moveLeader(topic: string, partition: number): void;
}
