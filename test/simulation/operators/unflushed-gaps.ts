/** Recovery ends a log at a gap above its recovery point, and sets the later records aside (decision 29). */
import type { SimulatedNode } from '../cluster/node.ts';
import type { CommittedRecords } from '../losses/committed-records.ts';
import { scanSegments } from '../losses/stored-records.ts';

/** The first stored record that lies behind such a gap on every stopped broker that has it; Infinity if none does. */
export function firstOffsetSetAside(model: CommittedRecords, brokers: readonly SimulatedNode[]): number {
  const stored = brokers.map(({ disk }) => [...scanSegments(disk.contents(model.name)).records.values()]);
  const offsets = [...new Set(stored.flat())].sort((a, b) => a - b);
  const kept = brokers.flatMap((node, at) => {
    const from = Math.max(model.checkpointed(node, 'recoveryPoint'), firstBaseOffset(model, node));
    const gap = offsets.find((offset) => offset >= from && !stored[at].includes(offset));
    return stored[at].filter((offset) => gap === undefined || offset < gap);
  });
  return offsets.find((offset) => !kept.includes(offset)) ?? Number.POSITIVE_INFINITY;
}

/** The oldest segments leave a gap only if one of their files remains. */
function firstBaseOffset({ name }: CommittedRecords, { disk }: SimulatedNode): number {
  const paths = Object.keys(disk.contents(name));
  return Math.min(...paths.flatMap((path) => /\/(\d{20})\.(?:log|index)$/.exec(path)?.[1] ?? []).map(Number));
}
