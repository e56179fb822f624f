import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configRecord, openNode, testVoter, until } from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { SimulatedStore } from '../../../support/worlds/simulated-store.ts';

const staticVoters = [testVoter()];

test('records that a killed process had not flushed are synced before the next process relies on them', async () => {
  const store = new SimulatedStore({ files: {}, directories: [] });
  let mayFlush = true;
  const defer = ({ kind }: { kind: string }, run: () => void): void => {
    if (mayFlush || kind !== 'sync') run();
  };
  const killed = await openNode(new SimulatedDisk({ store, defer }), { staticVoters });
  await killed.driver.start();
  await until(killed, () => killed.listener.leads !== null);
  mayFlush = false;
  killed.driver.append(1, [configRecord('a', '1')]);
  const endOffset = killed.driver.endOffset();

  const disk = new SimulatedDisk({ store });
  const next = await openNode(disk, { staticVoters });
  assert.equal(next.driver.endOffset(), endOffset, 'it is in the page cache');
  const afterPowerFailure = await openNode(disk.crash({ survives: () => false }), { staticVoters });
  assert.equal(afterPowerFailure.driver.endOffset(), endOffset);
});

test('a voter change is appended only after a new leader has finished reading its log', async () => {
  const held: { readonly kind: string; readonly run: () => void }[] = [];
  const holds = new Set<string>();
  const disk = new SimulatedDisk({
    defer: ({ kind }, run) => {
      if (holds.has(kind)) held.push({ kind, run });
      else run();
    },
  });
  const release = (kind: string): void => {
    holds.delete(kind);
    for (const each of held) if (each.kind === kind) each.run();
  };
  const first = await openNode(disk, { staticVoters });
  await first.driver.start();
  await until(first, () => first.listener.leads !== null);
  first.driver.upgradeKraftVersion(1, 1);
  first.driver.append(1, [configRecord('a', '1')]);
  await until(first, () => first.listener.committedState.has('a'));
  await first.driver.close();

  const node = await openNode(disk);
  const { driver, listener } = node;
  holds.add('read');
  await driver.start();
  await until(node, () => held.length > 0);
  assert.equal(driver.role, 'leader');
  holds.add('sync');
  const endpoints = [{ name: 'CONTROLLER', host: 'moved', port: 9093 }];
  const epoch = driver.epoch();
  const responses: string[] = [];
  const change = { kind: 'update-voter', epoch, voter: { ...testVoter(), endpoints } } as const;
  driver.receive(change, ({ error }) => responses.push(error));
  assert.deepEqual(driver.voters[0]?.endpoints, endpoints);

  listener.onLeader = () => void driver.append(epoch, [configRecord('b', '2')]);
  release('read');
  release('sync');
  await until(node, () => listener.committedState.has('b'));
  assert.deepEqual(responses, ['none']);
  assert.deepEqual(node.failures, []);
});

test('requests that arrive while the snapshot is loading are served after startup', async () => {
  const { driver, failures } = await openNode(new SimulatedDisk(), { staticVoters });
  const responses: string[] = [];
  const { id, directoryId } = testVoter();
  const begin = { kind: 'begin-epoch', leaderId: 2, epoch: 1, voter: { id, directoryId }, endpoints: [] } as const;
  driver.receive(begin, ({ error }) => responses.push(error));
  assert.deepEqual([responses, failures], [[], []]);
  await driver.start();
  assert.equal(responses.length, 1);
  assert.deepEqual(failures, []);
});

test('a log that ends before the latest snapshot, in the same epoch, continues after that snapshot', async () => {
  const disk = new SimulatedDisk();
  const node = await openNode(disk, { staticVoters, snapshots: { maxBytesBetween: 200 } });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  const snapshots = () => Object.keys(disk.contents()).filter((path) => path.endsWith('.checkpoint'));
  const writeSnapshot = async (name: string): Promise<void> => {
    const count = snapshots().length;
    node.driver.append(1, [configRecord(name, 'x'.repeat(300))]);
    await until(node, () => snapshots().length > count);
  };
  await writeSnapshot('a');
  const earlier = disk.copy().contents();
  await writeSnapshot('b');
  const latest = snapshots().sort().at(-1)!;
  const files = { ...earlier, [latest]: disk.contents()[latest] };
  const next = await openNode(new SimulatedDisk({ files }), { staticVoters });
  assert.equal(next.driver.endOffset(), node.driver.endOffset());
});
