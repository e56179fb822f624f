import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { FreshMap } from '#engine/base/fresh-map.ts';
import { Roster, type RosterMember } from '#engine/base/roster.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

class Member implements RosterMember {
  place = -1;
  readonly name: number;

  constructor(name: number) {
    this.name = name;
  }
}

function namesOf(roster: Roster<Member>): number[] {
  const names: number[] = [];
  roster.each(({ name }) => {
    names.push(name);
  });
  return names.sort((a, b) => a - b);
}

test('a roster contains exactly the members that were added and not deleted', () => {
  const roster = new Roster<Member>();
  const members = Array.from({ length: 100 }, (_, name) => new Member(name));
  for (const member of members) roster.add(member);
  for (const member of members) if (member.name % 3 !== 0) assert.equal(roster.delete(member), true);
  assert.equal(roster.delete(members[1]!), false);
  assert.equal(roster.delete(new Member(3)), false);
  assert.equal(roster.size, 34);
  assert.deepEqual(
    namesOf(roster),
    members.filter(({ name }) => name % 3 === 0).map(({ name }) => name),
  );
});

test('deleting a member during iteration skips no other member', () => {
  for (let taken = 0; taken < 8; taken++) {
    for (let by = 0; by < 8; by++) {
      const roster = new Roster<Member>();
      const members = Array.from({ length: 8 }, (_, name) => new Member(name));
      for (const member of members) roster.add(member);
      const visited = new Set<number>();
      roster.each((member) => {
        visited.add(member.name);
        if (member.name !== by) return;
        roster.delete(member);
        roster.delete(members[taken]!);
      });
      for (const { name } of members) assert.ok(visited.has(name) || name === taken, `${name}, ${by} took ${taken}`);
    }
  }
});

for (const [what, module, pass] of [
  ['a roster', 'roster', 'const roster = new Roster(); const use = (one) => (roster.add(one), roster.delete(one));'],
  ['a FreshMap', 'fresh-map', 'const map = new FreshMap(); const use = (one, i) => (map.set(i, one), map.delete(i));'],
] as const) {
  test(`removed entries of ${what} are not retained in the old generation`, () => {
    const program = `
      import { setFlagsFromString } from 'node:v8';
      import { runInNewContext } from 'node:vm';
      import * as base from '#engine/base/${module}.ts';
      const { Roster, FreshMap } = base;
      setFlagsFromString('--expose-gc');
      const collect = runInNewContext('gc');
      ${pass}
      const useMany = (count) => {
        for (let i = 0; i < count; i++) use({ place: -1, load: new Array(100).fill(i) }, i);
      };
      useMany(10);
      collect();
      const before = process.memoryUsage().heapUsed;
      useMany(50_000);
      for (let i = 0; i < 3; i++) collect({ type: 'minor' });
      console.log(process.memoryUsage().heapUsed - before);
    `;
    const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], {
      encoding: 'utf8',
    });
    // The members total 40 MB, much of which a Set or Map would retain.
    assert.ok(Number.parseInt(stdout, 10) < 4_000_000, stdout + stderr);
  });
}

test('a FreshMap matches a plain Map under insertions and deletions', () => {
  const map = new FreshMap<number, string>();
  const plain = new Map<number, string>();
  for (let i = 0; i < 3000; i++) {
    map.set(i % 700, `${i}`);
    plain.set(i % 700, `${i}`);
    const gone = (i * 7) % 500;
    assert.equal(map.delete(gone), plain.delete(gone));
    assert.equal(map.size, plain.size);
  }
  assert.deepEqual(new Map(map.entries()), plain);
  for (const [key, value] of plain) assert.equal(map.get(key), value);
  map.clear();
  assert.deepEqual([map.size, map.get(1)], [0, undefined]);
});
