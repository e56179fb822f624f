import assert from 'node:assert/strict';
import { test } from 'node:test';
import { surfaceProblems } from '#tools/surface/exceptions.ts';

test('a released name may only disappear with an exception, and new names need none', () => {
  assert.deepEqual(surfaceProblems(['kept', 'excused', 'lost'], ['kept', 'new'], ['excused']), [
    'The last release had this, and it is gone: lost',
  ]);
});

test('an exception for a name that still exists, or was never released, is refused', () => {
  assert.deepEqual(surfaceProblems(['kept'], ['kept'], ['kept', 'misspelt']), [
    'This exception is not needed: kept',
    'This exception is not needed: misspelt',
  ]);
});
