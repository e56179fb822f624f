import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stateWithin } from '#engine/raft/loss-states.ts';
import { Cluster } from './raft-cluster.ts';

for (const kind of ['torn-write', 'missing-data'] as const) {
  const isTorn = kind === 'torn-write';
  test(`after ${kind}, a voter ${isTorn ? 'stops waiting' : 'keeps waiting'} for an absent voter`, () => {
    const cluster = new Cluster({ seed: 1, voters: [1, 2, 3] });
    for (const node of cluster.nodes.values()) node.start();
    cluster.advance(10_000);
    for (const node of cluster.nodes.values()) node.crash();
    const started = [cluster.node(1), cluster.node(2)];
    const [damaged] = started;
    const durable = { ...damaged.log.end(), offset: damaged.log.end().offset + 1 };
    damaged.state = { ...damaged.state!, loss: { state: stateWithin(durable), cause: { kind, durable } } };
    for (const node of started) node.start();
    const hasLeader = () => started.some((node) => node.raft!.canAppend);
    cluster.advance(5000);
    assert.equal(hasLeader(), false);
    cluster.advance(20_000);
    assert.equal(hasLeader(), isTorn);
  });
}
