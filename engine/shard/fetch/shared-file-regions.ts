import type { FileRegion } from '../../base/disk.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { getWide, putWide } from '../../base/words.ts';
import { fetchEntry } from '../../replica/reading/fetch-entry.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';

/** A file region that another thread has pinned for this one. */
class PeerFileRegion implements FileRegion {
  readonly fd: number;
  readonly positionBytes: number;
  lengthBytes: number;
  readonly release: () => void;
  private isTruncated = false;
  private onTruncated: (() => void) | undefined;

  constructor(words: Int32Array, at: number, release: () => void) {
    this.fd = words[at + fetchEntry.regionDescriptor]!;
    this.positionBytes = getWide(words, at + fetchEntry.regionPosition);
    this.lengthBytes = words[at + fetchEntry.length]!;
    this.release = release;
  }

  whenTruncated(run: () => void): void {
    if (this.isTruncated) run();
    else this.onTruncated = run;
  }

  markTruncated(): void {
    this.isTruncated = true;
    this.onTruncated?.();
  }
}

/**
 * Shares pinned file regions between shards, so that `sendfile` works whichever thread owns a partition. A region stays
 * pinned until the sending shard releases it or dies.
 */
export class SharedFileRegions {
  private readonly mesh: Mesh;
  private readonly pinnedRegions = new FreshMap<number, { readonly link: MeshLink; readonly range: FileRegion }>();
  /** By owning thread, then by region id. */
  private readonly peerRegions = new Map<MeshLink, FreshMap<number, PeerFileRegion>>();
  /** Regions that were truncated while their fetch still waited for other shards. */
  private readonly truncatedEarly = new Set<string>();
  private lastRegionId = 0;

  constructor(mesh: Mesh) {
    this.mesh = mesh;
    mesh.handle(kind.fileRegionReleased, (_link, words, position) =>
      this.end(words[position + descriptorWord.argument]!),
    );
    mesh.handle(kind.fileRegionTruncated, (link, words, position) => {
      const regionId = words[position + descriptorWord.argument]!;
      const range = this.peerRegions.get(link)?.get(regionId);
      if (range !== undefined) range.markTruncated();
      else this.truncatedEarly.add(`${link.thread}/${regionId}`);
    });
  }

  /** The regions that this shard has pinned for others, and others for it. */
  get size(): number {
    return this.peerRegions.values().reduce((sum, regions) => sum + regions.size, this.pinnedRegions.size);
  }

  /** Writes the region into an entry of the peer's list. The region must be shared. */
  pin(link: MeshLink, at: number, range: FileRegion): void {
    if (link.isDead) {
      range.release();
      return;
    }
    const regionId = (this.lastRegionId % 0x7fffffff) + 1;
    this.lastRegionId = regionId;
    this.pinnedRegions.set(regionId, { link, range });
    link.arenaWords[at + fetchEntry.regionId] = regionId;
    link.arenaWords[at + fetchEntry.regionDescriptor] = range.fd;
    putWide(link.arenaWords, at + fetchEntry.regionPosition, range.positionBytes);
    range.whenTruncated(() => this.mesh.sendSmall(link, kind.fileRegionTruncated, regionId));
  }

  openPeerRegion(link: MeshLink, words: Int32Array, at: number): FileRegion {
    const regionId = words[at + fetchEntry.regionId]!;
    const regions = this.peerRegions.get(link) ?? new FreshMap<number, PeerFileRegion>();
    const range = new PeerFileRegion(words, at, () => {
      regions.delete(regionId);
      if (!link.isDead) this.mesh.sendSmall(link, kind.fileRegionReleased, regionId);
    });
    regions.set(regionId, range);
    if (this.truncatedEarly.size > 0 && this.truncatedEarly.delete(`${link.thread}/${regionId}`)) range.markTruncated();
    if (!link.isDead) this.peerRegions.set(link, regions);
    return range;
  }

  /** The regions that the dead thread pinned stay valid, because its shared descriptors are not closed. */
  failPeer(dead: MeshLink): void {
    this.peerRegions.delete(dead);
    for (const [regionId, { link }] of this.pinnedRegions.entries()) if (link === dead) this.end(regionId);
  }

  private end(regionId: number): void {
    const { range } = this.pinnedRegions.get(regionId)!;
    this.pinnedRegions.delete(regionId);
    range.release();
  }
}
