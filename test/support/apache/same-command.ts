/** Runs Apache Kafka's commands and ours with the same command lines, and compares what they print. */
import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import type { Command } from '#cli/kit/command.ts';
import { runCommand } from '#cli/kit/run-command.ts';
import { type ApacheTools, type ToolResult, tool } from './apache-tools.ts';

/**
 * A command line such as `kafka-topics --create --topic orders@`. Arguments with spaces go in single quotes. Apache
 * Kafka's command and ours run in turn on the same cluster. Each gets a different seven-letter word in place of `@`, so
 * that both can create the same resources.
 */
export type Line =
  | string
  | {
      readonly line: string;
      readonly input?: string;
      /** For lines that Apache's command prints in the order of a Java hash table. */
      readonly anyOrder?: true;
    };

export interface Comparison {
  /** Arguments appended to each line, such as `['--bootstrap-server', address]`. */
  readonly more?: readonly string[];
  /** Replacements for both outputs, to mask IDs, times and other values that always differ. */
  readonly replace?: readonly (readonly [RegExp, string | ((found: string) => string)])[];
}

const ownWords = { apache: '-apache', ours: '-native' } as const;

const mainClasses: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(tool).map(([name, main]) => [
    `kafka-${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    main,
  ]),
);

/** Throws an AssertionError with both outputs of every command line whose output differs. */
export async function compareCommands(
  tools: ApacheTools,
  lines: readonly Line[],
  { more = [], replace = [] }: Comparison = {},
): Promise<void> {
  const expected: string[] = [];
  const actual: string[] = [];
  for (const each of lines) {
    const { line, input = '', anyOrder = false } = typeof each === 'string' ? { line: each } : each;
    const [name = '', ...words] = wordsOf(line);
    const main = mainClasses[name];
    assert.ok(main !== undefined, `test/support/apache/apache-tools.ts has no class for ${name}`);
    const parameters = (side: keyof typeof ownWords) =>
      [...words, ...more].map((word) => word.replaceAll('@', ownWords[side]));
    const show = (result: ToolResult) => transcript(line, result, replace, anyOrder);
    expected.push(show(withoutJava(await tools.run(main, parameters('apache'), { input }))));
    const { run } = (await import(`../../../cli/kafka/${name}.ts`)) as { run: Command };
    actual.push(show(await runOurs(run, parameters('ours'), input)));
  }
  const differing = [...expected.keys()].filter((index) => actual[index] !== expected[index]);
  const shown = (all: readonly string[]): string => differing.map((index) => all[index]).join('\n');
  assert.equal(shown(actual), shown(expected));
}

/** Runs one of our commands in this process. */
export async function runOurs(run: Command, parameters: readonly string[], input = ''): Promise<ToolResult> {
  const stdout = new Collector();
  const stderr = new Collector();
  const code = await runCommand(run, parameters, { stdin: Readable.from([Buffer.from(input)]), stdout, stderr });
  return { code, stdout: stdout.text, stderr: stderr.text };
}

class Collector extends Writable {
  private readonly chunks: Buffer[] = [];

  get text(): string {
    return Buffer.concat(this.chunks).toString();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.chunks.push(chunk);
    done();
  }
}

function wordsOf(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
}

function transcript(
  line: string,
  { code, stdout, stderr }: ToolResult,
  replace: NonNullable<Comparison['replace']>,
  anyOrder: boolean,
): string {
  const show = (text: string): string => {
    let shown = inFixedOrder(text.replaceAll(ownWords.apache, '@').replaceAll(ownWords.ours, '@'));
    for (const [pattern, by] of replace) shown = shown.replaceAll(pattern, by as string);
    return anyOrder
      ? shown
          .split(/(?<=\n)/)
          .sort()
          .join('')
      : shown;
  };
  return `$ ${line}\n${show(stdout)}[standard error]\n${show(/^\S+( --help)?$/.test(line) ? '' : withoutHelp(stderr))}[status ${code}]\n`;
}

/** Java prints names in lists, and some fields of JSON, in an order that changes with each start. */
function inFixedOrder(text: string): string {
  const sorted = (list: string): string => list.split(', ').sort().join(', ');
  return text.replaceAll(/\[[\w-]+\](?:, \[[\w-]+\])+/g, sorted).replaceAll(/^\{"timestamp":.*\}$/gm, (line) => {
    const fields = Object.entries(JSON.parse(line)).sort(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify(Object.fromEntries(fields));
  });
}

/** Removes the help text, which differs between the two. */
function withoutHelp(text: string): string {
  return text.replace(/^Option (\(\* = required\))? *Description[\s\S]*/m, '');
}

/** Some of Apache Kafka's errors lack a trailing newline. */
function withoutJava({ code, stdout, stderr }: ToolResult): ToolResult {
  const shown = withoutTraces(stdout, '');
  return { code, stdout: shown, stderr: withoutTraces(stderr, shown).replace(/(?<=[^\n])$/, '\n') };
}

/** Removes stack traces and log lines. An exception's message is kept unless it was already printed. */
function withoutTraces(text: string, before: string): string {
  const kept: string[] = [];
  let hasTrace = false;
  for (const line of text.split('\n')) {
    const thrown = /^(?:[a-z]\w*\.)+[\w$]+(?:Exception|Error)(?:: (.*))?$/.exec(line);
    const isTrace = /^\s+(at |\.\.\. \d+ more|Suppressed: )|^Caused by: |^\[\d{4}-\d\d-\d\d /.test(line);
    hasTrace ||= isTrace || thrown !== null;
    if (isTrace) continue;
    if (thrown === null) kept.push(line);
    else if (thrown[1] !== undefined && !`${before}${kept.join('\n')}`.includes(thrown[1])) kept.push(thrown[1]);
  }
  if (!hasTrace) return text;
  const rest = kept.join('\n').trimEnd();
  return rest === '' ? '' : `${rest}\n`;
}
