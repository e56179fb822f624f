import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';

const message = 'a replica of a compacted topic is being replicated again; it deletes the stray log once it is in sync';
const reasons = {
  'removed tombstones': 'tombstones are missed',
  marker: 'a marker is missed',
  'given up': 'compacted records are given up',
};

export const oldCopyPaths = [...Object.values(reasons), 'an old copy is deleted'];

interface OldCopy {
  readonly nodeId: number;
  readonly reason: string;
  readonly stray: string;
  readonly endOffset: number;
}

/** Checks that replicas are replicated again only when they must be, and keep their old copies for long enough. */
export class OldCopies {
  readonly #cluster: Cluster;
  readonly #partition: string;
  readonly #existing = new Set<OldCopy>();
  #recent: OldCopy[] = [];

  constructor(cluster: Cluster, partition: string) {
    this.#cluster = cluster;
    this.#partition = partition;
    cluster.world.onLogged = (nodeId, text, fields) => {
      if (text !== message) return;
      const copy = { ...(fields as OldCopy), nodeId };
      this.#existing.add(copy);
      this.#recent.push(copy);
      for (const [words, path] of Object.entries(reasons))
        if (copy.reason.includes(words)) cluster.world.coverage.count(path);
    };
  }

  get areDeleted(): boolean {
    return this.#existing.size === 0;
  }

  checkCount(allowed: number): void {
    if (this.#recent.length > allowed)
      throw new InvariantViolated(
        'only a replica that has missed a purge is replicated again',
        JSON.stringify(this.#recent),
      );
    this.#recent = [];
  }

  look(replicas: readonly number[]): void {
    for (const copy of this.#existing) {
      const { disk, data } = this.#cluster.node(copy.nodeId);
      if (disk.names.includes(copy.stray)) continue;
      this.#existing.delete(copy);
      this.#cluster.world.coverage.count('an old copy is deleted');
      const replica = data?.live().find(({ name }) => name === this.#partition);
      if (!replicas.includes(copy.nodeId) || replica?.hasLog !== true) continue;
      if (replica.log.flushedOffset < Math.max(copy.endOffset, replica.log.copies.state.lossOffset))
        throw new InvariantViolated('an old copy stays until the new one has replaced it', JSON.stringify(copy));
    }
  }
}
