/** How far the clocks of this process's embedded clusters were advanced, so that its queues can follow them. */
import { wallMs } from '#client/timers.ts';

type Listener = (byMs: number) => void;

const offsetsMs = new Map<string, number>();
/** Maps each listener to its cluster ID. */
const listeners = new Map<Listener, string>();

/** The time of day on the brokers of a cluster. */
export function clusterTimeMs(clusterId: string): number {
  return wallMs() + (offsetsMs.get(clusterId) ?? 0);
}

export function announceAdvance(clusterId: string, byMs: number): void {
  offsetsMs.set(clusterId, (offsetsMs.get(clusterId) ?? 0) + byMs);
  for (const [listener, followed] of listeners) if (followed === clusterId) listener(byMs);
}

export function forgetClock(clusterId: string): void {
  offsetsMs.delete(clusterId);
}

export function onClockAdvance(clusterId: string, listener: Listener): Disposable {
  listeners.set(listener, clusterId);
  return { [Symbol.dispose]: () => listeners.delete(listener) };
}
