import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { test } from 'node:test';
import type { Command } from 'commander';
import { Context } from '#cli/millrace/context.ts';
import { makeProgram } from '#cli/millrace/main.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

const root = resolve(import.meta.dirname, '../../../../..');
const newProgram = (): Command => {
  const silent = () => new Writable({ write: (_chunk, _encoding, done) => done() });
  return makeProgram(new Context({ stdin: Readable.from([]), stdout: silent(), stderr: silent() }));
};

/** The `millrace` invocations in a shell line. */
function callsIn(line: string): string[][] {
  const words = line.replace(/\s+#.*$/, '').match(/'[^']*'|"[^"]*"|[|<>;&()]+|[^\s|<>;&()]+/g) ?? [];
  const calls: string[][] = [];
  let isCall = false;
  for (const word of words) {
    if (/^[|<>;&()]/.test(word)) isCall = false;
    else if (isCall) calls.at(-1)!.push(word.replace(/^(['"])(.*)\1$/, '$2'));
    else if (/^(npx )?(bin\/)?millrace$/.test(word)) {
      isCall = true;
      calls.push([]);
    }
  }
  return calls;
}

/** The error that `millrace` would report for these arguments, or null. */
function usageErrorIn(words: readonly string[]): string | null {
  let command = newProgram();
  const rest = [...words];
  const global = command.options.flatMap(({ long, short }) => [long, short]);
  while (command.commands.length > 0 && rest.length > 0 && !rest[0]!.startsWith('-')) {
    const next = command.commands.find((each) => each.name() === rest[0]);
    // A properties file may be given instead of a command.
    if (next === undefined) return /[./]/.test(rest[0]!) ? null : `no command ${rest[0]}`;
    command = next;
    rest.shift();
  }
  // The default subcommand takes the options.
  if (command.name() === 'bench') command = command.commands.find((each) => each.name() === 'run')!;
  const { unknown, operands } = command.parseOptions(rest);
  const strange = unknown.find((word) => word.startsWith('-') && !global.includes(word) && word !== '--help');
  if (strange !== undefined) return `no option ${strange}`;
  const needed = command.registeredArguments.filter(({ required }) => required).length;
  return operands.length < needed ? 'an argument is missing' : null;
}

test('the help text of every command has an example', () => {
  const visit = (command: Command, path: string): void => {
    let text = '';
    command.configureOutput({
      writeOut: (more) => {
        text += more;
      },
    });
    command.outputHelp();
    assert.match(text, /\nExamples:\n {2}\S/, path);
    for (const line of text.slice(text.indexOf('\nExamples:\n')).split('\n')) {
      for (const words of callsIn(line)) assert.equal(usageErrorIn(words), null, line);
    }
    for (const each of command.commands) visit(each, `${path} ${each.name()}`);
  };
  visit(newProgram(), 'millrace');
});

test('the commands in the docs exist', () => {
  let count = 0;
  for (const file of ['README.md', ...globSync('docs/**/*.md', { cwd: root })]) {
    for (const line of readFileSync(join(root, file), 'utf8').split('\n')) {
      if (!line.startsWith('    ')) continue;
      for (const words of callsIn(line)) {
        assert.equal(usageErrorIn(words), null, `${file}: ${line}`);
        count++;
      }
    }
  }
  assert.ok(count > 5);
});
