/** Divides the free slots of a worker among the leaders of its partitions. */

export interface LeaderState {
  readonly node: number;
  /** Whether its session can take a request now. */
  readonly isFree: boolean;
  /** Whether its last fetch returned as many records as it asked for. */
  readonly hasBacklog: boolean;
  readonly lastFetchMs: number;
}

export interface PlannedFetch {
  readonly node: number;
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

export interface WorkerLoad {
  /** Slots that are neither running a job nor reserved for an in-flight fetch. */
  readonly freeSlots: number;
  readonly isRunning: boolean;
  readonly nowMs: number;
}

const longWaitMs = 500;
/** A long-polling fetch ties up its slots, and delays acknowledgements to the same leader. */
export const shortWaitMs = 50;
const probeWaitMs = 2;

/**
 * The fetches never request more records in total than there are free slots, so no locked record has to wait in the
 * worker. Leaders with a backlog get nearly all slots, while the others are only probed. The least recently fetched
 * leader goes first, so none starves.
 */
export function planFetches(leaders: readonly LeaderState[], load: WorkerLoad): PlannedFetch[] {
  const { freeSlots, isRunning, nowMs } = load;
  const isBusy = leaders.length > 1 && leaders.some(({ hasBacklog }) => hasBacklog);
  const due = leaders
    .filter(
      ({ isFree, hasBacklog, lastFetchMs }) => isFree && (!isBusy || hasBacklog || nowMs - lastFetchMs >= shortWaitMs),
    )
    .sort((a, b) => a.lastFetchMs - b.lastFetchMs);
  const chosen = due.slice(0, Math.max(0, freeSlots));
  const takers = chosen.filter(({ hasBacklog }) => hasBacklog || leaders.length === 1);
  const idleWaitMs = isRunning || chosen.length < due.length ? shortWaitMs : longWaitMs;
  const extra = freeSlots - chosen.length;
  return chosen.map((leader) => {
    const place = takers.indexOf(leader);
    const share = place < 0 ? 0 : Math.floor((extra + place) / takers.length);
    return { node: leader.node, maxRecords: 1 + share, maxWaitMs: isBusy ? probeWaitMs : idleWaitMs };
  });
}
