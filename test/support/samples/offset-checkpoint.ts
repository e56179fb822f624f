import { type CheckpointedOffset, OffsetCheckpoint } from '#engine/log/files/checkpoints.ts';

/** Formats a whole checkpoint file in one step. */
export function formatOffsetCheckpoint(entries: readonly CheckpointedOffset[]): Uint8Array {
  const checkpoint = new OffsetCheckpoint();
  checkpoint.add(entries);
  return checkpoint.toBytes();
}
