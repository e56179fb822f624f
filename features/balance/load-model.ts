/** Models the brokers' loads during planning, and the effect of each move. */
import { type BalancedBroker, measures, type ReassignmentCause, type WeighedPartition } from './model.ts';

/** The index of the first leader-only measure. */
export const firstOfLeader = measures.indexOf('bytesOut');
/** By measure, the smallest deviation that justifies a move. 0 for counts. */
const negligible = [1e6, 1e5, 0, 1e5, 0];
/**
 * A move's gain must be this multiple of its harm. The reverse move has the inverse ratio, so noise cannot make a
 * partition oscillate.
 */
const minGainPerHarm = 2;
/** Smaller gains are rounding errors. */
const minGain = 1e-12;

/** A partition, and where the plan has put it so far. */
export class PartitionLoad {
  readonly of: WeighedPartition;
  /** The index among all partitions, used to break ties. */
  readonly index: number;
  /** By measure. */
  readonly weights: readonly number[];
  /** The replicas' brokers, leader first. */
  readonly brokerLoads: BrokerLoadModel[];
  readonly causes: ReassignmentCause[] = [];
  /** Only a partition with all replicas in sync moves for the sake of balance. */
  readonly isWell: boolean;

  constructor(of: WeighedPartition, index: number, brokerLoads: BrokerLoadModel[]) {
    const { sizeBytes, inBytesPerSecond, outBytesPerSecond, replicas, inSync, leader } = of;
    this.of = of;
    this.index = index;
    this.weights = [sizeBytes, inBytesPerSecond, 1, outBytesPerSecond + inBytesPerSecond * (replicas.length - 1), 1];
    this.brokerLoads = brokerLoads;
    this.isWell = leader >= 0 && replicas.every((id) => inSync.includes(id));
  }

  /** The number of replicas in the rack of `brokerLoad`, excluding the one on `except`. */
  inRackOf(brokerLoad: BrokerLoadModel, except: BrokerLoadModel): number {
    let count = 0;
    for (const each of this.brokerLoads) if (each !== except && each.broker.rack === brokerLoad.broker.rack) count++;
    return count;
  }

  /** Whether `to` can take over from `from`, by a leader change if it has a replica and otherwise by a replica move. */
  mayReassign(from: BrokerLoadModel, to: BrokerLoadModel): boolean {
    if (this.brokerLoads.includes(to)) return this.brokerLoads[0] === from;
    if (!this.brokerLoads.includes(from) || !to.hasRoomFor(this)) return false;
    return this.inRackOf(to, from) <= this.inRackOf(from, from);
  }

  /** Adds the load that a move from `from` to `to` would transfer, times `sign`. */
  addReassigned(load: Float64Array, from: BrokerLoadModel, to: BrokerLoadModel, sign: number): void {
    const end = this.brokerLoads[0] === from ? measures.length : firstOfLeader;
    for (let at = this.brokerLoads.includes(to) ? firstOfLeader : 0; at < end; at++)
      load[at] += sign * this.weights[at];
  }

  reassign(from: BrokerLoadModel, to: BrokerLoadModel, cause: ReassignmentCause): void {
    this.addReassigned(from.load, from, to, -1);
    this.addReassigned(to.load, from, to, 1);
    const [fromAt, toAt] = [this.brokerLoads.indexOf(from), this.brokerLoads.indexOf(to)];
    this.brokerLoads[fromAt] = to;
    if (toAt >= 0) this.brokerLoads[toAt] = from;
    else {
      from.partitionLoads.delete(this);
      to.partitionLoads.add(this);
      // Moving an original replica away frees no space, because it may leave only after new replicas have arrived.
      if (!this.wasOn(from)) from.roomBytes += this.of.sizeBytes;
      if (!this.wasOn(to)) to.roomBytes -= this.of.sizeBytes;
    }
    this.causes.push(cause);
  }

  wasOn({ broker }: BrokerLoadModel): boolean {
    return this.of.replicas.includes(broker.id);
  }
}

/** The loads between which a broker counts as balanced. */
interface Band {
  readonly low: number;
  readonly high: number;
}

interface LoadTarget extends Band {
  readonly share: number;
  /** Normalizes deviations, so that different measures can be summed. */
  readonly unit: number;
  /** Twice as wide as the target band. Only a load outside this band triggers moves back into the target band. */
  readonly tolerated: Band;
}

/** A broker, and what the plan has given it so far. */
export class BrokerLoadModel {
  readonly broker: BalancedBroker;
  readonly partitionLoads = new Set<PartitionLoad>();
  /** By measure. */
  readonly load = new Float64Array(measures.length);
  /** By measure; empty for a broker that takes no part in the balance. */
  readonly aims: LoadTarget[] = [];
  startLoad: readonly number[] = [];
  roomBytes: number;

  constructor(broker: BalancedBroker) {
    this.broker = broker;
    this.roomBytes = broker.roomBytes;
  }

  get takesPart(): boolean {
    return this.aims.length > 0;
  }

  setShare(measure: number, share: number, tolerance: number): void {
    const min = negligible[measure];
    const unit = Math.max(share, min / tolerance, 1);
    const band = (part: number): Band => {
      const [low, high] = [share - unit * part, share + unit * part];
      if (min > 0) return { low, high };
      // Shares come from a numeric search, and may be slightly off an integer.
      const near = Math.round(share * 1e6) / 1e6;
      return { low: Math.min(Math.floor(near), Math.ceil(low)), high: Math.max(Math.ceil(near), Math.floor(high)) };
    };
    this.aims[measure] = { share, unit, ...band(tolerance / 2), tolerated: band(tolerance) };
  }

  hasRoomFor(partitionLoad: PartitionLoad): boolean {
    return partitionLoad.of.sizeBytes <= this.roomBytes || partitionLoad.wasOn(this);
  }

  /** Positive if the broker has more than its share. */
  relativeLoad(measure: number): number {
    const { share, unit } = this.aims[measure];
    return (this.load[measure] - share) / unit;
  }

  isTolerated(measure: number): boolean {
    return sideOf(this.load[measure], this.aims[measure].tolerated) === 0;
  }

  /** 1 above the narrow band, -1 below it, 0 within. */
  side(measure: number): number {
    return sideOf(this.load[measure], this.aims[measure]);
  }
}

function sideOf(load: number, { low, high }: Band): number {
  return load > high ? 1 : load < low ? -1 : 0;
}

/**
 * Whether moving this load is worthwhile. A layout's cost is the sum of the loads' squared distances from their narrow
 * bands. Each move lowers it, so planning terminates.
 */
export function isWorthReassigning(load: Float64Array, from: BrokerLoadModel, to: BrokerLoadModel): boolean {
  let gain = 0;
  let harm = 0;
  const compare = (before: number, after: number, unit: number): void => {
    const change = (Math.max(0, after) ** 2 - Math.max(0, before) ** 2) / unit ** 2;
    if (change > 0) harm += change;
    else gain -= change;
  };
  const weigh = ({ low, high, unit }: LoadTarget, before: number, more: number): void => {
    compare(before - high, before + more - high, unit);
    compare(low - before, low - before - more, unit);
  };
  for (let at = 0; at < measures.length; at++) {
    weigh(from.aims[at], from.load[at], -load[at]);
    weigh(to.aims[at], to.load[at], load[at]);
  }
  return gain > minGain + minGainPerHarm * harm;
}
