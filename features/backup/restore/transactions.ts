/**
 * Decides which transactions were committed at a point in time. A transaction's markers are written one by one, so the
 * time may fall between them. The first marker commits it, and one decision per producer covers all partitions and
 * group offsets. Pure.
 */

export interface Stamp {
  readonly producerEpoch: number;
  readonly timeMs: number;
}

/** A producer's first transaction in a log whose marker follows the restore time. */
export interface PendingTransaction {
  readonly marker: Stamp;
  readonly isCommit: boolean;
  readonly lastData: Stamp;
}

/** One log's evidence about a producer. */
export interface Evidence {
  readonly producerId: bigint;
  /** The last marker up to the restore time. `timeMs` is -1 if only the epoch is known. */
  readonly ended: Stamp | null;
  readonly pending: PendingTransaction | null;
}

/** Markers this close belong to one transaction, because the next one needs several round trips. */
const simultaneousMs = 2;
/** The markers of one transaction usually lie within this time. */
const usualSpreadMs = 10;
/** A pause this long between markers more likely separates two transactions than indicates a slow broker. */
const longPauseMs = 50;

interface Decision {
  /** The highest epoch reached by the restore time. */
  readonly producerEpoch: number;
  /** Before KIP-890: that epoch's markers up to this time belong to a transaction committed by the restore time. */
  readonly untilMs: number;
  readonly isCertain: boolean;
}

/** Since KIP-890, ending a transaction bumps the producer epoch. */
const hasOwnEpoch = ({ marker, lastData }: PendingTransaction): boolean =>
  marker.producerEpoch > lastData.producerEpoch;

export class TransactionOutcomes {
  private readonly decisions = new Map<bigint, Decision>();

  constructor(evidence: Iterable<Evidence>) {
    for (const [id, own] of Map.groupBy(evidence, ({ producerId }) => producerId)) this.decisions.set(id, decide(own));
  }

  wasCommitted(producerId: bigint, pending: PendingTransaction): boolean {
    const decision = this.decisions.get(producerId);
    const { producerEpoch, timeMs } = pending.marker;
    if (!pending.isCommit || decision === undefined || producerEpoch > decision.producerEpoch) return false;
    return hasOwnEpoch(pending) || producerEpoch < decision.producerEpoch || timeMs <= decision.untilMs;
  }

  /** False if the outcome of the producer's pending transaction is a guess. */
  isCertain(producerId: bigint): boolean {
    return this.decisions.get(producerId)?.isCertain ?? true;
  }
}

function decide(evidence: readonly Evidence[]): Decision {
  const greatest = (of: (ended: Stamp) => number): number =>
    evidence.reduce((max, { ended }) => (ended === null ? max : Math.max(max, of(ended))), -1);
  const producerEpoch = greatest((ended) => ended.producerEpoch);
  const lastMs = greatest((ended) => (ended.producerEpoch === producerEpoch ? ended.timeMs : -1));
  if (lastMs < 0) return { producerEpoch, untilMs: -1, isCertain: true };
  // Before KIP-890, only timestamps distinguish a producer's consecutive transactions.
  const candidatesMs: number[] = [];
  let nextMs = Number.POSITIVE_INFINITY;
  let hasEarlyStamps = false;
  for (const { ended, pending } of evidence) {
    if (pending === null || pending.marker.producerEpoch < producerEpoch) continue;
    const { marker, lastData } = pending;
    const hasItsMarker = ended !== null && lastMs - ended.timeMs <= simultaneousMs;
    // A record that is stamped after its own marker only shows that the producer's clock is ahead.
    const isWrittenLater = lastData.timeMs > lastMs && lastData.timeMs <= marker.timeMs;
    hasEarlyStamps ||= hasItsMarker && lastData.timeMs <= lastMs;
    const isNext = hasItsMarker || isWrittenLater || !pending.isCommit || marker.producerEpoch > producerEpoch;
    if (isNext) nextMs = Math.min(nextMs, marker.timeMs);
    else candidatesMs.push(marker.timeMs);
  }
  const timesMs = [lastMs, ...candidatesMs.filter((timeMs) => timeMs < nextMs).sort((a, b) => a - b)];
  return { producerEpoch, ...lastMarker(timesMs, nextMs, hasEarlyStamps) };
}

/**
 * `timesMs` holds the last marker up to the restore time, then the markers whose records predate it. They belong to one
 * transaction, unless a busy producer timestamped its next records early. The marker at `nextMs` belongs to a later
 * one.
 */
function lastMarker(timesMs: readonly number[], nextMs: number, hasEarlyStamps: boolean) {
  const last = timesMs.length - 1;
  if (last === 0) return { untilMs: timesMs[0]!, isCertain: true };
  const pausesMs = timesMs.map((timeMs, index) => (timesMs[index + 1] ?? nextMs) - timeMs);
  const finalMs = pausesMs[last]!;
  // The longest pause between markers ends the transaction. The final pause is weighted as long if the record
  // timestamps support it.
  const trustsStamps = !hasEarlyStamps && finalMs >= simultaneousMs;
  const finalWeight = Number.isFinite(finalMs) ? Math.max(finalMs, trustsStamps ? longPauseMs : 0) : longPauseMs;
  const weights = pausesMs.with(last, finalWeight);
  const end = weights.reduce((best, weight, index) => (weight > weights[best]! ? index : best), 0);
  const otherMs = pausesMs.reduce((max, pauseMs, index) => (index === end ? max : Math.max(max, pauseMs)), 0);
  const isClear = otherMs <= (end === last ? simultaneousMs : usualSpreadMs) && pausesMs[end]! >= 5 * (otherMs + 1);
  return { untilMs: timesMs[end]!, isCertain: isClear };
}
