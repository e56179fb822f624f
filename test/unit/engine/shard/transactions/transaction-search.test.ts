/** A transaction that a search misses is aborted, so an incomplete search must have no result. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import {
  type CoordinatedPartitions,
  TransactionSearch,
  type TransactionSearchOptions,
} from '#engine/shard/transactions/transaction-search.ts';
import { partitionState } from '../../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';

const state = { name: '__transaction_state', id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions: 1, replicas: [1, 2] };
const listed = [{ transactionalId: 'a', producerId: 7n }];
const described = [{ transactionalId: 'a', errorCode: 0, topics: [{ topic: 'orders', partitions: [0, 2] }] }];

/** Starts a search on node 1, whose only coordinator is `leader`. */
function searching(leader: number) {
  const { metadata } = new ShardGroup(1, [{ ...state, leader }]);
  const waiting: ((code: number, states: readonly object[]) => void)[] = [];
  const results: (CoordinatedPartitions | null)[] = [];
  type Respond = (response: object) => void;
  const options = {
    nodeId: 1,
    metadata: new SharedMetadata(metadata.describe()),
    ask(_owner: number, _request: object, respond: Respond) {
      assert.equal(leader, 1);
      waiting.push((code, reply) => respond({ errorCode: code, reply }));
    },
    calls: {
      call(broker: number, _codecs: object, _request: object, respond: Respond) {
        assert.deepEqual([broker, leader], [2, 2]);
        waiting.push((code, transactionStates) => respond({ errorCode: code, transactionStates }));
      },
    },
  };
  new TransactionSearch(options as unknown as TransactionSearchOptions).search([7n], (found) => results.push(found));
  const respond = (states: readonly object[], code = 0): void => {
    assert.deepEqual(results, []);
    waiting.shift()!(code, states);
  };
  return { metadata, respond, results };
}

for (const [where, leader] of [
  ['this broker', 1],
  ['another broker', 2],
] as const) {
  test(`a coordinator on ${where} reports the partitions of a producer, or that it has none`, () => {
    const known = searching(leader);
    known.respond(listed);
    known.respond(described);
    assert.deepEqual(known.results, [new Map([[7n, new Set(['orders-0', 'orders-2'])]])]);
    const unknown = searching(leader);
    unknown.respond([]);
    assert.deepEqual(unknown.results, [new Map()]);
  });

  test(`a search has no result if a coordinator on ${where} fails or omits a transaction`, () => {
    const loading = searching(leader);
    loading.respond([], errorCode.COORDINATOR_LOAD_IN_PROGRESS);
    assert.deepEqual(loading.results, [null]);
    for (const states of [[], [{ transactionalId: 'a', errorCode: errorCode.NOT_COORDINATOR }]]) {
      const { respond, results } = searching(leader);
      respond(listed);
      respond(states);
      assert.deepEqual(results, [null]);
    }
  });

  test(`a search has no result if a coordinator on ${where} is elected again meanwhile`, () => {
    const { metadata, respond, results } = searching(leader);
    const row = metadata.topics.partitionRow(metadata.topics.findByNameString(state.name), 0);
    metadata.updatePartition(row, partitionState({ leader, leaderEpoch: 2, replicas: [1, 2], isr: [1, 2] }), 2);
    respond([]);
    assert.deepEqual(results, [null]);
  });
}

test('a search has no result while a coordinator has no leader', () => {
  assert.deepEqual(searching(-1).results, [null]);
});
