/** A file operation that the kernel holds up on one partition delays no other partition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetch, NodeClient, readAll } from '../support/clients/calls.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { batchOf } from '../support/clients/messages.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { until } from '../support/nodes/until.ts';
import { create, Gates, largeBytes, others, smallBytes, useOthers, write } from './gates.ts';

const onLinux = { skip: process.platform !== 'linux' };
/** Each large batch rolls a segment, which is then synced, renamed and unlinked. */
const rolling = { 'segment.bytes': String(1 << 20), 'retention.bytes': '1', 'file.delete.delay.ms': '0' };

test('other partitions go on while a file operation is held on a leader or a follower', onLinux, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const gates = { leader: new Gates(t), follower: new Gates(t) };
  const cluster = await TestCluster.start(
    [gates.leader.member(1), { ...gates.follower.member(2), roles: 'broker' }],
    t,
  );
  const [victim, producer, consumer] = await Promise.all([1, 2, 3].map(() => NodeClient.connect(cluster.portOf(1), t)));
  const onBoth = (count: number) => Array.from({ length: count }, () => [1, 2]);
  const replicated = { ...rolling, 'min.insync.replicas': '2' };
  await create(victim, 'held', onBoth(1), { ...replicated, 'flush.messages': '1' });
  await create(victim, 'held-many', onBoth(24), replicated);
  await create(producer, 'other', onBoth(others.length), replicated);
  await create(producer, 'durable', onBoth(others.length), { ...replicated, 'flush.messages': '1' });
  const all = [...onBoth(24).keys()];
  await write(victim, 'held-many', all, largeBytes);
  await write(victim, 'held', [0], largeBytes);
  const useBoth = async () => {
    for (const topic of ['other', 'durable']) await useOthers(producer, consumer, topic);
  };

  for (const [role, gate] of Object.entries(gates)) {
    const cases = [
      ['write', smallBytes],
      ...['write', 'sync', 'open', 'unlink'].map((kind) => [kind, largeBytes] as const),
    ] as const;
    for (const [kind, bytes] of cases) {
      await t.test(`${kind} after a batch of ${bytes} bytes, on the ${role}`, () =>
        gate.hold(kind, () => write(victim, 'held', [0], bytes), useBoth),
      );
    }
    await t.test(`the background syncs of many rolled segments, on the ${role}`, () =>
      gate.hold('sync', () => write(victim, 'held-many', all, largeBytes), useBoth, 14),
    );
  }
});

test('a mirror copies its other partitions while a write is held', onLinux, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const gates = new Gates(t);
  const [source, copy] = await Promise.all([startMillrace({}, t), TestCluster.start([gates.member(1)], t)]);
  const [producer, consumer] = await Promise.all(
    [source.port, copy.portOf(1)].map((port) => NodeClient.connect(port, t)),
  );
  await create(producer, 'held', [[1]], {});
  await create(
    producer,
    'other',
    others.map(() => [1]),
    {},
  );
  const millrace = new InProcessCli(copy.bootstrap());
  await millrace.run(`mirror create copy --from ${source.bootstrap} --topics held,other`);
  const isCopied = async (offset: number) => {
    const { responses } = await fetch(consumer.wire, 'held', new Map([[0, offset]]));
    return (responses[0]?.partitions[0].records?.length ?? 0) > 0;
  };
  await until(() => isCopied(0));
  const values = [1, 2].map((value) => new Uint8Array(largeBytes).fill(value));
  const during = async () => {
    await producer.produce('held', 0, batchOf([values[1]]));
    await useOthers(producer, consumer);
  };
  await gates.hold('write', () => producer.produce('held', 0, batchOf([values[0]])), during);
  await until(() => isCopied(2));
  assert.ok(Buffer.concat((await readAll(copy.portOf(1), 'held', 0)).slice(1)).equals(Buffer.concat(values)));
});
