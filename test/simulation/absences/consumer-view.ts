/** What a read_committed consumer gets from a compacted log, derived from its batches without the engine's indexes. */
import * as view from '#engine/protocol/records/batch-view.ts';
import { controlRecordType, readControlRecordType } from '#engine/protocol/records/control-records.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';

/** A null value is a tombstone. */
export type Change = readonly [key: string, value: string | null];

/** The latest committed value of each key, and the open transactions. */
export class ConsumerView {
  readonly #latest = new Map<string, { readonly offset: number; readonly value: string | null }>();
  readonly #open = new Map<number, { readonly offset: number; readonly change: Change }[]>();

  /** `producer` is -1 outside a transaction. */
  append(baseOffset: number, changes: readonly Change[], producer: number): void {
    const records = changes.map((change, at) => ({ offset: baseOffset + at, change }));
    if (producer < 0) for (const { offset, change } of records) this.#commit(offset, change);
    else this.#open.set(producer, [...(this.#open.get(producer) ?? []), ...records]);
  }

  end(producer: number, isCommit: boolean): void {
    if (isCommit) for (const { offset, change } of this.#open.get(producer) ?? []) this.#commit(offset, change);
    this.#open.delete(producer);
  }

  #commit(offset: number, [key, value]: Change): void {
    if (offset > (this.#latest.get(key)?.offset ?? -1)) this.#latest.set(key, { offset, value });
  }

  get lines(): Set<string> {
    const values = [...this.#latest].flatMap(([key, { value }]) => (value === null ? [] : [`${key}=${value}`]));
    return new Set([...values, ...this.#open.keys().map((producer) => `an open transaction of ${producer}`)]);
  }
}

/** Null while a cleaned segment is being swapped in. */
export function viewOfFiles(files: Readonly<Record<string, Uint8Array>>): ConsumerView | null {
  const paths = Object.keys(files).sort();
  if (paths.some((path) => path.endsWith('.swap'))) return null;
  const result = new ConsumerView();
  const cursor = new RecordCursor();
  const text = (at: number, length: number) => Buffer.from(cursor.bytes.subarray(at, at + length)).toString();
  for (const batch of paths.filter((path) => path.endsWith('.log')).flatMap((path) => splitBatches(files[path]!))) {
    const isControl = view.batchIsControl(batch, 0);
    const producer = view.batchIsTransactional(batch, 0) ? Number(view.batchProducerId(batch, 0)) : -1;
    // Even a batch without records opens a transaction.
    if (!isControl) result.append(0, [], producer);
    for (cursor.openBatch(batch, 0); cursor.next(); ) {
      const { keyAt, keyLength, valueAt, valueLength, offset } = cursor;
      if (isControl)
        result.end(producer, readControlRecordType(cursor.bytes, keyAt, keyLength) === controlRecordType.commit);
      else
        result.append(
          offset,
          [[text(keyAt, keyLength), valueLength < 0 ? null : text(valueAt, valueLength)]],
          producer,
        );
    }
  }
  return result;
}
