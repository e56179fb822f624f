import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Readable, Writable } from 'node:stream';
import { test } from 'node:test';
import type { Command } from 'commander';
import { Context } from '#cli/millrace/context.ts';
import { makeProgram } from '#cli/millrace/main.ts';
import { deprecatedMetricNames } from '#engine/metrics/catalog.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

/** Parses a command line, and returns the command that it selects without running it. */
function parse(line: string): Command {
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const program = makeProgram(new Context({ stdin: Readable.from([]), stdout: silent, stderr: silent }));
  const selected: Command[] = [];
  for (const command of program.commands.flatMap(({ commands }) => commands)) {
    command.action(() => void selected.push(command));
  }
  program.parse(line.split(' '), { from: 'user' });
  return selected[0];
}

test('--slowest-answer is a hidden alias of --max-response-time', () => {
  for (const command of ['balance run', 'balance auto', 'node add 4', 'node drain 4']) {
    assert.equal(parse(command).opts().maxResponseTime, 1000);
    for (const flag of ['--max-response-time', '--slowest-answer']) {
      assert.equal(parse(`${command} ${flag} 250`).opts().maxResponseTime, 250);
      assert.throws(() => parse(`${command} ${flag} soon`), /"soon" is not a duration/);
    }
    assert.doesNotMatch(parse(command).helpInformation(), /slowest-answer/);
  }
});

test('--no-fill is a hidden alias of --no-balance', () => {
  assert.equal(parse('node add 4').opts().balance, true);
  for (const flag of ['--no-balance', '--no-fill']) assert.equal(parse(`node add 4 ${flag}`).opts().balance, false);
  assert.doesNotMatch(parse('node add 4').helpInformation(), /no-fill/);
});

test('renamed commands run under both names', () => {
  for (const name of ['rebalances', 'why']) assert.equal(parse(`group ${name} billing`).name(), 'rebalances');
  for (const name of ['add-partitions', 'grow']) assert.equal(parse(`topic ${name} t -p 2`).name(), 'add-partitions');
});

test('the reference lists every deprecated metric name', () => {
  const page = readFileSync(new URL('../../../../docs/reference/commands.md', import.meta.url), 'utf8');
  for (const [current, deprecated] of deprecatedMetricNames) {
    assert.ok(page.includes(`| \`${deprecated}\` | \`${current}\` |`), deprecated);
  }
});
