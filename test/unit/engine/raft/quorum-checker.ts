import assert from 'node:assert/strict';
import { type Node, textOf } from './raft-cluster.ts';

/** Checks the quorum invariants: one leader per epoch, and committed records stay committed on every node. */
export class QuorumChecker {
  readonly leaders = new Map<number, number>();
  readonly committed: string[] = [];
  readonly highWatermarks = new Map<string, number>();

  leader(id: number, epoch: number): void {
    assert.ok((this.leaders.get(epoch) ?? id) === id, `epoch ${epoch} has two leaders`);
    this.leaders.set(epoch, id);
  }

  /** Committed batches are identical on all nodes, and a node's high watermark never falls between restarts. */
  highWatermark(node: Node, offset: number): void {
    const life = `${node.id}/${node.incarnation}`;
    assert.ok(offset > (this.highWatermarks.get(life) ?? -1), 'the high watermark goes back');
    this.highWatermarks.set(life, offset);
    this.compare(node, offset);
  }

  compare(node: Node, offset: number): void {
    const below = node.log.all().filter((batch) => batch.lastOffset < offset);
    below.forEach((batch, index) => {
      const known = this.committed[index];
      if (known === undefined) this.committed.push(textOf(batch));
      else assert.equal(textOf(batch), known, `node ${node.id} has another committed record`);
    });
  }
}
