/** The files in which a replica notes what it may have lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  expectedEndFileName,
  leaderEpochFileName,
  recoveredStraysFileName,
  uncleanEpochFileName,
} from '#engine/log/files/file-names.ts';
import { openStored, storedLog, without } from '../stored-log.ts';

const epochFile = `topic-0/${leaderEpochFileName}`;

for (const name of [expectedEndFileName, recoveredStraysFileName, uncleanEpochFileName]) {
  test(`a lack of descriptors is not taken for a corrupt ${name}`, async () => {
    const files = { ...(await storedLog()), [`topic-0/${name}`]: new TextEncoder().encode('0\n1\n1\n') };
    const fault = ({ path }: { path: string }) => (path.endsWith(name) ? { code: 'EMFILE' as const } : null);
    await assert.rejects(openStored(files, {}, { fault }), { code: 'EMFILE' });
  });
}

test('every epoch may have been unclean if the checkpoint files were deleted after a clean shutdown', async () => {
  const { log, disk } = await openStored(without(await storedLog(), epochFile), { replicaCount: 3 });
  assert.ok(log.evidence.uncleanEpochs.unclean > log.epochs.latest);
  const reopened = await openStored(disk.crash().contents(), { replicaCount: 3, cleanShutdown: false });
  assert.deepEqual(reopened.log.evidence.uncleanEpochs, log.evidence.uncleanEpochs);
});

test('a missing leader-epoch-checkpoint means no unclean epoch after a crash, or for a sole or empty replica', async () => {
  const files = without(await storedLog(), epochFile);
  const cases = [
    { replicaCount: 3, cleanShutdown: false },
    { replicaCount: 1 },
    { replicaCount: 3, logStartOffset: 10 },
  ];
  for (const options of cases) assert.equal((await openStored(files, options)).log.evidence.uncleanEpochs.unclean, -1);
});

test('unclean epochs that are on disk stay as they are if the leader epochs are deleted', async () => {
  const noted = { [`topic-0/${uncleanEpochFileName}`]: new TextEncoder().encode('0\n-1\n0\n') };
  const { log } = await openStored({ ...without(await storedLog(), epochFile), ...noted }, { replicaCount: 3 });
  assert.deepEqual(log.evidence.uncleanEpochs, { unclean: -1, unverified: 0 });
});

test('a corrupt list of stray logs causes one warning, and is removed', async () => {
  const path = `topic-0/${recoveredStraysFileName}`;
  const { disk, logger } = await openStored({ ...(await storedLog()), [path]: new Uint8Array(8) });
  assert.equal(logger.lines.filter(({ message }) => message.includes('list of stray logs')).length, 1);
  assert.equal(path in disk.contents(), false);
});

test('a file of unclean epochs that is longer than 256 bytes is corrupt, whatever it begins with', async () => {
  const bytes = new TextEncoder().encode('0\n-1\n-1\n'.padEnd(257, '\n'));
  const { log } = await openStored({ ...(await storedLog()), [`topic-0/${uncleanEpochFileName}`]: bytes });
  assert.ok(log.evidence.uncleanEpochs.unclean > log.epochs.latest);
});
