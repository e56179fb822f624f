import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { markLoss, unmarkLossWhenInSync } from '#engine/coordinator/loss-marker.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { endDoubt } from '#engine/metadata/columns/partition-runtime.ts';
import { BrokerRestart } from '#engine/replica/common/broker-restart.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const epoch = 7;
const former = { formerEpoch: epoch, formerLogDirs: ['a'] };

function usedDisk(): SimulatedDisk {
  const disk = new SimulatedDisk({ root: '/data' });
  disk.replaceFile(checkpointFileNames.highWatermark, new Uint8Array(1), assert.ifError);
  return disk;
}

const directoryOn = (disk: SimulatedDisk, previousBrokerEpoch: number) =>
  ({ disk, previousBrokerEpoch }) as unknown as NodeDirectory;
const start = (disk: SimulatedDisk, previousEpoch: number, ids: (string | undefined)[] = ['a']) =>
  markLoss([directoryOn(disk, previousEpoch)], ids, former);

test('a new broker and one that has kept its epoch have lost nothing', async () => {
  const unregistered = { formerEpoch: undefined, formerLogDirs: [] };
  assert.equal(await markLoss([directoryOn(new SimulatedDisk({ root: '/data' }), -1)], ['a'], unregistered), undefined);
  assert.equal(await start(usedDisk(), epoch), undefined);
});

test('a system crash is remembered after a restart that shows none', async () => {
  const disk = usedDisk();
  assert.deepEqual([await start(disk, -1), await start(disk, epoch)], ['unflushed', 'unflushed']);
});

test('an emptied directory is remembered after it has been used and has crashed', async () => {
  const disk = new SimulatedDisk({ root: '/data' });
  assert.equal(await start(disk, -1), 'flushed');
  disk.replaceFile(checkpointFileNames.highWatermark, new Uint8Array(1), assert.ifError);
  assert.equal(await start(disk.crash({ survives: () => false }), -1), 'flushed');
});

test('a directory that is no longer configured is lost, but one that is offline is not', async () => {
  assert.equal(await start(usedDisk(), epoch, ['b']), 'flushed');
  assert.equal(await start(usedDisk(), epoch, ['b', undefined]), undefined);
});

test('a restored copy of another broker epoch has lost flushed records, but an added directory has not', async () => {
  assert.equal(await start(usedDisk(), epoch - 1), 'flushed');
  const directories = [directoryOn(usedDisk(), epoch), directoryOn(new SimulatedDisk({ root: '/new' }), -1)];
  assert.equal(await markLoss(directories, ['a', 'b'], former), 'unflushed');
});

test('the markers stay until each replica is in an ISR with another one, and is not in doubt', async () => {
  const [disk, clock] = [new SimulatedDisk({ root: '/data' }), new SteppedClock()];
  await start(disk, -1);
  const replica = { isr: [2, 3], doubt: endDoubt.none as number };
  const partitions = {
    ...{ rowCount: 3, isLive: () => true, isr: (row: number) => (row === 2 ? replica.isr : []) },
    ...{ hasReplica: (row: number) => row > 0, replicaCount: (row: number) => (row === 1 ? 1 : 3) },
  };
  const metadata = { partitions, runtime: { endDoubt: () => replica.doubt } } as never;
  const lossEnded = new Int32Array(1);
  const restart = new BrokerRestart(clock, () => 0);
  restart.started({ metadataOffset: 0, isOutdated: true, loss: 'flushed', lossEnded });
  const unmarking = unmarkLossWhenInSync([directoryOn(disk, -1)], {
    nodeId: 1,
    metadata,
    clock,
    lossEnded,
    isClosed: () => false,
  });
  const lossWith = async (change: Partial<typeof replica>) => {
    Object.assign(replica, change);
    clock.advance(1000);
    await new Promise(setImmediate);
    const loss = await start(disk, epoch);
    assert.equal(restart.loss, loss, 'the shards agree with the markers');
    return loss;
  };
  for (const change of [{}, { isr: [1] }, { isr: [1, 2], doubt: endDoubt.mayLackRecords }])
    assert.equal(await lossWith(change), 'flushed');
  assert.equal(await lossWith({ doubt: endDoubt.none }), undefined);
  await unmarking;
});
