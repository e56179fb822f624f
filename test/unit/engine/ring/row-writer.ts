import { parentPort, workerData } from 'node:worker_threads';
import { SharedTable, type TableDescription } from '#engine/ring/shared-columns.ts';

/** A thread that keeps writing consistent values to row 1 until word 0 of `stop` is set. */
export interface RowWriterSetup {
  readonly table: TableDescription;
  readonly stop: SharedArrayBuffer;
}

/** The int64 paired with the number in column 1. Its high and low words both change with `n`. */
export function companion(n: number): number {
  return n * 0x1_0000_0001;
}

if (parentPort !== null) {
  const { table: description, stop } = workerData as RowWriterSetup;
  const table = new SharedTable(description);
  const stopWord = new Int32Array(stop);
  let n = 0;
  parentPort.postMessage('writing');
  while (Atomics.load(stopWord, 0) === 0) {
    n = n === 1_000_000 ? 0 : n + 1;
    table.begin(1);
    table.setInt32(1, 1, n);
    table.setInt64(1, 2, companion(n));
    table.end(1);
  }
  parentPort.close();
}
