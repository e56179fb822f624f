/** Up to format version 4, a replica notes what it may have lost in small files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allUncleanEpochs } from '#engine/log/manifest/manifest.ts';
import { checksum } from '#native/checksum.ts';
import { manifestIn, withManifest } from '../../../../support/samples/manifests.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { logFixture, openTestLog, type TestLogOptions } from '../../../../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const strayId = 'a'.repeat(32);
const doubts = {
  'expected-end-checkpoint': '0\n14\n12\n',
  'unclean-epoch-checkpoint': '0\n3\n5\n',
  'recovered-strays': `0\n${strayId}\n`,
  durable: '',
};
const compactionLines = `0\n1 0 0 0 0 -1 0 1\n${'b'.repeat(32)} 7 8 9`;
const compaction = `${compactionLines}\n${checksum.crc32c(Buffer.from(compactionLines))}\n`;
const options = { replicaCount: 3, config: { flushMessages: 1 } };

async function version4(texts: Record<string, string>): Promise<Files> {
  const files = withManifest(await storedLog(), null);
  files['topic-0/partition.metadata'] = Buffer.concat([files['topic-0/partition.metadata'], Buffer.from('\r\n')]);
  for (const [name, text] of Object.entries(texts)) files[`topic-0/${name}`] = Buffer.from(text);
  return files;
}

function doubtsIn(files: Files) {
  const { expectedEnd, uncleanEpochs, strays, isDurable, isSettingAside } = manifestIn(files)!;
  return { expectedEnd, uncleanEpochs, strays, isDurable, isSettingAside };
}

test('the doubts of a log move into its manifest, and no power failure loses one', async () => {
  const start = { files: await version4({ ...doubts, 'compaction-checkpoint': compaction }), directories: ['topic-0'] };
  const recording = new RecordingDisk<never>(new SimulatedDisk(start));
  await openTestLog(recording, logFixture(), options);
  const states = [
    ...crashStates(start, recording.recorded, { maxDropped: 3, dropsPerStep: 20, random: new SeededRandom(1) }),
  ];
  assert.ok(states.length > 10);
  for (const { image } of states) {
    const { disk, log } = await openStored(image.files, { ...options, cleanShutdown: false });
    const setAside = Object.keys(disk.contents()).filter((path) => /^topic-0\.b+-stray\/\d+\.log$/.test(path));
    assert.deepEqual([log.logEndOffset, setAside.length], [0, 3]);
    assert.deepEqual(doubtsIn(disk.contents()), {
      expectedEnd: { offset: 14, flushedOffset: 12, loss: 'evident' },
      uncleanEpochs: { unclean: 3, unverified: 5 },
      strays: [{ id: strayId }, { id: 'b'.repeat(32), oldCopy: { endOffset: 7, lastEpoch: 8, sizeBytes: 9 } }],
      isSettingAside: false,
      isDurable: true,
    });
    assert.deepEqual(
      Object.keys(doubts).filter((name) => `topic-0/${name}` in disk.contents()),
      [],
    );
  }
});

test('a segment that version 4 has found missing, or would find, stays missing', async () => {
  const marked = without(await version4({}), pathOf(4));
  const unindexed = (files: Files) => without(files, pathOf(4, '.index'), pathOf(4, '.timeindex'));
  const unmarked = withManifest(marked, null);
  const compacted = { config: { cleanupCompact: true } };
  const cases: [Files, TestLogOptions, number[]][] = [
    [unindexed(marked), {}, [4]],
    [unmarked, compacted, [4]],
    [unindexed(unmarked), {}, []],
    [unindexed(marked), compacted, []],
    [{ ...unmarked, [pathOf(4, '.log.deleted')]: new Uint8Array(0) }, compacted, []],
    [marked, { generation: 7 }, []],
  ];
  for (const [at, [files, choices, expected]] of cases.entries()) {
    const first = await openStored(files, choices);
    const second = await openStored(first.disk.contents(), choices);
    assert.deepEqual([first.suspected, second.suspected], [expected, expected], `case ${at}`);
  }
});

test('a file that cannot be parsed or read still shows a doubt', async () => {
  const fault = ({ kind, path }: { kind: string; path: string }) =>
    kind === 'readFile' && path.endsWith('-checkpoint') && !path.includes('leader') ? { code: 'EIO' as const } : null;
  const corrupt = ['', '\0\0\0\0\0\0', '0\nx\n-2\n', '0\n-1\n-1\n'.padEnd(513, '\n')].map((text) => ({
    text,
    disk: {},
  }));
  for (const { text, disk } of [...corrupt, { text: '0\n1\n1\n', disk: { fault } }]) {
    const files = await version4({ 'expected-end-checkpoint': text, 'unclean-epoch-checkpoint': text });
    const { evidence } = (await openStored(files, options, disk)).log;
    assert.deepEqual([evidence.expectedEnd?.loss, evidence.uncleanEpochs], ['evident', allUncleanEpochs]);
  }
});

for (const name of [...Object.keys(doubts), 'partition.metadata']) {
  test(`a lack of descriptors is not taken for a corrupt ${name}`, async () => {
    const fault = ({ path }: { path: string }) => (path.endsWith(name) ? { code: 'EMFILE' as const } : null);
    await assert.rejects(openStored(await version4(doubts), {}, { fault }), { code: 'EMFILE' });
  });
}
