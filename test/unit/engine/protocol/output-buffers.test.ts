import assert from 'node:assert/strict';
import { test } from 'node:test';
import { beginOutput, type OutputBuffer } from '#engine/protocol/output-buffers.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

test('an output keeps its bytes until it is released, and released memory is used again', () => {
  const random = new SeededRandom(1);
  const unsent: { output: OutputBuffer; bytes: Uint8Array; expected: Buffer }[] = [];
  const buffers = new Set<OutputBuffer>();
  for (let step = 0; step < 3000; step++) {
    const expected = Buffer.alloc(random.below(random.oneIn(20) ? 400_000 : 9000), step);
    // Some outputs turn out larger than announced.
    const output = beginOutput(random.oneIn(10) ? 10 : expected.length);
    output.writer.raw(expected);
    buffers.add(output);
    unsent.push({ output, bytes: output.writer.toBytes(), expected });
    while (unsent.length > random.below(12)) {
      const [sent] = unsent.splice(random.below(unsent.length), 1);
      assert.ok(sent.expected.equals(sent.bytes), `step ${step}`);
      sent.output.release();
    }
  }
  assert.ok(buffers.size < 30, `${buffers.size} buffers`);
});
