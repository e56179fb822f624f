import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notesOf } from '#tools/release/notes.ts';

const changelog = '# Changelog\n\n## 0.2.0\n\n- Newer.\n\n## 0.1.0\n\n- First.\n- Second.\n';

test("release notes are the release's section of the changelog", () => {
  assert.equal(notesOf(changelog, '0.2.0'), '- Newer.\n');
  assert.equal(notesOf(changelog.replaceAll('\n', '\r\n'), '0.1.0'), '- First.\n- Second.\n');
});

test('a version without a section has no notes', () => {
  assert.equal(notesOf(changelog, '0.1'), null);
  assert.equal(notesOf(changelog, '0.3.0'), null);
});
