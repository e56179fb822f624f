import assert from 'node:assert/strict';
import { test } from 'node:test';
import { availableMemory } from '#engine/io/available-memory.ts';

const mib = 1024 * 1024;

test("a container's limit applies if it is below the machine's memory", () => {
  assert.equal(availableMemory(300 * mib, 8192 * mib), 300 * mib);
  // Without a limit, Node returns 0 or a number far above the machine's memory.
  assert.equal(availableMemory(0, 8192 * mib), 8192 * mib);
  assert.equal(availableMemory(2 ** 64, 8192 * mib), 8192 * mib);
});
