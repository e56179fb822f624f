/** Data compatibility: a data directory of every format version opens without loss. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JournalEntry } from '#engine/log/journal/frames.ts';
import { entriesIn, isWithoutJournal } from '../support/nodes/journals.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { scrubBroker } from '../support/nodes/scrub.ts';
import { readStored } from '../support/nodes/stored-data.ts';
import { checkStoredDelays } from '../support/nodes/stored-delays.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const stored = join(import.meta.dirname, 'stored-data');
const page = readFileSync(join(import.meta.dirname, '../../docs/reference/compatibility.md'), 'utf8');
/** The commits in the table of format versions, and the releases that changed no format. */
const versions = [...page.matchAll(/^\| \d+ \| `([0-9a-f]{7})[0-9a-f]*` \|/gm)].map(([, commit]) => commit!);
const commits = [...versions, 'f2bcebd', '05d2930', 'a2cd035', '48777d5', '1c8325e', 'bef9a4c', '16b8613'];
const withDelays = commits.slice(2);
/** The examples from format version 4 on, whose last records are only in their journals. */
const withJournal = [...versions.slice(3), '1c8325e', 'bef9a4c', '16b8613'].map((commit) => `${commit}-killed`);

test('every format version in the docs has its commit and its stored examples', () => {
  assert.ok(versions.length > 0);
  const names = commits.flatMap((commit) => ['clean', 'killed'].map((end) => `${commit}-${end}`));
  const files = names.flatMap((name) => [`${name}.json`, `${name}.tar.gz`]);
  assert.deepEqual(readdirSync(stored).sort(), files.sort());
});

for (const name of commits.flatMap((commit) => [`${commit}-clean`, `${commit}-killed`])) {
  test(`the data directory ${name} has every record and offset, before and after a restart`, async (t) => {
    const home = tempDirFor(t);
    const unpacked = await runCommand('tar', ['-xzf', join(stored, `${name}.tar.gz`), '-C', home]);
    assert.equal(unpacked.code, 0, unpacked.stderr);
    // The records are compared as they were stored: nothing may be cleaned or expire meanwhile.
    const properties = {
      'log.cleaner.enable': 'false',
      'log.retention.ms': '-1',
      'offsets.retention.minutes': '99999999',
    };
    const directory = join(home, 'data');
    const isBeyondSegment = ({ path, positionBytes }: JournalEntry) =>
      path.startsWith('codec-none') && statSync(join(directory, path)).size <= positionBytes;
    assert.equal(entriesIn(directory).some(isBeyondSegment), withJournal.includes(name));
    const node = await startMillrace({ directory, properties }, t);
    const expected: unknown = JSON.parse(readFileSync(join(stored, `${name}.json`), 'utf8'));
    assert.deepEqual(await readStored(node.port, t), expected);
    assert.deepEqual(await scrubBroker(node.port), []);
    if (withDelays.includes(name.slice(0, 7))) {
      await checkStoredDelays(node.bootstrap);
      assert.doesNotMatch(node.output(), /checkpoint of delayed records/);
    }
    await node.stop();
    await node.restart();
    assert.deepEqual(await readStored(node.port, t), expected);
    await node.stop();
    assert.ok(isWithoutJournal(directory));
  });
}
