import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvalidArgumentError } from 'commander';
import { timeFinding } from '#features/mirror/setup/check/records.ts';
import { parsePatterns } from '#features/mirror/setup/options.ts';
import fc from '../../../../support/samples/fast-check.ts';

test('commas separate patterns, except inside a pattern', () => {
  const piece = fc.constantFrom('a', 'b-', '.*', 'c{1,3}', '[x,y]', '[\\],]', '\\,', '(d|e)', '\\.');
  const pattern = fc.array(piece, { minLength: 1, maxLength: 6 }).map((pieces) => pieces.join(''));
  fc.assert(
    fc.property(fc.uniqueArray(pattern), fc.constantFrom(',', ' , '), (patterns, separator) => {
      assert.deepEqual(parsePatterns(patterns.join(separator)), patterns);
    }),
  );
});

test('any string is parsed as a pattern list or rejected as an invalid argument', () => {
  const text = fc.string({ unit: fc.constantFrom(...'a1,[]{}()\\*.^ '), maxLength: 30 });
  fc.assert(
    fc.property(text, (given) => {
      try {
        assert.ok(parsePatterns(given).every((each) => each !== '' && given.includes(each)));
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
      }
    }),
    { numRuns: 1000 },
  );
});

test('the estimated copy time uses the lower of the sampled rate and the throttle', () => {
  assert.match(timeFinding(3.6e12, 1e9, 1e8).text, /about 10 hours at 100 MB\/s \(the throttle/);
  assert.match(timeFinding(6e10, 1e8, 1e9).text, /about 10 minutes at 100 MB\/s \(a short sample/);
  assert.equal(timeFinding(6e10, null, null).level, 'unknown');
});
