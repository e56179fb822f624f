/** The loads of the brokers while a plan is made, and what a step would do to them. */
import { type BalancedBroker, type MoveCause, measures, type WeighedPartition } from './model.ts';

/** Indexes into `measures` from here on are loads of the leader alone. */
export const firstOfLeader = measures.indexOf('bytesOut');
/** By measure: a smaller distance from the share is no reason to move. 0 for what is counted. */
const negligible = [1e6, 1e5, 0, 1e5, 0];
/**
 * A step must do this many times more good than harm. The way back would have the opposite ratio, so noise in the
 * measurements does not move a partition to and fro.
 */
const minGainPerHarm = 2;
/** Less is an error of rounding. */
const minGain = 1e-12;

/** A partition, and where the plan has put it so far. */
export class Piece {
  readonly of: WeighedPartition;
  /** Its place among all partitions, which decides ties. */
  readonly index: number;
  /** By measure. */
  readonly weights: readonly number[];
  /** The first one leads. */
  readonly holders: Holder[];
  readonly causes: MoveCause[] = [];
  /** Only a partition with all replicas in sync moves for the sake of balance. */
  readonly isWell: boolean;

  constructor(of: WeighedPartition, index: number, holders: Holder[]) {
    const { sizeBytes, inBytesPerSecond, outBytesPerSecond, replicas, inSync, leader } = of;
    this.of = of;
    this.index = index;
    this.weights = [sizeBytes, inBytesPerSecond, 1, outBytesPerSecond + inBytesPerSecond * (replicas.length - 1), 1];
    this.holders = holders;
    this.isWell = leader >= 0 && replicas.every((id) => inSync.includes(id));
  }

  /** Its replicas in the rack of `holder`, without the one on `except`. */
  inRackOf(holder: Holder, except: Holder): number {
    let count = 0;
    for (const each of this.holders) if (each !== except && each.broker.rack === holder.broker.rack) count++;
    return count;
  }

  /** Whether `to` can take the part of `from`: as leader if it has a replica, otherwise by getting one. */
  mayPass(from: Holder, to: Holder): boolean {
    if (this.holders.includes(to)) return this.holders[0] === from;
    if (!this.holders.includes(from) || !to.hasRoomFor(this)) return false;
    return this.inRackOf(to, from) <= this.inRackOf(from, from);
  }

  /** Adds the load that `pass` would take from `from` to `to`, times `sign`. */
  addPassed(load: Float64Array, from: Holder, to: Holder, sign: number): void {
    const end = this.holders[0] === from ? measures.length : firstOfLeader;
    for (let at = this.holders.includes(to) ? firstOfLeader : 0; at < end; at++) load[at] += sign * this.weights[at];
  }

  pass(from: Holder, to: Holder, cause: MoveCause): void {
    this.addPassed(from.load, from, to, -1);
    this.addPassed(to.load, from, to, 1);
    const [fromAt, toAt] = [this.holders.indexOf(from), this.holders.indexOf(to)];
    this.holders[fromAt] = to;
    if (toAt >= 0) this.holders[toAt] = from;
    else {
      from.pieces.delete(this);
      to.pieces.add(this);
      // What a broker has at the start frees no room: it may leave after the new replicas have come.
      if (!this.wasOn(from)) from.roomBytes += this.of.sizeBytes;
      if (!this.wasOn(to)) to.roomBytes -= this.of.sizeBytes;
    }
    this.causes.push(cause);
  }

  wasOn({ broker }: Holder): boolean {
    return this.of.replicas.includes(broker.id);
  }
}

/** The loads between which a broker counts as balanced. */
interface Band {
  readonly low: number;
  readonly high: number;
}

interface Aim extends Band {
  readonly share: number;
  /** Distances are measured in this, so that those of different measures can be added. */
  readonly unit: number;
  /** Twice as wide. A load outside of it is brought into the narrow band. */
  readonly tolerated: Band;
}

/** A broker, and what the plan has given it so far. */
export class Holder {
  readonly broker: BalancedBroker;
  readonly pieces = new Set<Piece>();
  /** By measure. */
  readonly load = new Float64Array(measures.length);
  /** By measure; empty for a broker that takes no part in the balance. */
  readonly aims: Aim[] = [];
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
      // Shares come from a search, and may miss a whole number by a hair.
      const near = Math.round(share * 1e6) / 1e6;
      return { low: Math.min(Math.floor(near), Math.ceil(low)), high: Math.max(Math.ceil(near), Math.floor(high)) };
    };
    this.aims[measure] = { share, unit, ...band(tolerance / 2), tolerated: band(tolerance) };
  }

  hasRoomFor(piece: Piece): boolean {
    return piece.of.sizeBytes <= this.roomBytes || piece.wasOn(this);
  }

  /** Above 0: it has more than its share. */
  level(measure: number): number {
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
 * Whether passing this load is worth it. The cost of a layout is the sum of the squared distances of all loads from
 * their narrow bands. Each step lowers it, so every plan ends.
 */
export function isWorthPassing(load: Float64Array, from: Holder, to: Holder): boolean {
  let gain = 0;
  let harm = 0;
  const compare = (before: number, after: number, unit: number): void => {
    const change = (Math.max(0, after) ** 2 - Math.max(0, before) ** 2) / unit ** 2;
    if (change > 0) harm += change;
    else gain -= change;
  };
  const weigh = ({ low, high, unit }: Aim, before: number, more: number): void => {
    compare(before - high, before + more - high, unit);
    compare(low - before, low - before - more, unit);
  };
  for (let at = 0; at < measures.length; at++) {
    weigh(from.aims[at], from.load[at], -load[at]);
    weigh(to.aims[at], to.load[at], load[at]);
  }
  return gain > minGain + minGainPerHarm * harm;
}
