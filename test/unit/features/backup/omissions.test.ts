import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Manifest } from '#features/backup/format/manifest.ts';
import { summariesOf } from '#features/backup/generations.ts';
import { omissionKind } from '#features/backup/omissions.ts';
import { type KeepRules, keptBy } from '#features/backup/prune.ts';
import { backupWarnings } from '#features/backup/restore/backup-differences.ts';
import { choose } from '#features/backup/restore/choose.ts';

const hidden = 'these topics are left out, because the user may not describe them: payments';

/** One backup an hour, each with these warnings. */
function backupsWith(...all: string[][]) {
  const manifests = all.map((warnings, at) => {
    const topics = [{ name: 'clicks', id: 'clicks' }];
    return { id: `${at}`, clusterId: 'a', selection: null, takenAtMs: at * 3_600_000, topics, warnings };
  });
  const manifest = async (id: string) => manifests[Number(id)] as unknown as Manifest;
  const never = async () => false;
  return { ids: Object.keys(manifests), manifest, hadRecords: never, isMissingEarliestRecords: never };
}

test('the warnings that released versions have stored tell whether a backup is incomplete', () => {
  const kinds = {
    [hidden]: 'topics',
    'topics that match a.* may be left out: the user may not describe them all': 'topics',
    'topic a is left out: it is being restored': 'topics',
    'topic a is left out: the cluster no longer has it': 'topics',
    'SCRAM users are left out: this broker does not export their keys': 'users',
    'share groups and the types of groups may be left out: the user may not describe all groups': 'groups',
    'a transaction may be included only in part: the user may not describe all transactional IDs': 'transactions',
    'a-0 was compacted faster than it was read: keys that changed just then may be missing': 'keys',
    'topic a.* is left out: the cluster no longer has it': null,
    'topic a is left out: it was deleted during the backup': null,
    'topic a: offsets 1 to 2 of partition 0 were deleted before any backup had copied them': null,
  };
  assert.deepEqual(Object.keys(kinds).map(omissionKind), Object.values(kinds));
});

test('an incomplete backup displaces no complete one, and is pruned like any other', async () => {
  const kept = async (rules: KeepRules, ...all: string[][]) => {
    const { ids, manifest } = backupsWith(...all);
    return [...keptBy(rules, await summariesOf(ids, manifest), all.length * 3_600_000)].sort().join();
  };
  for (const rules of [{ keepLast: 1 }, { keepDaily: 30 }, { keepWithinMs: 1000 }]) {
    assert.equal(await kept(rules, [], [], [hidden], [hidden]), '1,3');
    assert.equal(await kept(rules, [], [hidden], []), '2');
  }
  assert.equal(await kept({ keepLast: 2 }, [], [], [], [hidden], [hidden], [hidden]), '1,2,4,5');
});

test('a restore from an incomplete backup needs the flag, unless it names the topics that the backup has', async () => {
  const backups = backupsWith([], [], [hidden], [hidden]);
  const differencesOf = async (wanted: string[] | null) =>
    (await backupWarnings(backups, await choose(backups, wanted, null), wanted)).differences;
  const text = `Backup 3 is incomplete: ${hidden}. \`--backup 1\` restores the last complete one`;
  for (const wanted of [null, ['*']])
    assert.deepEqual(await differencesOf(wanted), [{ kind: 'incomplete', topic: null, needsFlag: true, text }]);
  assert.deepEqual(await differencesOf(['clicks']), []);
});
