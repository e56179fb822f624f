// This file needs its own process, because it would otherwise start last, and prolong the run while a core is idle.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';
import { nodeReleases } from '#tools/test/node-release.ts';
import { type Rotation, readRotation, sliceCount } from '#tools/test/rotation.ts';
import { endToEndFiles, repeatedFiles } from '#tools/test/selection.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const passing = (title: string): string => `import test from 'node:test';\ntest('${title}', () => {});\n`;

const named = Object.fromEntries(endToEndFiles.map((file) => [file, passing('named')]));
const namedTitles = endToEndFiles.map(() => 'named');

const nodePackage = `node-${process.platform}-${process.arch}`;
/** Where the runner looks for Node 24 before it installs that. */
const oldNode = `.cache/${nodePackage}-${nodeReleases[24]}/node_modules/${nodePackage}/bin/node`;
const standInFor = (version: string): string =>
  `#!/bin/sh\n[ "$1" = --version ] && exec echo ${version}\nSTAND_IN=${version} exec '${process.execPath}' "$@"\n`;

/** Copies the runner into a repository with these files. Returns a function that runs it. */
function project(
  t: TestContext,
  files: Readonly<Record<string, string>>,
  slices: readonly string[][] = [],
  lists: Partial<Rotation> = {},
) {
  const root = tempDirFor(t, 'millrace-runner-');
  for (const path of ['package.json', 'tools/test', 'tools/source-files.ts', 'test/support/samples/seeds.ts']) {
    cpSync(join(repositoryRoot, path), join(root, path), { recursive: true });
  }
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const rotation = {
    counter: 0,
    base: 'HEAD',
    core: endToEndFiles,
    slices: Array.from({ length: sliceCount }, (_, at) => slices[at] ?? []),
    release: [],
    triggers: {},
    ...lists,
  };
  const all = { 'tools/test/rotation.json': JSON.stringify(rotation), '.gitignore': '.cache', ...named, ...files };
  for (const [path, text] of Object.entries(all)) write(path, text);
  write(oldNode, standInFor('v24.0.0'));
  chmodSync(join(root, oldNode), 0o755);
  const inherited = Object.entries(process.env).filter(([name]) => !/^(NODE_TEST_CONTEXT|MILLRACE_|GIT_)/.test(name));
  const options = { cwd: root, env: Object.fromEntries(inherited), encoding: 'utf8' } as const;
  const identity = ['user.name=Millrace', 'user.email=tests@example.com', 'commit.gpgsign=false'];
  const git = (...words: string[]) =>
    execFileSync('git', [...identity.flatMap((each) => ['-c', each]), ...words], options);
  const run = (...parameters: string[]) => spawnSync(process.execPath, ['tools/test/main.ts', ...parameters], options);
  return Object.assign(run, {
    write,
    read: (path: string) => readFileSync(join(root, path), 'utf8'),
    next: (...landed: string[]) => spawnSync(process.execPath, ['tools/test/next.ts', ...landed], options),
    /** Returns the hash of the commit. */
    commit(): string {
      for (const words of ['init -q', 'add -A', 'commit -q -m change']) git(...words.split(' '));
      return git('rev-parse', 'HEAD').trim();
    },
    /** Returns the titles of the tests of a run that must pass. */
    titles(...parameters: string[]): string[] {
      const { status, stdout, stderr } = run(...parameters);
      assert.equal(status, 0, stdout + stderr);
      const titles = [...stdout.matchAll(/^✔ (.*) \(/gm)].map(([, title]) => title).sort();
      const totals = [...stdout.matchAll(/\nℹ tests (\d+)\n(?:ℹ \w+ \d+\n){6}(?=$|\nRuns )/g)];
      assert.equal(
        totals.reduce((sum, [, count]) => sum + Number(count), 0),
        titles.length,
        stdout,
      );
      return titles;
    },
    list: (...parameters: string[]) => run('--list', ...parameters).stdout.match(/^test\/\S+/gm),
  });
}

test('npm test runs the unit files and the named ones, and the flags and filters choose others', (t) => {
  const runner = project(t, {
    'test/unit/quick.test.ts': passing('quick'),
    'test/unit/slow.test.ts': passing('slow'),
    'test/crash/dear.test.ts': `import test from 'node:test';
      import { scaled } from '../support/samples/seeds.ts';
      test('dear ' + scaled(1), () => {});`,
    'tools/test/file-costs.json': '{ "test/unit/slow.test.ts": [1200, 1200] }',
  });
  assert.deepEqual(runner.titles(), [...namedTitles, 'quick', 'slow']);
  assert.deepEqual(runner.titles('--all', '--rest'), ['dear 1']);
  assert.equal(runner.list('--all')?.length, endToEndFiles.length + 3);
  assert.deepEqual(runner.list('--long'), runner.list('--all'));
  assert.deepEqual(runner.titles('--long', 'dear'), ['dear 10']);
  assert.deepEqual(runner.titles('quick'), ['quick']);
  assert.match(runner('--record', 'dear').stdout, /^Runs 1 of 6 test files: about \d+ min on [\s\S]*✔ dear 1 /);
  assert.match(runner.read('tools/test/file-costs.json'), /"test\/crash\/dear\.test\.ts": \[[\d.]+, [\d.]+\]/);
  assert.deepEqual(runner.list('--rest'), ['test/crash/dear.test.ts']);
  for (const [words, stderr] of [
    ['dear mistyped', 'No file of tests matches: mistyped\n'],
    ['--changed dear', 'These choices of files exclude each other: filters, changed\n'],
  ]) {
    assert.partialDeepStrictEqual(runner(...words.split(' ')), { status: 2, stderr });
  }
});

test('unit files share processes, unless a file asks for its own or --isolate is given', (t) => {
  const printing = (name: string): string => `import test from 'node:test'; test('${name} ' + process.pid, () => {});`;
  // The runner starts at most two processes for each core.
  const names = Array.from({ length: 2 * availableParallelism() + 1 }, (_, index) => `shared${index}`);
  const runner = project(t, {
    ...Object.fromEntries(names.map((name) => [`test/unit/${name}.test.ts`, printing('shared')])),
    'test/unit/zone.test.ts': `// This file needs its own process, because it is an example.\n${printing('own')}`,
  });
  const pids = (stdout: string, name: string): Set<string> =>
    new Set([...stdout.matchAll(new RegExp(`^✔ ${name} (\\d+)`, 'gm'))].map(([, pid]) => pid!));
  const { stdout } = runner('unit');
  assert.ok(pids(stdout, 'shared').size < names.length, stdout);
  assert.equal(pids(stdout, 'own').difference(pids(stdout, 'shared')).size, 1, stdout);
  assert.equal(pids(runner('--isolate', 'shared').stdout, 'shared').size, names.length);
});

test('the counter chooses the slice and the seeds, and only files of every run leave cases to later counters', (t) => {
  const printing = (name: string): string => `import test from 'node:test';
    import { freshSeeds, isInSlice } from '../support/samples/seeds.ts';
    test('${name}: seeds ' + freshSeeds(2) + ', cases ' + [0, 1, 2].filter(isInSlice), () => {});`;
  const [first, second] = ['test/crash/first.test.ts', 'test/crash/second.test.ts'];
  const files = { [first]: printing('first'), [second]: printing('second'), 'test/crash/new.test.ts': printing('new') };
  const runner = project(t, files, [[first], [second]]);
  const base = runner.commit();
  assert.deepEqual(runner.titles('--rotation', '--rest'), [
    'first: seeds 1,2, cases 0,1,2',
    'named',
    'new: seeds 1,2, cases 0',
  ]);
  assert.deepEqual(runner.titles('new'), ['new: seeds 1,2, cases 0,1,2']);

  runner.write('test/crash/new.test.ts', `${printing('new')}\n`);
  assert.match(runner.next().stderr, /^There is no origin\/main/);
  // A submission that failed keeps its counter and its base.
  for (const attempt of ['first', 'second']) {
    runner.write('attempt', attempt);
    assert.equal(runner.next(base).status, 0);
    runner.commit();
  }
  assert.partialDeepStrictEqual(JSON.parse(runner.read('tools/test/rotation.json')), {
    counter: 1,
    base,
    slices: [[first], [second], ['test/crash/new.test.ts'], [], [], [], [], []],
  });
  const edited = 'new: seeds 3,4, cases 0,1,2';
  assert.deepEqual(runner.titles('--rotation', '--rest'), ['named', edited, 'second: seeds 3,4, cases 0,1,2']);
  assert.deepEqual(runner.list('--changed'), ['test/crash/new.test.ts']);
});

test('a file for releases runs in the whole suite or by its trigger, and a listed unit file when it is affected', (t) => {
  const [costly, slow] = ['test/packaging/costly.test.ts', 'test/unit/slow.test.ts'];
  const files = { [costly]: passing('costly'), [slow]: `import '../../used.ts';\n${passing('slow')}`, 'used.ts': '' };
  const runner = project(t, files, [[], [slow]], { release: [costly], triggers: { 'image/**': 'test/packaging/*' } });
  runner.commit();
  assert.deepEqual(runner.list(), endToEndFiles);
  assert.deepEqual(runner.list('--rest'), [costly, slow]);
  assert.deepEqual(runner.list('--rotation'), endToEndFiles);
  runner.write('image/Dockerfile', '');
  assert.deepEqual(runner.list('--rotation', '--rest'), [costly]);
  runner.write('used.ts', '\n');
  assert.deepEqual(runner.list('--rotation', '--rest'), [costly, slow]);
});

test('a rotation repeats a cluster and a slice of the unit files on Node 24, and fails if they fail there', (t) => {
  const printing = `import test from 'node:test';
    import { execSync } from 'node:child_process';
    import { isInSlice } from '../support/samples/seeds.ts';
    const versions = [process.env.STAND_IN ?? process.version, execSync('node --version').toString().trim()];
    test(versions.map((each) => parseInt(each.slice(1))) + ', cases ' + [0, 1].filter(isInSlice), () => {});`;
  const files = Array.from({ length: 60 }, (_, index) => `test/unit/${index}.test.ts`);
  const slices = Array.from({ length: sliceCount }, (_, counter) =>
    repeatedFiles({ ...readRotation(), counter }, files),
  );
  assert.deepEqual(slices.flat().sort(), files.toSorted(), 'each file has one turn');
  assert.ok(slices.every(({ length }) => length > 0));
  const [[now], [later]] = slices;
  const runner = project(t, { [now]: printing, [later]: passing('later') });
  runner.commit();
  assert.deepEqual(runner.titles('--rotation', '--node', '24'), ['24,24, cases 0,1', 'named']);

  runner.write('test/crash/any.test.ts', passing('any'));
  runner.write(now, `import test from 'node:test'; test('old', () => { throw new Error('the cause'); });`);
  const { status, stdout } = runner('--rotation', '--rest');
  assert.match(
    stdout,
    /✔ any [\s\S]*\nRuns 2 of .* with Node v24\.[\s\S]*\nFailed in test\/unit\/\S+ with Node v24\.\S+: old\n/,
  );
  assert.equal(status, 1);
  assert.partialDeepStrictEqual(runner('--node', '22'), { status: 2, stderr: '--node takes 24 or 26, not "22".\n' });
});

test('a run of the whole suite resumes with the files that have not passed', (t) => {
  const failing = `import test from 'node:test'; test('wrong', () => { throw new Error('the cause'); });`;
  const runner = project(t, { 'test/unit/broken.test.ts': failing });
  assert.match(runner('--all', '--resume').stderr, /There is no run to resume/);
  const first = runner('--all', '--keep-going');
  assert.match(
    first.stdout,
    /the cause[\s\S]*failing tests:[\s\S]*\nFailed in test\/unit\/broken\.test\.ts: wrong\n[\s\S]*ℹ fail 1\n/,
  );
  assert.equal(first.status, 1);
  assert.match(
    runner('--long', '--resume').stderr,
    /had counter 0, .* optional peers and scale 1, but this one has .* scale 10/,
  );

  runner.write('test/unit/broken.test.ts', passing('fixed'));
  const { status, stdout } = runner('--all', '--resume');
  assert.deepEqual([status, stdout.match(/^✔ \w+/gm)], [0, ['✔ fixed']]);
  assert.match(stdout, /^3 files passed earlier[\s\S]*ℹ pass 4\nℹ fail 0\n/);
});
