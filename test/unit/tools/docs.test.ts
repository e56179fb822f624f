import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { test } from 'node:test';
import { listFiles, readSource, repositoryRoot } from '#tools/source-files.ts';

const pages = listFiles().filter((path) => path.endsWith('.md'));
const folders = readdirSync(repositoryRoot, { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && listFiles().some((path) => path.startsWith(`${entry.name}/`)))
  .map(({ name }) => name)
  .filter((name) => !name.startsWith('.'));
/** `config` alone is also a word in a command. */
const ours = new RegExp(`^(?:${folders.join('|')})/`);

function exists(path: string): boolean {
  return existsSync(join(repositoryRoot, path));
}

test('paths in backticks on the pages of docs and in the README exist', () => {
  let count = 0;
  const stale: string[] = [];
  for (const page of pages) {
    for (const [, text] of readSource(page).matchAll(/`([^`\s]+)`/g)) {
      if (ours.test(text)) count++;
      if (ours.test(text) && !/[*<…]/.test(text) && !exists(text)) stale.push(`${page}: ${text}`);
    }
  }
  assert.ok(pages.includes('README.md') && pages.includes('docs/ARCHITECTURE.md'));
  assert.ok(count > 20, `${count} paths`);
  assert.deepEqual(stale, []);
});

test('links between pages resolve', () => {
  let count = 0;
  const broken: string[] = [];
  for (const page of pages) {
    // Code blocks have no links, but a Kerberos rule looks like one.
    const prose = readSource(page).replace(/^ {4}\S*RULE:.*$/gm, '');
    for (const [, target] of prose.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target) || target.startsWith('#')) continue;
      const path = normalize(join(dirname(page), target.split('#')[0]));
      if (!exists(path)) broken.push(`${page}: ${target}`);
      count++;
    }
  }
  assert.ok(count > 20, `${count} links`);
  assert.deepEqual(broken, []);
});

/** The anchors that GitHub derives from a page's headings. */
function anchorsOf(page: string): string[] {
  return Array.from(readSource(page).matchAll(/^#+ (.+)$/gm), ([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

test('links to sections name an existing heading', () => {
  let count = 0;
  const broken: string[] = [];
  for (const page of pages) {
    for (const [, file, anchor] of readSource(page).matchAll(/\]\(([\w./-]*)#([^)\s]+)\)/g)) {
      const target = file === '' ? page : normalize(join(dirname(page), file));
      if (!exists(target) || !anchorsOf(target).includes(anchor)) broken.push(`${page}: ${file}#${anchor}`);
      count++;
    }
  }
  assert.ok(count > 20, `${count} links`);
  assert.deepEqual(broken, []);
});

