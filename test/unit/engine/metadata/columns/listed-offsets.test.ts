import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionRow } from '#engine/base/brands.ts';
import { runtimeColumn, runtimeRowWords } from '#engine/metadata/columns/layout.ts';
import { type ListedKind, ListedOffsets } from '#engine/metadata/columns/listed-offsets.ts';
import { SharedTable } from '#engine/ring/shared-columns.ts';

const row = 1 as PartitionRow;
const kinds = ['logStartOffset', 'highWatermark', 'lastStableOffset'] as const;

/** A leader in epoch 5, whose log starts at offset 10 in epoch 2, is stable up to 20 and committed up to 30. */
function listedLeader() {
  const table = new SharedTable({ rowWords: runtimeRowWords, rowsPerSegment: 2, segments: [] });
  table.grow();
  const listed = new ListedOffsets(table);
  table.setInt64(row, runtimeColumn.logStartOffset, 10);
  table.setInt64(row, runtimeColumn.highWatermark, 30);
  listed.list(row, 5, 2, 20);
  const read = (kind: ListedKind, leaderEpoch = 5) => {
    const into = { offset: -1, leaderEpoch: -1 };
    return listed.read(row, leaderEpoch, kind, into) ? [into.offset, into.leaderEpoch] : 'not listed';
  };
  return { table, listed, read };
}

test('other shards read the offsets of a leader only in its epoch, and only while it lists them', () => {
  const { listed, read } = listedLeader();
  assert.deepEqual(
    kinds.map((kind) => read(kind)),
    [
      [10, 2],
      [30, 5],
      [20, 5],
    ],
  );
  assert.deepEqual([read('highWatermark', 4), read('highWatermark', 6)], ['not listed', 'not listed']);
  listed.unlist(row);
  assert.equal(read('highWatermark'), 'not listed');
});

for (const isListedAgain of [false, true]) {
  const change = isListedAgain ? 'is truncated and leads again' : 'resigns and is truncated';
  test(`a reader reports no offset if the leader ${change} during the read`, (t) => {
    for (const kind of kinds) {
      const { table, listed, read } = listedLeader();
      t.mock.method(table, 'readInt64', (_row: number, column: number) => {
        listed.unlist(row);
        table.setInt64(row, column, 0);
        if (isListedAgain) listed.list(row, 7, 7, 0);
        return SharedTable.prototype.readInt64.call(table, row, column);
      });
      assert.equal(read(kind), 'not listed', kind);
    }
  });
}
