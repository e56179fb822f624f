/** Divides a plan into batches of concurrent moves, and estimates their duration. */
import { addingBrokers, copiedBytes, type PlannedReassignment, sumOf } from './model.ts';

/** An interrupted batch is cancelled, so this roughly bounds the lost work, unless one partition takes longer. */
const batchSeconds = 60;
/** The list of a topic's throttled replicas may have 32,767 characters. */
const maxMoves = 200;

export interface ReassignmentBatch {
  readonly moves: readonly PlannedReassignment[];
  readonly bytes: number;
  /** The most bytes that any broker sends or receives. The throttle is per broker, so this determines the duration. */
  readonly busiestBytes: number;
}

/** Bytes of each broker in each direction. */
class Flows {
  private readonly bytes = new Map<string, number>();
  max = 0;

  /** Returns false without adding the move if an already busy broker would exceed `limit`. */
  add(move: PlannedReassignment, limit: number, size: (move: PlannedReassignment) => number): boolean {
    const gaining = addingBrokers(move);
    const parts = gaining.map((id): [string, number] => [`to ${id}`, size(move)]);
    parts.push([`from ${move.of.leader}`, gaining.length * size(move)]);
    if (parts.some(([key, more]) => (this.bytes.get(key) ?? -Infinity) + more > limit)) return false;
    for (const [key, more] of parts) {
      const sum = (this.bytes.get(key) ?? 0) + more;
      if (sum > 0) this.bytes.set(key, sum);
      this.max = Math.max(this.max, sum);
    }
    return true;
  }
}

/** Preserves the order, except that a move may overtake those waiting for other brokers. */
export function batchesOf(moves: readonly PlannedReassignment[], bytesPerSecond: number): ReassignmentBatch[] {
  const batches: ReassignmentBatch[] = [];
  let waiting: PlannedReassignment[] = [];
  for (let next = 0; next < moves.length || waiting.length > 0; ) {
    const offered = [...waiting, ...moves.slice(next, next + maxMoves - waiting.length)];
    next += offered.length - waiting.length;
    const flows = new Flows();
    const taken = offered.filter((move) => flows.add(move, bytesPerSecond * batchSeconds, sizeOf));
    waiting = offered.filter((move) => !taken.includes(move));
    batches.push(batchOf(taken));
  }
  return batches;
}

const sizeOf = ({ of }: PlannedReassignment): number => of.sizeBytes;

export function batchOf(moves: readonly PlannedReassignment[]): ReassignmentBatch {
  return { moves, bytes: sumOf(moves, copiedBytes), busiestBytes: largestFlow(moves, sizeOf) };
}

function largestFlow(moves: readonly PlannedReassignment[], size: (move: PlannedReassignment) => number): number {
  const flows = new Flows();
  for (const move of moves) flows.add(move, Infinity, size);
  return flows.max;
}

/**
 * Live produce traffic to a throttled partition counts against the throttle for every follower. The rate must be raised
 * by that much, or a busy partition's new replica never catches up.
 */
export function liveBytesPerSecond(moves: readonly PlannedReassignment[]): number {
  return largestFlow(moves, (move) => {
    const followers = move.of.replicas.length - 1 + addingBrokers(move).length;
    return (move.of.inBytesPerSecond * followers) / Math.max(1, addingBrokers(move).length);
  });
}

/** The minimum duration that the throttle allows. */
export function minMs(batches: readonly ReassignmentBatch[], bytesPerSecond: number): number {
  return (1000 * sumOf(batches, ({ busiestBytes }) => busiestBytes)) / bytesPerSecond;
}
