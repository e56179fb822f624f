import assert from 'node:assert/strict';
import { test } from 'node:test';
import { draw, drawChanged } from '#tools/mutations/draw.ts';
import { instrument } from '#tools/mutations/instrument.ts';
import { Probes } from '#tools/mutations/probes.ts';
import { findMutations, mutatedSource } from '#tools/mutations/sites.ts';

const mutationsOf = (source: string) => findMutations('engine/a.ts', source);
const replacementsIn = (body: string) => mutationsOf(`async function f(a: number) { ${body} }`).map(({ to }) => to);

test('conditions are removed and inverted, boundaries moved and calls dropped', () => {
  assert.deepEqual(replacementsIn('if (a) return;'), ['!(a)', '((a) && false)']);
  assert.deepEqual(replacementsIn('if (a) b = 1;'), ['!(a)', '((a) || true)']);
  assert.deepEqual(replacementsIn('return a ? 1 : b ?? 2;'), ['!(a)', '((a) && false)']);
  assert.deepEqual(replacementsIn('return a || b || c;'), ['((c) && false)', '((a) && false)', '((b) && false)']);
  assert.deepEqual(replacementsIn('return a || [];'), ['((a) && false)']);
  assert.deepEqual(replacementsIn("'ä😀'; return [(a) < b, a >= b, a === b];"), ['(a) <= b', 'a > b']);
  assert.deepEqual(replacementsIn('g(); await a.b?.(); const c = g();'), ['void 0', 'void 0']);
});

test('assertions, invariants, log calls and the top level of a module have no mutations', () => {
  assert.deepEqual(replacementsIn("assert(a < 1 && b, 'a'); this.logger?.warn({ b: a ? 1 : 2 }, 'a');"), []);
  assert.deepEqual(replacementsIn("if (a > 1) { logger.info('a'); } if (a) throw new InvariantError('a');"), []);
  assert.equal(replacementsIn("if (a) { logger.info('a'); return; }").length, 2);
  assert.deepEqual(mutationsOf('function assertValid() { const isValid = a < b; } if (a) g();'), []);
  assert.deepEqual(findMutations('engine/partition-invariants.ts', 'function f() { g(); }'), []);
});

test('a source with a syntax error is rejected', () => {
  assert.throws(() => mutationsOf('function f( {'), /engine\/a\.ts does not parse/);
});

test('IDs are unique, and survive changes to other code and to the layout', () => {
  const ids = mutationsOf('function f() { g(1); g(1); }').map(({ id }) => id);
  assert.equal(new Set(ids).size, 2);
  const later = mutationsOf('function e() { g(1); }\nfunction f() {\n  h();\n  g( 1 );\n  g(1);\n}');
  assert.deepEqual(
    later.slice(2).map(({ id }) => id),
    ids,
  );
});

test('probes keep the behaviour, and report every mutation that changes it but none that cannot', () => {
  const source = `function f(a, b, note) {
    if (a < 0 || (b >= 2 && a <= b)) return a > b ? 'x' : 'y';
    if (a && b-- > 0) note(b);
    return b;
  }`;
  const mutations = mutationsOf(source);
  const [changed, spared] = [new Set<number>(), new Set<number>()];
  for (const a of [-1, 0, 1, 2, 3]) {
    for (const b of [-2, -1, 0, 1, 2, 3]) {
      const reached = new Set<number>();
      const scope = { [Symbol.for('millrace.probes')]: () => new Probes(mutations.length, (at) => reached.add(at)) };
      const run = (text: string): string => {
        const notes: number[] = [];
        const result = new Function('globalThis', `${text}; return f;`)(scope)(a, b, (n: number) => notes.push(n));
        return `${result} ${notes}`;
      };
      assert.equal(run(instrument('a.ts', source, mutations)), run(source));
      for (const mutation of mutations) {
        if (!reached.has(mutation.index)) spared.add(mutation.index);
        if (run(mutatedSource(mutation, source)) === run(source)) continue;
        changed.add(mutation.index);
        assert.ok(reached.has(mutation.index), `${mutation.to} with ${a} and ${b}`);
      }
    }
  }
  assert.equal(changed.size, mutations.length);
  // Only the inversion of the first condition differs in every run.
  assert.equal(spared.size, mutations.length - 1);
});

test('a seed fixes a sample with equal shares, which a larger sample contains', () => {
  const mutations = mutationsOf(`function f() { ${'g();'.repeat(60)} }`);
  const all = new Map([
    ['a', mutations.slice(0, 20)],
    ['b', mutations.slice(20)],
  ]);
  const sample = draw(all, 1, 9);
  assert.deepEqual([sample.get('a')!.length, sample.get('b')!.length], [5, 4]);
  assert.deepEqual(draw(all, 1, 9), sample);
  assert.notDeepEqual(draw(all, 2, 9), sample);
  assert.deepEqual(draw(all, 1, 20).get('b')!.slice(0, 4), sample.get('b'));
  assert.throws(() => draw(all, 1, 42), /a has 20 mutations, not 21/);
  const [{ path, line }] = mutations;
  const ofLine = mutations.filter((each) => each.line === line);
  const changed = (maxCount: number) =>
    [...drawChanged(all, new Map([[path, (at) => at === line]]), 1, maxCount).values()].flat();
  assert.deepEqual([changed(1000), changed(1).length], [ofLine, 1]);
  assert.deepEqual([...drawChanged(all, new Map(), 1, 9).values()].flat(), []);
});
