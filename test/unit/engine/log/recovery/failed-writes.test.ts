/** On ext4, the blocks of a write that has failed read as EIO once they have left the page cache. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appendTo } from '../../../../support/worlds/log-fixture.ts';
import type { SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';
import { openStored, pathOf, storedLog } from '../stored-log.ts';

const afterFailure = { cleanShutdown: false, isAfterSystemCrash: true, recoveryPoint: 4, replicaCount: 1 };
const files = await storedLog(5, (offset) => (offset === 4 ? { valueBytes: 3 << 20 } : {}));

/** No block of the last segment, which has 3 MiB, can be read, until the device `returns` at its first write. */
function unreadable(device: 'works' | 'fails' | 'returns'): SimulatedDiskOptions {
  let isReadable = false;
  return {
    fault: ({ kind, path }) => {
      if (kind === 'read') return path === pathOf(4) && !isReadable ? { code: 'EIO' } : null;
      if (kind !== 'replaceFile' || !path.includes('probe')) return null;
      isReadable = device === 'returns';
      return device === 'fails' ? { code: 'EIO' } : null;
    },
  };
}

test('a log ends before the unreadable blocks of a failed write, however many they are', async () => {
  const { log } = await openStored(files, afterFailure, unreadable('works'));
  assert.equal(await appendTo(log, {}), 4);
});

test('a log is not truncated at many unreadable blocks if its device fails, or was only away', async () => {
  for (const device of ['fails', 'returns'] as const)
    await assert.rejects(openStored(files, afterFailure, unreadable(device)), /read .*4\.log/, device);
});

test('a log is not truncated at many unreadable blocks that no failed write explains', async () => {
  for (const options of [{ recoveryPoint: 5 }, { isAfterSystemCrash: false }])
    await assert.rejects(openStored(files, { ...afterFailure, ...options }, unreadable('works')), /read .*4\.log/);
});
