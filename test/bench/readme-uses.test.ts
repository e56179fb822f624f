/** Runs the command of each of the README's three uses, and compares what it prints with the README's excerpt. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import '../support/nodes/no-cloud-credentials.ts';
import { readSource, repositoryRoot } from '#tools/source-files.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

/** These options shorten a run, but leave the shape of its tables. */
const scaledDown: Readonly<Record<string, string>> = {
  'bench scaling': '--shards 1,2 --nodes 1 --partitions 4 --seconds 0.2 --rounds 1 --warm-up 0 --max-disk 100MB',
  'init host1 host2 host3': '',
  'bench partitions 200000': '--in-use 5',
};

const section = /^## Three uses$(.*?)^## /ms.exec(readSource('README.md'))![1];
const uses = Array.from(section.matchAll(/^ {4}\$ bin\/millrace (.*)\n((?: {4}.*\n)+)/gm), ([, command, excerpt]) => ({
  command,
  excerpt,
}));

/** The lines without what differs between runs: figures, bars, column widths, and what limited a step. */
function shapesOf(text: string): string[] {
  const shapeOf = (line: string): string =>
    line
      .replace(/\b\d[\d,.]*\b/g, 'N')
      .replace(/█+|\b(cores|clients|other programs)$/g, '')
      .replace(/ +/g, ' ');
  return text.split('\n').map((line) => shapeOf(line).trim());
}

test('the README has a command for each use', () => {
  assert.deepEqual(
    uses.map(({ command }) => command),
    Object.keys(scaledDown),
  );
});

for (const { command, excerpt } of uses) {
  test(`millrace ${command} prints the lines that the README shows`, async (t) => {
    const words = `${command} ${scaledDown[command]}`.trim().split(' ');
    const main = `${repositoryRoot}/bin/millrace.js`;
    const { code, stdout, stderr } = await runCommand(process.execPath, [main, ...words], { cwd: tempDirFor(t) });
    assert.equal(code, 0, stderr);
    const printed = shapesOf(stdout);
    const missing = shapesOf(excerpt).filter((line) => !printed.includes(line));
    assert.deepEqual(missing, [], stdout);
  });
}
