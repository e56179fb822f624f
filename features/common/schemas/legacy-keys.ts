import { type EncodedRecord, encodeRecord, type StoredRecord } from './stored-records.ts';

/**
 * Keys that other registries wrote in another form, such as with `"magic":0`. Compaction compares keys byte by byte, so
 * each form needs its own tombstone. Otherwise the old record returns when our tombstone has expired.
 */
export class LegacyKeys {
  /** The live legacy forms, by this registry's form of the key. */
  private readonly forms = new Map<string, Set<string>>();

  /** Tracks the key form of a record read from the topic. */
  note({ key, value }: EncodedRecord, record: StoredRecord): void {
    // Only the key is needed, and the value of a schema is costly to encode.
    const own = encodeRecord(record.kind === 'schema' ? { ...record, value: null } : record).key;
    if (own === key) return;
    const forms = this.forms.get(own) ?? new Set();
    if (value === null) forms.delete(key);
    else forms.add(key);
    if (forms.size === 0) this.forms.delete(own);
    else this.forms.set(own, forms);
  }

  /** Encodes a record. A tombstone is preceded by tombstones for its key's legacy forms. */
  encode(record: StoredRecord): EncodedRecord[] {
    const encoded = encodeRecord(record);
    const forms = encoded.value === null ? [...(this.forms.get(encoded.key) ?? [])] : [];
    return [...forms.map((key) => ({ key, value: null })), encoded];
  }

  clear(): void {
    this.forms.clear();
  }
}
