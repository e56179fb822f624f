import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { DiskErrorCode } from '#engine/base/disk.ts';

/** `write` and `sync` fail those operations, by default with EIO. `stalls` holds all I/O until it is turned off. */
export type Fault = 'write' | 'sync' | 'stalls';

/** The file whose existence makes a directory of a faulty node (faulty-disk-node.ts) misbehave. */
export function faultFile(directory: string, fault: Fault): string {
  return `${directory}.fault-${fault}`;
}

/** The file that a faulty node creates once the `stalls` fault holds a write to a segment in the directory. */
export function stalledWriteFile(directory: string): string {
  return `${directory}.stalled-write`;
}

export function setFault(directory: string, fault: Fault, isOn: boolean, code: DiskErrorCode = 'EIO'): void {
  if (isOn) writeFileSync(faultFile(directory, fault), code);
  else rmSync(faultFile(directory, fault), { force: true });
}

/** Returns the error code that the operation should currently fail with, or null. */
export function faultNow(directory: string, fault: Fault): DiskErrorCode | null {
  const file = faultFile(directory, fault);
  return existsSync(file) ? (readFileSync(file, 'utf8') as DiskErrorCode) : null;
}
