import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import fc from 'fast-check';
import { ClaimCheckError, parseClaimCheck } from '#engine/security/sasl/claim-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

/** Claims, and then what `JsonPathFilterQuery` of Strimzi 0.17.1 gives for each filter. An exception counts as false. */
const [json, ...recorded] = readFileSync(new URL('claim-checks.txt', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n');
const claims = JSON.parse(json) as object;
const filters = recorded.map((line) => line.slice(line.indexOf(' ') + 1));

test("filters give the results of Strimzi's handler", () => {
  assert(filters.length > 200);
  assert.deepEqual(
    filters.map((filter) => `${parseClaimCheck(filter)(claims)} ${filter}`),
    recorded,
  );
});

test('syntax that is not supported is refused instead of being skipped', () => {
  const unsupported = ['', '@..a', '@.a[0] == 1', '@.a.length() > 1', "@.a == 'x' garbage", '@.a == @.b', '@.a == [1]'];
  const excessive = [`${'('.repeat(99)}@.a${')'.repeat(99)}`, '@.a || '.repeat(9999)];
  for (const filter of [...unsupported, ...excessive, '@.a =~ /(/', '@.a &&', "!@.a == 'x'", '@.* == 1', 'true'])
    assert.throws(() => parseClaimCheck(filter), ClaimCheckError, filter.slice(0, 50));
});

test('inherited members are no claims, and a costly pattern refuses the token even when it is negated', () => {
  assert.equal(parseClaimCheck('@.constructor || @.a.length')({ a: [1] }), false);
  assert.equal(parseClaimCheck('!(@.a =~ /(a+)+\\1b/)')({ a: 'a'.repeat(5000) }), false);
});

test('a filter and its negation never both admit a token', () => {
  const tokens = fc.dictionary(fc.constantFrom(...Object.keys(claims)), fc.jsonValue({ maxDepth: 2 }));
  const property = fc.property(fc.constantFrom(...filters), tokens, (filter, token) => {
    assert(!(parseClaimCheck(filter)(token) && parseClaimCheck(`!(${filter})`)(token)));
  });
  fc.assert(property, freshRuns(500));
});

test('a pattern ignores case only with its flag', () => {
  const matches = (flags: string): boolean => parseClaimCheck(`@.a =~ /ADMIN/${flags}`)({ a: 'admin' });
  assert.deepEqual([matches(''), matches('i')], [false, true]);
});
