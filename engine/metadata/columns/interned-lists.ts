import { assert } from '../../base/assert.ts';
import { noBytes, type SharedBytesWriter } from '../../ring/shared-bytes.ts';

interface Entry {
  readonly text: string;
  readonly ref: number;
  /** The number of rows that refer to the list. */
  count: number;
}

/**
 * Reference-counted lists in shared bytes, each stored once. Most partitions share a few replica lists, and an ISR
 * usually equals its replica list. A list must not change after `acquire`. The image interns most lists too, so they are
 * found quickly by identity.
 */
export class InternedLists<T extends number | string> {
  private readonly bytes: SharedBytesWriter;
  private readonly wordsOf: (list: readonly T[]) => ArrayLike<number>;
  private readonly byText = new Map<string, Entry>();
  private readonly byRef = new Map<number, Entry>();
  private readonly known = new WeakMap<readonly T[], Entry>();

  constructor(bytes: SharedBytesWriter, wordsOf: (list: readonly T[]) => ArrayLike<number>) {
    this.bytes = bytes;
    this.wordsOf = wordsOf;
  }

  get size(): number {
    return this.byRef.size;
  }

  /** Returns the list's ref and adds `rows` references to it, unless those rows already hold it as `held`. */
  acquire(list: readonly T[], rows = 1, held: number = noBytes): number {
    if (list.length === 0) return noBytes;
    let entry = this.known.get(list);
    if (entry === undefined || entry.count === 0) {
      const text = list.join(',');
      entry = this.byText.get(text) ?? this.add(text, list);
      this.known.set(list, entry);
    }
    if (entry.ref !== held) entry.count += rows;
    return entry.ref;
  }

  private add(text: string, list: readonly T[]): Entry {
    const entry = { text, ref: this.bytes.addInt32s(this.wordsOf(list)), count: 0 };
    this.byText.set(text, entry);
    this.byRef.set(entry.ref, entry);
    return entry;
  }

  /** Releases one row's reference to the list, as of the image at `offset`. */
  release(ref: number, offset: number): void {
    if (ref === noBytes) return;
    const entry = this.byRef.get(ref);
    assert(entry !== undefined, 'interned lists: released more often than acquired');
    entry.count -= 1;
    if (entry.count > 0) return;
    this.byText.delete(entry.text);
    this.byRef.delete(ref);
    this.bytes.drop(ref, offset);
  }
}
