import { parentPort, workerData } from 'node:worker_threads';

/** A thread that alternately stores two numbers in a cell until word 0 of `stop` is set. */
export interface CellWriterSetup {
  readonly cells: SharedArrayBuffer;
  readonly stop: SharedArrayBuffer;
}

/** The numbers differ in both halves, so that a torn read is detected. */
export const cellNumbers = [2 ** 40 + 1, 3 * 2 ** 45 + 123_456_789] as const;

if (parentPort !== null) {
  const { cells: buffer, stop } = workerData as CellWriterSetup;
  const cells = new Float64Array(buffer);
  const stopWord = new Int32Array(stop);
  cells[0] = cellNumbers[0];
  parentPort.postMessage('writing');
  while (Atomics.load(stopWord, 0) === 0) {
    for (let n = 0; n < 1000; n++) cells[0] = cellNumbers[n & 1]!;
  }
  parentPort.close();
}
