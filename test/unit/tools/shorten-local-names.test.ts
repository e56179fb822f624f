import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { shortenLocalNames } from '#tools/shorten-local-names.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

test('a bundle loses the names of its local variables, but not those in stack traces', async (t) => {
  const path = join(tempDirFor(t), 'bundle.mjs');
  const source = `export function outermost(longParameter) {
    class LocalClass { #longField = ''; method(text) { return this.#hidden(text + this.#longField); } #hidden(text) { return new Error('#a ' + text).stack; } }
    function localFunction(text) { return new LocalClass().method(text); }
    const localArrow = (text) => localFunction(text);
    const longVariable = localArrow(longParameter);
    return [longVariable, longVariable === localArrow('')];
  }
  export const numbers = [${Array.from({ length: 500 }, (_, index) => index)}];`;
  writeFileSync(path, source);
  await shortenLocalNames(path);
  const code = readFileSync(path, 'utf8');
  assert.doesNotMatch(code, /longParameter|longVariable|longField|.{200}/);
  const [stack] = (await import(path)).outermost('why');
  assert.match(
    stack,
    /^Error: #a why\n.*#hidden .*\n.*LocalClass\.method .*\n.* localFunction .*\n.* localArrow .*\n.*outermost /,
  );
});

test('line breaks fall outside strings, templates and regular expressions, also after characters of several bytes', async (t) => {
  const path = join(tempDirFor(t), 'bundle.mjs');
  const texts = Array.from({ length: 200 }, (_, index) => `€😀{a,b;${'x'.repeat(index % 7)}`);
  const items = texts.map((text) => `['${text}', \`\${same(1)},${text}\`, /^${text}$/.test('${text}')]`);
  writeFileSync(path, `const same = (value) => value; export const values = [${items}];`);
  await shortenLocalNames(path);
  assert.ok(readFileSync(path, 'utf8').split('\n').length > 50);
  assert.deepEqual(
    (await import(path)).values,
    texts.map((text) => [text, `1,${text}`, true]),
  );
});

test('a bundle in ASCII stays in ASCII', async (t) => {
  const path = join(tempDirFor(t), 'bundle.mjs');
  writeFileSync(path, String.raw`export const text = '\u20ac\\\u00e9\u{1f600}';`);
  await shortenLocalNames(path);
  assert.doesNotMatch(readFileSync(path, 'utf8'), /\P{ASCII}/u);
  assert.equal((await import(path)).text, '€\\é😀');
  writeFileSync(path, 'export const text = String.raw`€`;');
  await assert.rejects(shortenLocalNames(path), /tagged template with characters beyond ASCII/);
});
