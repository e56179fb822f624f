/** test/golden/key-stores.test.ts compares random patterns with Java's own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JavaPattern } from '#engine/base/java-pattern/java-pattern.ts';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { maxEffort, PatternEffortError } from '#engine/base/java-pattern/run.ts';

const matching = (pattern: string, texts: readonly string[]): string[] => {
  const compiled = new JavaPattern(pattern);
  return texts.filter((text) => compiled.matches(text));
};

test('syntax that differs between Java and JavaScript has its Java meaning', () => {
  assert.deepEqual(matching('[a-f&&[^bd]]+', ['ace', 'abc', 'acf', '&']), ['ace', 'acf']);
  assert.deepEqual(matching('\\Qa.b\\E+', ['a.b', 'a.bb', 'axb']), ['a.b', 'a.bb']);
  assert.deepEqual(matching('(?i)é|k', ['É', 'K', '\u212a']), ['K']);
  assert.deepEqual(matching('(?iu)é|k', ['É', 'K', '\u212a']), ['É', 'K', '\u212a']);
  assert.deepEqual(matching('[^,]*+,.*|.*+,', ['a,b', 'ab,']), ['a,b', 'ab,']);
  assert.deepEqual(matching('(?>a|ab)c', ['ac', 'abc']), ['ac']);
  assert.deepEqual(matching('(?:(a)|b)*\\1', ['aba', 'bb', 'abb']), ['aba']);
  assert.deepEqual(matching('(?m)^a$\\R^b$', ['a\r\nb', 'a\nb', 'ab']), ['a\r\nb', 'a\nb']);
  assert.deepEqual(matching('.\\x{1f600}\\uD83D\\uDE00', ['😀😀😀', '😀😀']), ['😀😀😀']);
});

test('every match is replaced, including empty ones', () => {
  assert.equal(
    new JavaPattern('(b)|x*').replaceAll('abxx', ([whole, group]) => `<${whole}${group ?? ''}>`),
    '<>a<bb><xx><>',
  );
  const pattern = new JavaPattern('(?<first>.)(?<last>.)');
  assert.deepEqual(Object.fromEntries(pattern.groupNames), { first: 1, last: 2 });
});

test('an expression that is invalid or not supported is refused with the reason', () => {
  const refused: Readonly<Record<string, RegExp>> = {
    '(a': /unclosed group/,
    'a)': /unmatched closing parenthesis/,
    '[a': /unclosed character class/,
    '*a': /\* has nothing to repeat/,
    'a{2,1}': /reversed/,
    '\\y': /\\y is not supported/,
    '\\p{Nope}': /unknown property Nope/,
    '(?x) a': /the flag x is not supported/,
    '\\k<n>': /refers to an undefined group: n/,
    '(((a{1000}){1000}){1000})': /too long/,
    '(?:){999999999}': /too long/,
    [`${'('.repeat(1000)}a${')'.repeat(1000)}`]: /groups are nested more than/,
  };
  for (const [pattern, message] of Object.entries(refused)) {
    assert.throws(
      () => new JavaPattern(pattern),
      (error) => error instanceof PatternError && message.test(error.message),
      pattern,
    );
  }
});

test('matching time is bounded for any expression', () => {
  for (const pattern of ['(a+)+b', '(a|a)*b', '(?=(a*)*b)a', '(?<!(a+)+b)c']) {
    assert.throws(() => new JavaPattern(pattern).matches(`${'a'.repeat(100)}c`), PatternEffortError, pattern);
  }
  const long = 'a'.repeat(maxEffort / 10);
  assert(new JavaPattern('a*').matches(long));
});
