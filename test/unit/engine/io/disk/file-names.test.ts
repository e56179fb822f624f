import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FileNames } from '#engine/io/disk/file-names.ts';
import type { RealFile } from '#engine/io/disk/real-file.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

const isAtOrBelow = (path: string, other: string) => path === other || path.startsWith(`${other}/`);

test('files follow the renames of themselves and of every directory above them', () => {
  const random = new SeededRandom(1);
  const pick = (choices: string[]) => choices[random.below(choices.length)];
  const randomPath = () => Array.from({ length: 1 + random.below(3) }, () => pick(['a', 'ab', 'b'])).join('/');
  const names = new FileNames();
  const expected = new Map<RealFile, string>();
  for (let step = 0; step < 2000; step++) {
    const [path, target] = [randomPath(), randomPath()];
    const affected = [...expected.keys()].filter((file) => isAtOrBelow(expected.get(file)!, path));
    assert.equal(names.at(path).length, affected.length);
    const action = pick(['add', 'add', 'remove', 'move']);
    if (action === 'add') {
      const file = { path } as RealFile;
      names.add(file);
      expected.set(file, path);
    } else if (action === 'move') {
      names.moved(path, target);
      for (const file of affected) expected.set(file, target + expected.get(file)!.slice(path.length));
    } else if (affected.length > 0) {
      names.remove(affected[0]);
      expected.delete(affected[0]);
    }
    for (const file of affected) assert.equal(file.path, expected.get(file) ?? file.path);
  }
});

test('a rename looks at no other segment or partition', (t) => {
  let lookCount = 0;
  const names = new FileNames();
  for (let index = 0; index < 1000; index++) {
    const path = index % 2 === 0 ? `t-0/${index}.log` : `t-${index}/0.log`;
    names.add(
      Object.defineProperty({} as RealFile, 'path', {
        get() {
          lookCount++;
          return path;
        },
      }),
    );
  }
  const file = { path: 't-0/1.log' } as RealFile;
  names.add(file);
  lookCount = 0;
  const comparison = t.mock.method(String.prototype, 'startsWith');
  names.moved('t-0/1.log', 't-0/1.log.deleted');
  comparison.mock.restore();
  assert.equal(file.path, 't-0/1.log.deleted');
  assert.equal(lookCount + comparison.mock.callCount(), 0);
});
