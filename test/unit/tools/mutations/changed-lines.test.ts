import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedLinesSince, parseDiff } from '#tools/mutations/changed-lines.ts';

const diff = `diff --git engine/old.ts engine/new.ts
rename from engine/old.ts
rename to engine/new.ts
--- engine/old.ts
+++ engine/new.ts
@@ -2 +2 @@ function a() {
-x
+y
@@ -4,2 +3,0 @@
-x
-x
@@ -8,0 +6,2 @@
+++ counter;
+y
diff --git engine/a.ts engine/moved/a.ts
similarity index 100%
diff --git engine/gone.ts engine/gone.ts
--- engine/gone.ts
+++ /dev/null
@@ -1 +0,0 @@
-x
`;

test('only added and edited lines have changed, under the present name of their file', () => {
  const changed = parseDiff(diff);
  assert.deepEqual([...changed.keys()], ['engine/new.ts']);
  assert.deepEqual([1, 2, 3, 4, 5, 6, 7, 8].filter(changed.get('engine/new.ts')!), [2, 6, 7]);
});

test('an unknown commit is refused by name', () => {
  assert.throws(() => changedLinesSince('no-such-commit', 'engine'), /There is no commit no-such-commit/);
});
