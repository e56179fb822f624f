import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as esbuild from 'esbuild';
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
  await shortenLocalNames(path, esbuild);
  const code = readFileSync(path, 'utf8');
  assert.doesNotMatch(code, /longParameter|longVariable|longField|.{200}/);
  const [stack] = (await import(path)).outermost('why');
  assert.match(
    stack,
    /^Error: #a why\n.*#hidden .*\n.*LocalClass\.method .*\n.* localFunction .*\n.* localArrow .*\n.*outermost /,
  );
});
