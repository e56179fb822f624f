// The operations common to both layouts: locating, reading, listing and deleting segments. A borrowed segment may have
// either layout.
import {
  type ByteRange,
  type ByteStream,
  listAll,
  type ObjectStore,
  readAll,
  type StopSignal,
  StoreError,
} from '../base/object-store.ts';
import type {
  IndexKind,
  PartitionName,
  SegmentContent,
  SegmentDescription,
  SegmentName,
  SegmentObject,
  SegmentStore,
  StoredSegment,
} from '../base/segment-store.ts';
import { AivenReader, maxIndexBytes } from './aiven/aiven-reader.ts';
import type { KeyRing } from './aiven/key-ring.ts';
import { decodeCustomMetadata } from './custom-metadata.ts';
import { checkPrefix } from './object-keys.ts';
import { endings, mainKeyOf, parseSegmentKey, partitionKeyOf } from './segment-keys.ts';

type Layout = SegmentStore['layout'];

export abstract class BucketSegments implements SegmentStore {
  readonly layout: Layout;
  readonly objects: ObjectStore;
  readonly prefix: string;
  protected readonly aiven: AivenReader;

  constructor(layout: Layout, objects: ObjectStore, prefix: string, keys: KeyRing | null) {
    checkPrefix(prefix);
    this.layout = layout;
    this.objects = objects;
    this.prefix = prefix;
    this.aiven = new AivenReader(objects, keys);
  }

  abstract copy(segment: SegmentDescription, content: SegmentContent, signal?: StopSignal): Promise<Uint8Array | null>;

  async *fetch(segment: StoredSegment, range: ByteRange, signal?: StopSignal): ByteStream {
    const { layout, stem } = this.locate(segment);
    if (layout === 'aiven') yield* this.aiven.fetch(stem, range, signal);
    else yield* this.objects.get(stem + endings.local.log, range, signal);
  }

  async fetchIndex(segment: StoredSegment, kind: IndexKind, signal?: StopSignal): Promise<Uint8Array | null> {
    const { layout, stem } = this.locate(segment);
    if (layout === 'aiven') return await this.aiven.fetchIndex(stem, kind, signal);
    const key = stem + endings.local[kind];
    try {
      return await readAll(this.objects.get(key, null, signal), maxIndexBytes, this.objects.address + key);
    } catch (error) {
      if (kind !== 'transaction' || !(error instanceof StoreError) || error.reason !== 'missing') throw error;
      // A missing segment must not be reported as having no aborted transactions.
      if ((await this.objects.head(stem + endings.local.log, signal)) === null) throw error;
      return null;
    }
  }

  async delete(segment: StoredSegment, signal?: StopSignal): Promise<void> {
    const { layout, stem, isBorrowed } = this.locate(segment);
    if (isBorrowed) return;
    this.aiven.forget(stem);
    // Delete the last-written object first, so that a partial segment never looks complete.
    const keys = Object.values<string>(endings[layout]).map((ending) => stem + ending);
    if (layout === 'aiven') keys.reverse();
    await this.removeUploads(stem, keys[0], signal);
    for (const key of keys) await this.objects.delete(key, signal);
  }

  async *list(partition: PartitionName | null, signal?: StopSignal): AsyncIterable<SegmentObject> {
    const prefix = this.prefix + (partition === null ? '' : partitionKeyOf(this.layout, partition));
    for await (const object of listAll(this.objects, prefix, signal)) {
      const segment = this.segmentOf(object.key);
      if (segment !== null) yield { ...object, segment };
    }
  }

  segmentOf(key: string): SegmentName | null {
    return key.startsWith(this.prefix) ? parseSegmentKey(this.layout, key.slice(this.prefix.length)) : null;
  }

  keysOf(segment: StoredSegment): readonly string[] {
    const { layout, stem } = this.locate(segment);
    const needed = Object.values<string>(endings[layout]).filter((ending) => ending !== endings.local.transaction);
    return needed.map((ending) => stem + ending);
  }

  isBorrowed(segment: StoredSegment): boolean {
    return this.locate(segment).isBorrowed;
  }

  /** A crash during the upload leaves an unfinished upload, and a segment without its last object. */
  private async removeUploads(stem: string, lastKey: string, signal: StopSignal | undefined): Promise<void> {
    try {
      if ((await this.objects.head(lastKey, signal)) !== null) return;
      for await (const upload of this.objects.unfinishedUploads(`${stem}.`, signal)) {
        await this.objects.abortUpload(upload, signal);
      }
    } catch (error) {
      // Listing uploads needs a separate permission, and not every server supports it. The deletion works without it.
      if (!(error instanceof StoreError) || (error.reason !== 'forbidden' && error.reason !== 'refused')) throw error;
    }
  }

  /** The stem is a key without its suffix. */
  private locate(segment: StoredSegment): { layout: Layout; stem: string; isBorrowed: boolean } {
    const { prefix, mainKey, borrowedLayout } = decodeCustomMetadata(segment.customMetadata);
    const layout = borrowedLayout ?? this.layout;
    const stem = (prefix ?? this.prefix) + (mainKey ?? mainKeyOf(layout, segment));
    return { layout, stem, isBorrowed: borrowedLayout !== undefined };
  }
}
