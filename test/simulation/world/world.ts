import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import { undecidedMessage } from '#engine/replica/recovery/log-comparison.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { Checkers } from '../checkers/all.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { LeaderMonitor } from '../cluster/leader-monitor.ts';
import { PartitionMonitor } from '../cluster/partition-monitor.ts';
import { Coverage } from '../coverage.ts';
import type { BitFlips } from '../faults/bit-flips.ts';
import type { Damage } from '../faults/damage.ts';
import type { SlotMoves } from '../handoffs/slot-moves.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { LossOperator } from '../losses/loss-operator.ts';
import type { TierWorld } from '../tier/tier-world.ts';
import { dataTopic } from '../workload/records.ts';
import { Scheduler } from './scheduler.ts';
import { Trace } from './trace.ts';

/** The state that all parts of a simulation share. */
export class World {
  readonly seed: number;
  readonly scheduler = new Scheduler();
  readonly coverage = new Coverage();
  readonly checkers = new Checkers();
  readonly partitions = new PartitionMonitor();
  readonly leaders = new LeaderMonitor(dataTopic);
  readonly coordinators = new LeaderMonitor(offsetsTopic);
  readonly trace: Trace;
  /** An error that a node, a promise or a checker reported asynchronously. It ends the run. */
  failure: unknown = null;
  /** Once set, no more faults are injected, and any process that exits is restarted. */
  isCalm = false;
  /** No follower may report a corrupt batch. */
  expectsIntactBatches = false;
  /** Only in runs with tiered storage. */
  tier: TierWorld | undefined;
  /** Only in runs in which nodes monitor each other's hosts. */
  hosts: Hosts | undefined;
  flips: BitFlips | undefined;
  damage: Damage | undefined;
  losses: Pick<LossOperator, 'alarm' | 'refused'> | undefined;
  handoffs: SlotMoves | undefined;
  /** Gets every message of the nodes above the debug level. */
  onLogged: ((nodeId: number, message: string, fields: object) => void) | undefined;
  /** A leader waits until an operator chooses between two logs. */
  onUndecided: ((nodeId: number, partition: string) => void) | undefined;
  readonly #random: SeededRandom;

  constructor(seed: number, echo: ((line: string) => void) | null) {
    this.seed = seed;
    this.#random = new SeededRandom(seed);
    this.trace = new Trace(() => this.scheduler.nowMs, echo);
  }

  /** Returns an independent random generator, so that one component's draws do not affect another's. */
  chance(): SeededRandom {
    return new SeededRandom(this.#random.below(2 ** 32));
  }

  fail(error: unknown): void {
    this.failure ??= error;
  }

  throwFailure(): void {
    if (this.failure !== null) throw this.failure;
  }

  /** Returns a node's logger, which copies warnings and errors to the trace. */
  logger(nodeId: number): MemoryLogger {
    return new TracingLogger(nodeId, this);
  }
}

/** Maps log messages to the rare paths that they indicate. */
const pathsByMessage: Readonly<Record<string, string>> = {
  'a log was truncated to the point where it agrees with its leader': 'a replica is truncated',
  'a segment was tiered': 'a segment is tiered',
  'segments were deleted from tiered storage': 'segments are deleted from the tier',
  'a log starts after the tiered segments': 'a follower begins behind the tier',
  'groups are loaded': 'a coordinator has read its groups',
  'member removed: session timeout expired': 'a member times out',
  'a corrupt part of a log was repaired': 'a corrupt range is repaired',
  'a log was cleaned': 'offsets are compacted',
  'a partition could not be read': 'damage is found when a log is read',
  'a damaged replica is being re-replicated from its leader; keep the stray log until the replica is in sync and no loss is reported':
    'a damaged replica is refilled',
};

function showErrors(_key: string, value: unknown): unknown {
  return value instanceof Error || typeof value === 'bigint' ? String(value) : value;
}

class TracingLogger extends MemoryLogger {
  readonly #nodeId: number;
  readonly #trace: Trace;
  readonly #world: World;

  constructor(nodeId: number, world: World) {
    super();
    this.#world = world;
    this.#nodeId = nodeId;
    this.#trace = world.trace;
  }

  override debug(): void {
    // These messages are irrelevant to a run.
  }

  override info(fields: object, message: string): void {
    this.#count(message, fields);
    this.#trace.note(`${this.#nodeId}: ${message}`);
  }

  override warn(fields: object, message: string): void {
    this.#trace.note(`${this.#nodeId}: ${message} ${JSON.stringify(fields, showErrors)}`);
    this.#count(message, fields);
    if (message === undecidedMessage && 'partition' in fields)
      this.#world.onUndecided?.(this.#nodeId, String(fields.partition));
    if (message === 'fencing a broker')
      this.#world.hosts?.fences(this.#nodeId, fields as Parameters<Hosts['fences']>[1]);
  }

  override error(fields: object, message: string): void {
    this.#trace.note(`${this.#nodeId}: ${message} ${JSON.stringify(fields, showErrors)}`);
    this.#count(message, fields);
    const isFound = 'err' in fields && fields.err instanceof LogError && fields.err.reason === 'damaged';
    if (isFound) this.#world.coverage.count('damage is found when a log is opened');
    if (this.#world.losses !== undefined) {
      this.#world.losses.alarm(this.#nodeId, `${message} ${JSON.stringify(fields, showErrors)}`);
      return;
    }
    // A power failure may leave a hole before intact batches. Without room to set those aside, the replica goes offline.
    const lacksRoom = isFound && String(fields.err).includes('the disk has no room for the batches');
    if (!lacksRoom && (isFound || message.includes('is damaged')) && this.#world.damage === undefined) {
      this.#world.fail(
        new InvariantViolated(
          'intact logs are not taken for damaged',
          `${JSON.stringify(fields)} ${'err' in fields ? String(fields.err) : message}`,
        ),
      );
    }
    if (this.#world.expectsIntactBatches && message.includes('corrupt'))
      this.#world.fail(new InvariantViolated('a failover reports no corruption', JSON.stringify(fields)));
    if (message.includes('refuses to truncate')) {
      this.#world.fail(new InvariantViolated('a leader has what is committed', JSON.stringify(fields)));
    }
  }

  #count(message: string, fields: object): void {
    this.#world.onLogged?.(this.#nodeId, message, fields);
    const path = pathsByMessage[message];
    if (path !== undefined) this.#world.coverage.count(path);
  }
}
