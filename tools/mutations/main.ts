/** Measures how many mutations of the engine its unit tests catch. docs/internals/testing.md describes the command. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readSource, repositoryRoot } from '../source-files.ts';
import { reportUsageErrors, UsageError } from '../test/usage-error.ts';
import { changedLinesSince } from './changed-lines.ts';
import { Coverage } from './coverage.ts';
import { draw, drawChanged, type Sample } from './draw.ts';
import { lockCache } from './lock.ts';
import { describeMutation, describeResult, type Result, summary } from './report.ts';
import { readProject } from './subsystems.ts';
import { Tester, type Verdict } from './tester.ts';

const equivalentsPath = 'tools/mutations/equivalent.json';
const directory = join(repositoryRoot, '.cache/mutations');
const print = (line: string): void => void process.stdout.write(`${line}\n`);

function wholeNumber(flag: string, text: string | undefined, min: number): number {
  if (/^\d{1,9}$/.test(text ?? '') && Number(text) >= min) return Number(text);
  throw new UsageError(`${flag} needs a whole number of at least ${min}.`);
}

await reportUsageErrors(async () => {
  const [text, texts] = [{ type: 'string' }, { type: 'string', multiple: true }] as const;
  const { values } = parseArgs({
    options: {
      seed: text,
      count: text,
      since: text,
      subsystem: texts,
      tests: texts,
      only: texts,
      list: { type: 'boolean' },
    },
  });
  const { only, since, subsystem: names } = values;
  if (only !== undefined && (values.seed ?? values.count ?? since ?? names) !== undefined) {
    throw new UsageError('--only excludes --seed, --count, --since and --subsystem.');
  }
  const seed = only === undefined ? wholeNumber('--seed', values.seed ?? '1', 0) : 0;
  const count = only === undefined ? wholeNumber('--count', values.count, 1) : 0;
  const changed = since === undefined ? undefined : changedLinesSince(since, 'engine');
  const project = readProject(repositoryRoot, values.tests);
  const stranger = names?.find((name) => !project.subsystems.has(name));
  if (stranger !== undefined) {
    throw new UsageError(
      `There is no subsystem ${stranger}. Choose from ${[...project.subsystems.keys()].join(', ')}.`,
    );
  }

  await using _lock = await lockCache(directory);
  const coverage = new Coverage(project, join(directory, 'coverage'));
  const all: Sample = new Map(
    [...project.subsystems].map(([name, paths]) => [name, paths.flatMap((path) => coverage.mutations.get(path)!)]),
  );
  const ids = new Set([...all.values()].flat().map(({ id }) => id));
  const unknown = only?.find((id) => !ids.has(id));
  if (unknown !== undefined) throw new UsageError(`There is no mutation ${unknown}.`);
  const reasons = JSON.parse(readSource(equivalentsPath)) as Readonly<Record<string, string>>;
  const sample =
    only === undefined
      ? [...(changed ? drawChanged(all, changed, seed, count) : draw(all, seed, count))].filter(
          ([name]) => names?.includes(name) ?? true,
        )
      : [...all].map(([name, mutations]) => [name, mutations.filter(({ id }) => only.includes(id))] as const);
  const chosen = sample.flatMap(([subsystem, mutations]) => mutations.map((mutation) => ({ subsystem, mutation })));
  if (chosen.length === 0 && changed) throw new UsageError(`No line that has changed since ${since} has a mutation.`);
  if (chosen.length === 0) throw new UsageError(`A sample of ${count} has no share for ${names?.join(' or ')}.`);
  if (values.list) {
    for (const { mutation } of chosen) print(`${mutation.id} ${describeMutation(mutation)}`);
    return;
  }

  const repeats = only !== undefined;
  const tester = new Tester(coverage, { root: repositoryRoot, directory: join(directory, 'runs'), repeats });
  const results: Result[] = [];
  for (const { subsystem, mutation } of chosen) {
    const reason = repeats ? undefined : reasons[mutation.id];
    const verdict: Verdict = reason ? { kind: 'equivalent', detail: reason } : await tester.test(mutation);
    results.push({ subsystem, mutation, verdict });
    print(`[${results.length}/${chosen.length}] ${describeResult({ subsystem, mutation, verdict })}`);
  }
  for (const line of ['', ...summary(results)]) print(line);
  if (values.tests !== undefined)
    print(`Only ${project.testFiles.length} test files took part, so the rates may be higher.`);
  const stale = Object.keys(reasons).filter((id) => !ids.has(id));
  for (const id of stale) print(`${equivalentsPath} lists ${id}, which no longer exists.`);
  if (stale.length > 0 || results.some(({ verdict }) => verdict.kind === 'error')) process.exitCode = 1;
});
