import { type DiskOperationKind, SimulatedDisk, type SimulatedDiskOptions } from './simulated-disk.ts';

export interface HoldingDisk {
  readonly disk: SimulatedDisk;
  /** The kinds of operation to hold. May be changed at any time. */
  readonly kinds: Set<DiskOperationKind>;
  /** The held operations. To complete one, remove it from the list and call it. */
  readonly held: (() => void)[];
}

/** A disk that holds certain kinds of operation until the test releases them. All others complete immediately. */
export function holdingDisk(
  kinds: readonly DiskOperationKind[],
  options: Omit<SimulatedDiskOptions, 'defer'> = {},
): HoldingDisk {
  const waiting = new Set(kinds);
  const held: (() => void)[] = [];
  const defer: SimulatedDiskOptions['defer'] = ({ kind }, run) => (waiting.has(kind) ? void held.push(run) : run());
  return { disk: new SimulatedDisk({ ...options, defer }), kinds: waiting, held };
}
