import { loadPrebuilt } from './load-native.ts';

/** The functions of records.c. */
export interface NativeRecords {
  crc32c(bytes: Uint8Array, initial: number, start: number, end: number): number;
  /** The same, computed as on CPUs that cannot multiply four polynomials at a time. */
  crc32cByInstruction(bytes: Uint8Array, initial: number, start: number, end: number): number;
  /** Returns the number of the fault, or 0 with `walked` filled in. */
  walk(bytes: Uint8Array, start: number, end: number, count: number): number;
  readonly walked: Float64Array;
}

/** null if there is none for this system: see build.ts. */
export const nativeRecords = loadPrebuilt<NativeRecords>('records');
