/** A coordinator reports the same error for a topic that was deleted, and for one that it does not know yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { ScriptedBroker } from '../../support/clients/scripted-broker.ts';

const partitions = [{ partitionIndex: 0, leaderId: 0, replicaNodes: [0], isrNodes: [0] }];
const present = { name: 't', topicId: 'abcdefghijklmnopqrstuA', partitions };
const unknown = { name: 't', errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION };

for (const [title, topic, wantedCount] of [
  ['an auto-commit is retried if only the coordinator does not know the topic', present, 2],
  ['an auto-commit leaves out a topic that was deleted', unknown, 1],
] as const) {
  test(title, async () => {
    let commitCount = 0;
    await using broker: ScriptedBroker = await ScriptedBroker.listen(({ key }) => {
      const node = { nodeId: 0, host: '127.0.0.1', port: broker.port };
      if (key === apiKey.Metadata) return { brokers: [node], controllerId: 0, topics: [topic] };
      if (key === apiKey.FindCoordinator) return { coordinators: [{ key: 'g', ...node }] };
      if (key !== apiKey.OffsetCommit) return null;
      const code = ++commitCount === 1 ? errorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode.NONE;
      return { topics: [{ name: 't', partitions: [{ partitionIndex: 0, errorCode: code }] }] };
    });
    await using client = await connect({ bootstrap: broker.bootstrap, retryBackoffMs: 1 });
    await client.reader({ group: 'g', partitions: [{ topic: 't', partition: 0, from: 5 }] }).close();
    assert.equal(commitCount, wantedCount);
  });
}
