/**
 * A bucket prefix or directory with backups:
 *
 *     backups/ID      a manifest; it is written last, and makes the backup exist
 *     parts/SHA-256   lists that manifests reference
 *     segments/saved  records and indexes, in the layout of Aiven's plugin for tiered storage
 *     pins/NAME       backups that restored clusters read
 *     locks/NAME      running commands, and the checkpoints of unfinished backups
 */

import { readShape, type Shape } from '#engine/base/json-shapes.ts';
import { listAll, type ObjectStore, readAll, StoreError } from '#engine/base/object-store.ts';
import type { SegmentStore, StoredSegment } from '#engine/base/segment-store.ts';
import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { EncryptedStore } from '#engine/buckets/encrypted-store.ts';
import {
  DamagedBackup,
  decodeDocument,
  decodePart,
  encodeDocument,
  encodePart,
  maxDocumentBytes,
} from './documents.ts';
import type {
  AccessPart,
  Checkpoint,
  GroupsPart,
  Manifest,
  PartitionEntry,
  PartitionsPart,
  PartName,
  Pin,
  SegmentEntry,
  TopicEntry,
} from './manifest.ts';
import {
  accessShape,
  backupIdPattern,
  checkpointShape,
  groupsShape,
  manifestShape,
  partitionsShape,
  pinShape,
} from './manifest-shapes.ts';

export const folders = {
  backups: 'backups/',
  parts: 'parts/',
  // Not plain `segments/`, which tiered storage may use: prune would delete its segments as unreferenced.
  segments: 'segments/saved/',
  pins: 'pins/',
  locks: 'locks/',
  // Stored under `locks/`, where backup credentials already have delete permission.
  checkpoints: 'locks/checkpoint-',
} as const;

/** A part ends with the partition that exceeds this many segment and partition entries. */
const entriesPerPart = 10_000;

/** Methods throw StoreError, and DamagedBackup for an object that is missing or damaged. */
export class BackupDestination {
  readonly objects: ObjectStore;
  readonly segments: SegmentStore;
  /** The objects without decryption. */
  readonly storedObjects: ObjectStore;
  /** Null without encryption. */
  readonly keyId: string | null;

  /** With a `key` of 32 bytes, every object is encrypted. */
  constructor(objects: ObjectStore, key: Uint8Array | null = null) {
    const encrypted = key === null ? null : new EncryptedStore(objects, key);
    this.objects = encrypted ?? objects;
    this.storedObjects = objects;
    this.keyId = encrypted?.keyId ?? null;
    this.segments = new AivenLayout(this.objects, { prefix: folders.segments });
  }

  /** Oldest first. */
  async backupIds(): Promise<string[]> {
    return (await this.namesIn(folders.backups)).filter((id) => backupIdPattern.test(id));
  }

  async manifest(id: string): Promise<Manifest> {
    const manifest = await this.document(folders.backups + id, manifestShape);
    if (manifest.id === id) return manifest;
    throw new DamagedBackup(`${this.objects.address}${folders.backups}${id} is the manifest of backup ${manifest.id}`);
  }

  /** All partitions of the topic, in order. */
  async partitions(topic: TopicEntry): Promise<PartitionEntry[]> {
    const parts: PartitionsPart[] = [];
    for (const name of topic.parts) parts.push(await this.part(name, partitionsShape));
    const all = parts.flatMap(({ partitions }) => partitions);
    if (all.length === topic.partitionCount && all.every(({ partition }, index) => partition === index)) return all;
    throw new DamagedBackup(`The backup does not list the ${topic.partitionCount} partitions of topic ${topic.name}`);
  }

  groups(manifest: Manifest): Promise<GroupsPart> {
    return this.part(manifest.groups, groupsShape);
  }

  access(manifest: Manifest): Promise<AccessPart> {
    return this.part(manifest.access, accessShape);
  }

  pinNames(): Promise<string[]> {
    return this.namesIn(folders.pins);
  }

  pin(name: string): Promise<Pin> {
    return this.document(folders.pins + name, pinShape);
  }

  /** By name. */
  async pins(): Promise<Map<string, Pin>> {
    const pins = new Map<string, Pin>();
    for (const name of await this.pinNames()) pins.set(name, await this.pin(name));
    return pins;
  }

  async hasCheckpoint(name: string): Promise<boolean> {
    return (await this.namesIn(folders.checkpoints)).includes(name);
  }

  checkpoint(name: string): Promise<Checkpoint> {
    return this.document(folders.checkpoints + name, checkpointShape);
  }

  async writeCheckpoint(name: string, checkpoint: Checkpoint): Promise<void> {
    await this.objects.put(folders.checkpoints + name, encodeDocument(checkpoint));
  }

  deleteCheckpoint(name: string): Promise<void> {
    return this.objects.delete(folders.checkpoints + name);
  }

  async writeManifest(manifest: Manifest): Promise<void> {
    await this.objects.put(folders.backups + manifest.id, encodeDocument(readShape(manifestShape, manifest)));
  }

  /** Parts in `known` were just read, and are not written again. */
  async writePartitions(partitions: readonly PartitionEntry[], known: readonly PartName[] = []): Promise<PartName[]> {
    const names: PartName[] = [];
    for (let from = 0; from < partitions.length; ) {
      let end = from;
      for (let count = 0; end < partitions.length && count < entriesPerPart; end++) {
        count += 1 + partitions[end]!.segments.length;
      }
      names.push(await this.writePart({ partitions: partitions.slice(from, end) }, partitionsShape, known));
      from = end;
    }
    return names;
  }

  writeGroups(groups: GroupsPart): Promise<PartName> {
    return this.writePart(groups, groupsShape, []);
  }

  writeAccess(access: AccessPart): Promise<PartName> {
    return this.writePart(access, accessShape, []);
  }

  /** Validates the part first, so that nothing unreadable is written. */
  private async writePart<T>(value: T, shape: Shape<T>, known: readonly PartName[]): Promise<PartName> {
    const { name, bytes } = encodePart(readShape(shape, value));
    if (!known.includes(name)) await this.objects.put(folders.parts + name, bytes());
    return name;
  }

  private async part<T>(name: PartName, shape: Shape<T>): Promise<T> {
    const key = folders.parts + name;
    return decodePart(await this.read(key), name, shape, this.objects.address + key);
  }

  private async document<T>(key: string, shape: Shape<T>): Promise<T> {
    return decodeDocument(await this.read(key), shape, this.objects.address + key);
  }

  private async read(key: string): Promise<Uint8Array> {
    const name = this.objects.address + key;
    try {
      return await readAll(this.objects.get(key, null), maxDocumentBytes, name);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.reason === 'missing') throw new DamagedBackup(`${name} is missing`);
      throw error.reason === 'damaged' ? new DamagedBackup(error.message) : error;
    }
  }

  private async namesIn(folder: string): Promise<string[]> {
    return Array.fromAsync(listAll(this.objects, folder), ({ key }) => key.slice(folder.length));
  }
}

/** The segment as `BackupDestination.segments` knows it. */
export function storedSegment(
  topic: Pick<TopicEntry, 'name' | 'id'>,
  partition: number,
  { startOffset, segmentId }: Pick<SegmentEntry, 'startOffset' | 'segmentId'>,
): StoredSegment {
  return { topic: topic.name, topicId: topic.id, partition, startOffset, segmentId, customMetadata: null };
}
