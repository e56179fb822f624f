import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import type { Voter } from '#engine/raft/types.ts';
import { Cluster, voterOf } from './raft-cluster.ts';

test("a voter update is rejected unless it has the voter's endpoints and identity", () => {
  const cluster = new Cluster({ seed: 1, voters: [1, 2, 3], dynamic: true });
  for (const node of cluster.nodes.values()) node.start();
  cluster.advance(10_000);
  const leader = [...cluster.nodes.values()].find((node) => node.raft?.canAppend === true);
  assert.ok(leader?.raft, 'one is elected');
  const before = leader.raft.voters;
  const told = voterOf((leader.id % 3) + 1);
  const { epoch } = leader.raft;
  const endpoint = { ...told.endpoints[0]!, port: 7 };
  const tell = (news: Partial<Voter>) => {
    const voter = { ...told, endpoints: [endpoint], ...news };
    cluster.sendRequest(leader, -1, leader.id, { kind: 'update-voter', epoch, voter });
    cluster.advance(100);
  };
  tell({ directoryId: zeroUuid });
  tell({ endpoints: [] });
  tell({ endpoints: [{ ...endpoint, name: 'ANOTHER' }] });
  tell({ minKraftVersion: 0, maxKraftVersion: 0 });
  tell({ minKraftVersion: 2, maxKraftVersion: 3 });
  tell({ minKraftVersion: -1 });
  assert.deepEqual(leader.raft.voters, before);
  tell({});
  assert.deepEqual(leader.raft.voters.find(({ id }) => id === told.id)?.endpoints, [endpoint]);
});
