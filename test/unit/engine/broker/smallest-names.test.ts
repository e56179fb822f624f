import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SmallestNames } from '#engine/broker/smallest-names.ts';
import fc from '../../../support/samples/fast-check.ts';

test('the smallest names are returned sorted, whatever the input order', () => {
  fc.assert(
    fc.property(
      fc.uniqueArray(fc.string({ maxLength: 4 }), { maxLength: 60 }),
      fc.integer({ min: 1, max: 20 }),
      (names, max) => {
        const smallest = new SmallestNames(max);
        for (const name of names) smallest.add(name);
        assert.deepEqual(smallest.sorted(), [...names].sort().slice(0, max));
      },
    ),
  );
});
