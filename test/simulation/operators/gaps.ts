/**
 * What becomes of the records behind a missing segment. Recovery ends a log at a gap above its recovery point, and sets
 * them aside (docs/internals/recovery.md). A flushed gap that no replica can fill waits for the operator.
 */
import type { Corruption } from '#engine/protocol/scrub-report.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { CommittedRecords } from '../losses/committed-records.ts';
import { scanSegments } from '../losses/stored-records.ts';

function storedOffsets({ name }: CommittedRecords, { disk }: SimulatedNode): number[] {
  return [...scanSegments(disk.contents(name)).records.values()];
}

/** Whether a stopped broker has records beyond those that readers must get. */
export function hasRecordsBehindGap(model: CommittedRecords, brokers: readonly SimulatedNode[]): boolean {
  return brokers.some((node) => storedOffsets(model, node).some((offset) => offset > model.endOffset));
}

/** Runs `scrub accept-loss` where the broker recommends it for a range that reaches the gap at `gapOffset`. */
export async function acceptGap({ topic }: CommittedRecords, gapOffset: number, { data }: SimulatedNode) {
  const scrubber = data?.threads.shards[0].scrubbing.scrubber;
  const findings = (await scrubber?.respond({}))?.corruptions ?? [];
  const needsConsent = ({ state, detail }: Corruption) => state === 'lost' || detail.includes('scrub accept-loss');
  const range = findings.find((each) => each.topic === topic && each.lastOffset >= gapOffset && needsConsent(each));
  if (range === undefined) return;
  const { partition, firstOffset, lastOffset } = range;
  await scrubber!.respond({ acceptLoss: { topic, partition, firstOffset, lastOffset } });
}

/** The first record that lies behind an unflushed gap on every stopped broker that has it; Infinity if none does. */
export function firstOffsetSetAside(model: CommittedRecords, brokers: readonly SimulatedNode[]): number {
  const stored = brokers.map((node) => storedOffsets(model, node));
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
