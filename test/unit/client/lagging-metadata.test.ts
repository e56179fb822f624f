/** The client rotates through the brokers for metadata, and a broker may learn of a new topic later than the others. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { connect } from '../../../client/client.ts';
import { ScriptedBroker } from '../../support/clients/scripted-broker.ts';

const nodeIds = [0, 1, 2];
const partitions = [{ partitionIndex: 0, leaderId: 0, replicaNodes: nodeIds, isrNodes: nodeIds }];
const present = { name: 't', topicId: 'abcdefghijklmnopqrstuA', partitions };
const unknown = { name: 't', errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION };

/** Starts three brokers, which all know the topic until the test changes `state.knownBy`. */
async function startCluster(t: TestContext) {
  const state = { knownBy: nodeIds, metadataRequests: 0 };
  const brokers: ScriptedBroker[] = [];
  for (const id of nodeIds) {
    const broker = await ScriptedBroker.listen(({ key }) => {
      if (key === apiKey.DeleteTopics) return { responses: [{ name: 't' }] };
      if (key !== apiKey.Metadata) return null;
      state.metadataRequests++;
      return {
        brokers: brokers.map(({ port }, nodeId) => ({ nodeId, host: '127.0.0.1', port })),
        controllerId: 0,
        topics: [state.knownBy.includes(id) ? present : unknown],
      };
    });
    t.after(() => broker[Symbol.asyncDispose]());
    brokers.push(broker);
  }
  const client = await connect({ bootstrap: brokers[0]!.bootstrap });
  t.after(() => client.close());
  return { state, admin: client.admin };
}

test('a listed topic is found although two of three brokers do not know it yet', async (t) => {
  const { state, admin } = await startCluster(t);
  assert.deepEqual(await admin.topics(), ['t']);
  for (const id of [...nodeIds, 0, 0, 2, 1]) {
    state.knownBy = [id];
    assert.equal((await admin.topic('t')).partitions.length, 1);
  }
});

test('a topic that another client deleted is unknown after one request to each broker', async (t) => {
  const { state, admin } = await startCluster(t);
  await admin.topic('t');
  Object.assign(state, { knownBy: [], metadataRequests: 0 });
  assert.equal(await admin.findTopic('t'), null);
  assert.equal(state.metadataRequests, 3);
  assert.equal(await admin.findTopic('t'), null);
  assert.equal(state.metadataRequests, 4);
});

test('a topic that this client deleted is unknown after one request', async (t) => {
  const { state, admin } = await startCluster(t);
  await admin.topic('t');
  await admin.deleteTopic('t');
  Object.assign(state, { knownBy: [], metadataRequests: 0 });
  assert.equal(await admin.findTopic('t'), null);
  assert.equal(state.metadataRequests, 1);
});
