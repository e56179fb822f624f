/**
 * Flips a random bit in a stopped node's files, and starts the node. If startup fails, the error must name the file,
 * which the operator then restores. Partition segments and indexes are covered by ../corruption and ./damage.ts.
 */
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';

const flipIn = (kind: string): string => `a bit is flipped in ${kind}`;

export const delayFlipPath = flipIn('delayed-records-checkpoint');
export const flipPaths = [
  metaPropertiesFileName,
  ...['.log', '.checkpoint', 'quorum-state', 'leader-epoch-checkpoint'].map((name) => `metadata ${name}`),
].map(flipIn);

function kindOf(path: string): string {
  return path.replace(/^.*\/[\d-]*/, path.startsWith(metadataLogDirectory) ? 'metadata ' : '');
}

/** The manual promises to correct a metadata batch only up to 64 KiB. After a flip in a larger one, the node fetches the log. */
function isUncorrectable(path: string, intact: Uint8Array, positionBytes: number): boolean {
  if (!/^metadata \.(log|checkpoint)$/.test(kindOf(path))) return false;
  let endBytes = 0;
  for (const { length } of splitBatches(intact)) {
    endBytes += length;
    if (positionBytes < endBytes) return length > 64 * 1024;
  }
  return false;
}

export class BitFlips {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private last: { readonly node: SimulatedNode; readonly path: string; readonly intact: Uint8Array } | undefined;
  private readonly flipped = new Set<string>();

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
  }

  start(): void {
    const { cluster, random } = this;
    cluster.world.scheduler.after(random.below(200), () => {
      if (cluster.world.isCalm) return;
      const isReady = cluster.hasData ? cluster.isSettled : cluster.nodes.every(({ hasJoined }) => hasJoined);
      if (isReady) this.flip(pick(random, cluster.nodes));
      this.start();
    });
  }

  /** Returns false unless the error names the flipped file, which is then restored. */
  refused(node: SimulatedNode, error: unknown): boolean {
    const { last } = this;
    if (last?.node !== node || !String(error).includes(last.path.split('/').at(-1)!)) return false;
    this.last = undefined;
    this.cluster.world.coverage.count(`a node refuses ${kindOf(last.path)}`);
    restartWith(node, last.path, 0, last.intact);
    return true;
  }

  private flip(node: SimulatedNode): void {
    const { random, flipped } = this;
    const { checkers, coverage, trace } = this.cluster.world;
    const files = Object.entries(node.disk.contents()).filter(
      ([path, { length }]) =>
        length > 0 && !/^\.(log|\w*index)/.test(kindOf(path)) && !flipped.has(`${node.id}/${path}`),
    );
    const [kind, ofKind] = pick(random, [...Map.groupBy(files, ([path]) => kindOf(path))]);
    const [path, intact] = pick(random, ofKind);
    // No CRC covers the first bytes of a batch.
    const positionBytes = random.below(Math.min(intact.length, random.oneIn(4) ? 17 : intact.length));
    const bit = random.below(8);
    // A harmless flip in a comment is never repaired, and may have disabled the file's checksum.
    if (path === metaPropertiesFileName) flipped.add(`${node.id}/${path}`);
    coverage.count(flipIn(kind));
    trace.note(`${node.id}: bit ${bit} at ${positionBytes} of ${path} is flipped`);
    if (isUncorrectable(path, intact, positionBytes)) checkers.tell((checker) => checker.damaged?.(node.id, path));
    this.last = { node, path, intact };
    restartWith(node, path, positionBytes, Uint8Array.of(intact[positionBytes]! ^ (1 << bit)));
  }
}

/** The change is durable, so that no power failure undoes it. */
function restartWith(node: SimulatedNode, path: string, positionBytes: number, bytes: Uint8Array): void {
  node.kill();
  node.disk.damage({ kind: 'write', path, positionBytes, bytes });
  node.disk.damage({ kind: 'sync', path });
  node.start();
}
