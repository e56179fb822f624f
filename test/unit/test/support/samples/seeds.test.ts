import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';

let importCount = 0;

/** Loads the module anew, with only these variables of its own. */
async function seedsWith(t: TestContext, variables: Record<string, string>) {
  const others = Object.entries(process.env).filter(([name]) => !name.startsWith('MILLRACE_'));
  const mocked = t.mock.property(process, 'env', { ...Object.fromEntries(others), ...variables });
  const path = `../../../../support/samples/seeds.ts?${importCount++}`;
  try {
    return (await import(path)) as typeof import('../../../../support/samples/seeds.ts');
  } finally {
    mocked.mock.restore();
  }
}

test('the seeds of each counter follow those of the one before, unless MILLRACE_SEED names the first', async (t) => {
  for (const [variables, expected, single] of [
    [{ MILLRACE_ROTATION: '0' }, [1, 2], 1],
    [{ MILLRACE_ROTATION: '7' }, [15, 16], 8],
    [{ MILLRACE_ROTATION: '1', MILLRACE_SCALE: '2' }, [5, 6, 7, 8], 2],
    [{ MILLRACE_ROTATION: '7', MILLRACE_SEED: '99' }, [99, 100], 99],
  ] as const) {
    const { freshSeeds, freshSeed } = await seedsWith(t, variables);
    assert.deepEqual([freshSeeds(2), freshSeed], [expected, single]);
  }
  await assert.rejects(seedsWith(t, { MILLRACE_SCALE: '0' }), /MILLRACE_SCALE must be a whole number of at least 1/);
});

test("a slice's turn advances once all slices have had theirs", async (t) => {
  const turns: number[] = [];
  for (const counter of ['0', '7', '8', '17'])
    turns.push((await seedsWith(t, { MILLRACE_ROTATION: counter })).sliceTurn);
  assert.deepEqual(turns, [0, 0, 1, 2]);
});

test('the eight slices check each case exactly once, and a run without a slice checks all', async (t) => {
  const cases = Array.from({ length: 20 }, (_, index) => index);
  const checked: number[] = [];
  for (const slice of '01234567')
    checked.push(...cases.filter((await seedsWith(t, { MILLRACE_SLICE: slice })).isInSlice));
  assert.deepEqual(
    checked.sort((a, b) => a - b),
    cases,
  );
  assert.deepEqual(cases.filter((await seedsWith(t, {})).isInSlice), cases);
});
