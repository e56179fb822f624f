import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { TopicHistory } from '#features/gateway/console/history/topic-history.ts';
import { TopicSampler } from '#features/gateway/console/history/topic-sampler.ts';
import { type Script, ScriptedBroker } from '../../../../support/clients/scripted-broker.ts';
import { freePort } from '../../../../support/nodes/free-port.ts';
import { eventually } from '../../../../support/nodes/until.ts';

test('sampling continues while a node is down', async () => {
  const awayPort = await freePort();
  let isAway = false;
  let end = 0n;
  const responses: Partial<Record<number, () => object>> = {
    [apiKey.Metadata]: () => ({
      // The cluster may name a dead node for a while.
      brokers: [
        { nodeId: 1, host: '127.0.0.1', port: broker.port },
        ...(isAway ? [{ nodeId: 2, host: '127.0.0.1', port: awayPort }] : []),
      ],
      controllerId: 1,
      topics: [
        {
          name: 'orders',
          partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, leaderId: isAway ? partitionIndex + 1 : 1 })),
        },
      ],
    }),
    [apiKey.DescribeTopicPartitions]: () => ({
      topics: [
        {
          name: 'orders',
          partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, leaderId: isAway ? partitionIndex + 1 : 1 })),
        },
      ],
    }),
    [apiKey.ListOffsets]: () => {
      end += 10n;
      const partitions = (isAway ? [0] : [0, 1]).map((partitionIndex) => ({ partitionIndex, offset: end }));
      return { topics: [{ name: 'orders', partitions }] };
    },
    [apiKey.ListGroups]: () => ({ groups: [{ groupId: 'billing', protocolType: 'consumer', groupState: 'Empty' }] }),
    [apiKey.OffsetFetch]: () => {
      const partitions = [{ partitionIndex: 0, committedOffset: 5n }];
      return { groups: [{ groupId: 'billing', topics: [{ name: 'orders', partitions }] }] };
    },
  };
  const script: Script = ({ key }) => responses[key]?.() ?? null;
  await using broker = await ScriptedBroker.listen(script);
  const history = new TopicHistory();
  const problems: unknown[] = [];
  await using _sampler = new TopicSampler({
    cluster: { bootstrap: broker.bootstrap, callTimeoutMs: 100 },
    history,
    everyMs: 5,
    failed: (error) => problems.push(error),
  });
  const moments = () => history.of('orders')?.atMs.length ?? 0;
  await eventually(async () => moments() > 3, 'the topics are looked at');
  isAway = true;
  const before = moments();
  await eventually(async () => moments() > before + 3, 'they are looked at without the other node');
  const { atMs, written, behind, leaders } = history.of('orders')!;
  assert.ok(written.at(-1)! > written[before]!, 'records in partitions of other nodes count');
  assert.ok(behind.get('billing')!.at(-1)! > behind.get('billing')![before]!, 'the last known offsets count');
  assert.equal(leaders[1]!.at(atMs).at(-1), 2);
  assert.deepEqual(problems, []);
});