test('the index links to every page of the manual', () => {
  const index = readSource('docs/README.md');
  const manual = pages.filter((page) => /^docs\/(?:getting-started|operations|features|reference)\//.test(page));
  assert.ok(manual.length > 20);
  assert.deepEqual(
    manual.filter((page) => !index.includes(`](${page.slice('docs/'.length)})`)),
    [],
  );
});

test('the decisions and the internals each have a complete index', () => {
  for (const folder of ['docs/decisions', 'docs/internals']) {
    const index = readSource(`${folder}/README.md`);
    const unlisted = readdirSync(join(repositoryRoot, folder)).filter((name) => !index.includes(`](${name})`));
    assert.deepEqual(unlisted, ['README.md']);
  }
});

test('the map in docs/ARCHITECTURE.md names every folder of sources', () => {
  const map = readSource('docs/ARCHITECTURE.md').split('## Map of folders')[1].split('\n## ')[0];
  const subfolders = ['engine', 'features'].flatMap((folder) =>
    readdirSync(join(repositoryRoot, folder), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => `${folder}/${name}`),
  );
  const others = folders.filter((name) => name !== 'engine');
  assert.deepEqual(
    [...subfolders, ...others].filter((folder) => !map.includes(`\`${folder}\``)),
    [],
  );
});

test('decisions are numbered without gaps, and each has a status', () => {
  const names = readdirSync(join(repositoryRoot, 'docs/decisions'))
    .filter((name) => name !== 'README.md')
    .sort();
  names.forEach((name, index) => {
    assert.match(name, new RegExp(`^${String(index + 1).padStart(4, '0')}-[a-z0-9-]+\\.md$`));
    assert.match(readSource(`docs/decisions/${name}`), new RegExp(`^# ${index + 1}\\. .+\n\nStatus: `));
  });
});

test('every dependency has a documented reason', () => {
  const { dependencies, devDependencies } = JSON.parse(readSource('package.json')) as Record<
    'dependencies' | 'devDependencies',
    Record<string, string>
  >;
  const reasons = readSource('docs/decisions/0001-dependencies.md');
  for (const name of [...Object.keys(dependencies), ...Object.keys(devDependencies)]) {
    assert.ok(reasons.includes(name), `${name} is not in docs/decisions/0001-dependencies.md`);
  }
});

/** The language-independent content of a page: commands, link targets, and the figures between its markers. */
function factsOf(page: string): Record<'commands' | 'links' | 'figures', readonly string[]> {
  const text = readSource(page);
  const headline = text.split('<!-- headline')[1]!.split('<!-- end of headline')[0]!;
  return {
    commands: text
      .split('\n')
      .filter((line) => line.startsWith('    '))
      .map((line) => line.replace(/ +# .*/, '').trim()),
    links: Array.from(text.matchAll(/\]\(([^)\s]+)\)/g), ([, target]) => target!)
      .filter((target) => !target.startsWith('README'))
      .sort(),
    figures: (headline.match(/\d+(?:[.,]\d+)*/g) ?? []).sort(),
  };
}

test('the README has the same commands, links and figures in each language', () => {
  const [english, chinese] = [factsOf('README.md'), factsOf('README.zh-CN.md')];
  assert.ok(english.commands.length > 5 && english.links.length > 10 && english.figures.length > 5);
  assert.deepEqual(chinese, english, 'README.zh-CN.md (actual) lacks a change of README.md (expected)');
  assert.ok(readSource('README.md').includes('](README.zh-CN.md)'));
  assert.ok(readSource('README.zh-CN.md').includes('](README.md)'));
});

test('each command has its module, its script and its place in docs/reference/commands.md', () => {
  const commands = Array.from(readSource('cli/commands.ts').matchAll(/^ {2}'(kafka-[\w-]+)':/gm), ([, name]) => name!);
  const ofFolder = (folder: string, ending: string): string[] =>
    readdirSync(join(repositoryRoot, folder))
      .filter((name) => name.startsWith('kafka-') && name.endsWith(ending))
      .map((name) => name.slice(0, -ending.length));
  const manual = readSource('docs/reference/commands.md');
  // This command is `kafka-server-start.sh -daemon`.
  const scripts = ofFolder('bin', '.sh').map((name) => name.replace('-start', '-daemon'));
  const missing = [
    ...commands
      .filter((name) => !scripts.includes(name))
      .map((name) => `cli/commands.ts has ${name}, but bin/${name}.sh is missing`),
    ...[...ofFolder('cli/kafka', '.ts'), ...scripts]
      .filter((name) => !commands.includes(name))
      .map((name) => `cli/commands.ts does not name ${name}`),
    ...commands
      .filter((name) => !manual.includes(`\`${name.replace('-daemon', '-start')}\``))
      .map((name) => `docs/reference/commands.md lacks ${name}`),
  ];
  const notExecutable = readdirSync(join(repositoryRoot, 'bin'))
    .filter((name) => name.startsWith('kafka-') && !(statSync(join(repositoryRoot, 'bin', name)).mode & 0o100))
    .map((name) => `bin/${name} is not executable: chmod +x`);
  assert.ok(commands.length > 20);
  assert.deepEqual([...missing, ...notExecutable], []);
});
