import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import '../../../../support/nodes/no-cloud-credentials.ts';

test('a RecordCursor has fast properties after earlier ones were collected, as between two cleanings', () => {
  const program = `
    import { RecordCursor } from '${import.meta.resolve('#engine/protocol/records/record-cursor.ts')}';
    const isFast = () => %HasFastProperties(new RecordCursor());
    for (let round = 0; round < 8; round++) {
      console.log([isFast(), isFast(), isFast()].every(Boolean));
      gc();
      gc();
    }`;
  const flags = ['--allow-natives-syntax', '--expose-gc', '--input-type=module'];
  assert.equal(execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' }), 'true\n'.repeat(8));
});
