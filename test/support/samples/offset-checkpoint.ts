import {
  type CheckpointedOffset,
  OffsetCheckpoint,
  readOffsetCheckpoint,
  type VisitOffset,
} from '#engine/log/files/checkpoints.ts';

/** Formats a whole checkpoint file in one step, by default as Apache Kafka writes it. */
export function formatOffsetCheckpoint(
  entries: readonly CheckpointedOffset[],
  generation: number | 'foreign' = 'foreign',
): Uint8Array {
  const checkpoint = new OffsetCheckpoint();
  checkpoint.add(entries);
  if (generation !== 'foreign') checkpoint.addChecksum(generation);
  return checkpoint.toBytes();
}

/** Reads a whole offset checkpoint at once. Returns false if it is malformed. */
export function parseOffsetCheckpoint(bytes: Uint8Array, visit: VisitOffset): boolean {
  const lines = readOffsetCheckpoint(bytes, visit);
  let step = lines.next();
  while (step.done !== true) step = lines.next();
  return step.value !== 'malformed';
}
