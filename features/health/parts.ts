/** Parts of a health report. The console's front end imports them, so this file imports nothing. */

/** A part of the report that could not be read, and why. */
export interface Unknown {
  readonly unknown: string;
}

export const denied: Unknown = { unknown: 'This needs Describe on the cluster.' };

export const isUnknown = (part: unknown): part is Unknown =>
  typeof part === 'object' && part !== null && 'unknown' in part;

export interface DiskHealth {
  readonly path: string;
  readonly state: 'online' | 'offline' | 'full' | 'hung';
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
}

export interface BrokerHealth {
  readonly id: number;
  readonly isUp: boolean;
  readonly disks: readonly DiskHealth[] | Unknown;
}
