import type { DirectoryId, NodeId } from '../base/brands.ts';
import type { Random } from '../base/random.ts';
import { defaultReplicaCount } from '../base/replication-factor.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import type { BrokerState } from '../metadata/image/states.ts';
import { directoryId } from '../protocol/uuid.ts';

/** Whether a broker may be in an ISR and lead. */
export function isActive(broker: BrokerState | undefined): boolean {
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

/**
 * The directory that a broker uses for a new replica (KIP-858): its only one, or one that the broker chooses and
 * reports.
 */
export function defaultDirectory(broker: BrokerState | undefined): DirectoryId {
  if (broker === undefined) return directoryId.unassigned;
  // The broker registered before brokers reported their directories.
  if (broker.logDirs.length === 0) return directoryId.migrating;
  return broker.logDirs.length === 1 ? broker.logDirs[0] : directoryId.unassigned;
}

/** Whether a replica in that directory can be served. A directory that is not decided yet counts as online. */
export function hasOnlineDirectory(broker: BrokerState | undefined, directory: DirectoryId): boolean {
  if (broker === undefined || directory === directoryId.lost) return false;
  if (directory === directoryId.unassigned || directory === directoryId.migrating) return true;
  return broker.logDirs.length === 0 || broker.logDirs.includes(directory);
}

/** The broker fields that replica placement needs. */
type PlaceableBroker = Pick<
  BrokerState,
  'id' | 'rack' | 'fenced' | 'inControlledShutdown' | 'logDirs' | 'cordonedLogDirs'
>;

/** Implemented by the metadata image. */
export interface PlaceableBrokers {
  brokers(): Iterable<readonly [NodeId, PlaceableBroker]>;
}

/** The replica assignments of new partitions, or the reason why placement failed. */
export type Placement = { readonly assignments: readonly (readonly NodeId[])[] } | { readonly problem: string };

/** A round robin that reshuffles after each cycle, so that the same items are not always paired. */
class RoundRobin<T> {
  readonly #items: T[];
  readonly #random: Random;
  #next = 0;

  constructor(items: readonly T[], random: Random) {
    this.#items = [...items];
    this.#random = random;
  }

  next(): T[] {
    const first = this.#advance();
    return [...this.#items.slice(first), ...this.#items.slice(0, first)];
  }

  /** Like `next`, but returns only the first item. */
  nextFirst(): T {
    return this.#items[this.#advance()];
  }

  /** Returns the index of the item whose turn it is. */
  #advance(): number {
    if (this.#next === 0) this.#shuffle();
    const first = this.#next;
    this.#next = first + 1 < this.#items.length ? first + 1 : 0;
    return first;
  }

  #shuffle(): void {
    const items = this.#items;
    for (let end = items.length; end > 1; end--) {
      const taken = this.#random.below(end);
      [items[end - 1], items[taken]] = [items[taken], items[end - 1]];
    }
  }
}

interface Rack {
  readonly canLead: boolean;
  /** Unfenced brokers rotate separately as leaders and as followers, so that both roles are spread evenly. */
  readonly leading: RoundRobin<NodeId>;
  readonly following: RoundRobin<NodeId>;
  readonly fenced: RoundRobin<NodeId>;
}

/**
 * Spreads replicas over racks, then over brokers. The racks take turns, and the brokers within each rack, so leaders
 * are spread too. Fenced brokers are used only when a rack has no unfenced one left, and never for the first replica.
 */
export function placeReplicas(
  image: PlaceableBrokers,
  partitions: number,
  replicationFactor: number,
  random: Random,
): Placement {
  const usable = [...image.brokers()].map(([, broker]) => broker).filter(acceptsReplicas);
  if (!usable.some((broker) => !broker.fenced)) {
    return { problem: 'All brokers are currently fenced, or have all their log directories cordoned.' };
  }
  if (replicationFactor > usable.length) {
    return {
      problem:
        `The target replication factor of ${replicationFactor} cannot be reached because only ${usable.length} ` +
        'broker(s) are registered or some brokers have all their log directories cordoned.',
    };
  }
  const inRacks = racksOf(usable, random);
  const racks = new RoundRobin(inRacks, random);
  const isPlain = replicationFactor === 1 && inRacks.every(({ canLead }) => canLead);
  if (isPlain) return { assignments: placeSingle(racks, partitions) };
  return { assignments: Array.from({ length: partitions }, () => placeOne(racks.next(), replicationFactor)) };
}

/**
 * As `placeReplicas`, with a replica on each broker up to three. A broker in controlled shutdown counts as fenced, or a
 * topic that is created during a restart would keep fewer replicas.
 */
export function placeDefaultReplicas(image: PlaceableBrokers, partitions: number, random: Random): Placement {
  const usable = [...image.brokers()]
    .filter(([, broker]) => !isCordoned(broker))
    .map(([id, broker]) => [id, { ...broker, fenced: broker.fenced || broker.inControlledShutdown }] as const);
  return placeReplicas({ brokers: () => usable }, partitions, defaultReplicaCount(usable.length), random);
}

/** Gives the same result as `placeOne` for single replicas, but with one list for each broker, to save memory. */
function placeSingle(racks: RoundRobin<Rack>, partitions: number): (readonly NodeId[])[] {
  const lists = new Map<NodeId, readonly NodeId[]>();
  const assignments: (readonly NodeId[])[] = [];
  for (let i = 0; i < partitions; i++) {
    const id = racks.nextFirst().leading.nextFirst();
    let list = lists.get(id);
    if (list === undefined) lists.set(id, (list = [id]));
    assignments.push(list);
  }
  return assignments;
}

function acceptsReplicas(broker: PlaceableBroker): boolean {
  // A broker in controlled shutdown gets no new replicas. Once fenced it is usable again, because it may be restarting.
  if (broker.inControlledShutdown && !broker.fenced) return false;
  return !isCordoned(broker);
}

/** Whether all of the broker's log directories are cordoned. */
export function isCordoned({ logDirs, cordonedLogDirs }: PlaceableBroker): boolean {
  const cordoned = new Set(cordonedLogDirs);
  return logDirs.length > 0 && logDirs.every((dir) => cordoned.has(dir));
}

function racksOf(brokers: readonly PlaceableBroker[], random: Random): Rack[] {
  const names = new Set(brokers.map(({ rack }) => rack));
  return [...names].map((name) => {
    const inRack = brokers.filter(({ rack }) => rack === name);
    const ids = (fenced: boolean) => inRack.filter((broker) => broker.fenced === fenced).map(({ id }) => id);
    const unfenced = ids(false);
    return {
      canLead: unfenced.length > 0,
      leading: new RoundRobin(unfenced, random),
      following: new RoundRobin(unfenced, random),
      fenced: new RoundRobin(ids(true), random),
    };
  });
}

function placeOne(racks: Rack[], replicationFactor: number): NodeId[] {
  const leader = racks.findIndex(({ canLead }) => canLead);
  const [first] = racks.splice(leader, 1);
  // Racks that get no replica do not advance their rotation.
  const others = racks.slice(0, replicationFactor - 1);
  const rows = [first.leading.next().concat(first.fenced.next())];
  for (const { following, fenced } of others) rows.push(following.next().concat(fenced.next()));
  const replicas: NodeId[] = [];
  for (let depth = 0; replicas.length < replicationFactor; depth++) {
    for (const row of rows) {
      if (depth < row.length && replicas.length < replicationFactor) replicas.push(row[depth]);
    }
  }
  return replicas;
}

/**
 * Validates a manual replica assignment, and returns an error or null. `size` is the replication factor of earlier
 * partitions, or -1.
 */
export function manualAssignmentProblem(image: WrittenView, replicas: readonly NodeId[], size: number): string | null {
  if (replicas.length === 0) return 'The manual partition assignment includes an empty replica list.';
  const sorted = [...replicas].sort((a, b) => a - b);
  for (let i = 0; i < sorted.length; i++) {
    const broker = image.broker(sorted[i]);
    if (broker === undefined) {
      return `The manual partition assignment includes broker ${sorted[i]}, but no such broker is registered.`;
    }
    if (isCordoned(broker)) {
      return `The manual partition assignment includes broker ${sorted[i]}, but all its log directories are cordoned.`;
    }
    if (i > 0 && sorted[i] === sorted[i - 1]) {
      return `The manual partition assignment includes the broker ${sorted[i]} more than once.`;
    }
  }
  if (size !== -1 && size !== replicas.length) {
    return (
      `The manual partition assignment includes a partition with ${replicas.length} replica(s), but this is not ` +
      `consistent with previous partitions, which have ${size} replica(s).`
    );
  }
  return null;
}
