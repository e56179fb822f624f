import { loadPrebuilt } from './load-native.ts';

/** The functions of records.c. */
export interface NativeRecords {
  crc32c(bytes: Uint8Array, initial: number, start: number, end: number): number;
  /** `crc32c` as computed on CPUs without four-way carry-less multiplication. */
  crc32cByInstruction(bytes: Uint8Array, initial: number, start: number, end: number): number;
  /** Returns the fault code, or 0 with `walked` filled in. */
  walk(bytes: Uint8Array, start: number, end: number, count: number): number;
  readonly walked: Float64Array;
}

/** Null if there is no binary for this platform: see build.ts. */
export const nativeRecords = loadPrebuilt<NativeRecords>('records');
