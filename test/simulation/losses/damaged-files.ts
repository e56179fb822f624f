import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { afterDamage, damageKinds, pickPage } from '../../support/samples/file-damage.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { parentOf } from '../../support/worlds/simulated-files.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { World } from '../world/world.ts';

/** In smaller files, zeroes and garbage cover less than a page, so that they hit every part of a file alone too. */
const pageBytes = 4096;
const kinds = [...damageKinds, 'truncated between batches', 'unreadable', 'unreadable once'] as const;

/** The kinds of files that a long run must hit. Any other file in these directories is hit as well. */
const fileKinds = [
  ...['.log', '.index', '.timeindex', '.snapshot', 'leader-epoch-checkpoint', 'partition.metadata'],
  ...['.log', '.checkpoint', 'quorum-state'].map((name) => `metadata ${name}`),
  ...['meta.properties', 'replication-offset-checkpoint', 'recovery-point-offset-checkpoint'],
];

export const damagedFilePaths = [
  ...kinds.map((kind) => `a file is ${kind}`),
  ...fileKinds.map((kind) => `damage to ${kind}`),
];

function kindOf(path: string): string {
  return path.replace(/^.*\/[\d-]*/, path.startsWith(metadataLogDirectory) ? 'metadata ' : '');
}

/** Damages files durably, and remembers which. */
export class DamagedFiles {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #paths = new Map<SimulatedNode, string[]>();

  constructor(world: World) {
    this.#world = world;
    this.#random = world.chance();
  }

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  /** Whether a file with this text in its path was ever damaged on the node. */
  has(node: SimulatedNode, text: string): boolean {
    return this.#paths.get(node)?.some((path) => path.includes(text)) === true;
  }

  hasAny(node: SimulatedNode): boolean {
    return this.#paths.has(node);
  }

  hasMetadata(node: SimulatedNode): boolean {
    return this.has(node, metadataLogDirectory);
  }

  /** Damages a random file of the directory, if it has any. */
  damage(node: SimulatedNode, directory: string): void {
    const random = this.#random;
    const { trace, coverage, checkers } = this.#world;
    const files = Object.entries(node.disk.contents())
      .filter(([path, { length }]) => length > 0 && parentOf(path) === directory && !path.endsWith('.deleted'))
      // Damage to a segment that is about to replace others equals damage just after that, which the model can follow.
      .filter(([path]) => !node.isUp || !/\.log\.(cleaned|swap)$/.test(path))
      .sort(([a], [b]) => (a < b ? -1 : 1));
    if (files.length === 0) return;
    const byKind = Map.groupBy(files, ([path]) => kindOf(path));
    const segments = files.filter(([path]) => path.endsWith('.log'));
    const ofKind = segments.length > 0 && random.oneIn(2) ? segments : pick(random, [...byKind.values()]);
    const [path, bytes] = random.oneIn(3) ? ofKind.at(-1)! : pick(random, ofKind);
    const kind = pick(
      random,
      kinds.filter((each) => each !== 'truncated between batches' || path.endsWith('.log')),
    );
    const isMetadata = directory === metadataLogDirectory;
    const life = node.life!;
    const { hasFeltDiskFault } = life;
    const change = apply(node, kind, path, bytes, random);
    // A running node may end if its metadata log fails, but not because of any other file.
    life.hasFeltDiskFault = hasFeltDiskFault || isMetadata;
    this.#paths.set(node, [...(this.#paths.get(node) ?? []), path]);
    if (isMetadata) checkers.tell((checker) => checker.damaged?.(node.id, path));
    trace.note(`${node.id}: FAULT: ${path} of ${bytes.length} bytes is ${kind}${change}`);
    coverage.count(`a file is ${kind}`);
    coverage.count(`damage to ${kindOf(path)}`);
  }
}

function apply(
  node: SimulatedNode,
  kind: (typeof kinds)[number],
  path: string,
  bytes: Uint8Array,
  random: SeededRandom,
): string {
  if (kind === 'unreadable' || kind === 'unreadable once') {
    const [startBytes, endBytes] = pickPage(bytes.length, pageBytes, random);
    const failuresLeft = kind === 'unreadable' ? Number.POSITIVE_INFINITY : 1;
    if (kind === 'unreadable') replaceContents(node, path, bytes.slice().fill(0, startBytes, endBytes));
    node.disk.addBadSector(path, { startBytes, endBytes, failuresLeft });
    return ` from ${startBytes} to ${endBytes}`;
  }
  const left =
    kind === 'truncated between batches'
      ? bytes.subarray(0, pick(random, [0, ...batchStarts(bytes)]))
      : afterDamage(kind, bytes, bytes.length > pageBytes ? pageBytes : 64 << random.below(4), random);
  replaceContents(node, path, left);
  return left === null ? '' : ` from ${bytes.findIndex((byte, at) => byte !== left[at])}`;
}

function batchStarts(bytes: Uint8Array): number[] {
  const starts: number[] = [];
  for (const walk = new BatchWalk(bytes); walk.next(); ) starts.push(walk.at);
  return starts;
}

/** Null removes the file. */
export function replaceContents({ disk }: SimulatedNode, path: string, bytes: Uint8Array | null): void {
  if (bytes === null) disk.damage({ kind: 'remove', path });
  else {
    disk.damage({ kind: 'write', path, positionBytes: 0, bytes });
    disk.damage({ kind: 'truncate', path, sizeBytes: bytes.length });
    disk.damage({ kind: 'sync', path });
  }
  disk.damage({ kind: 'syncDirectory', path: parentOf(path) });
}
