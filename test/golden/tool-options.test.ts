/** Each `kafka-*.sh` accepts every option of its Java parser: under each name, abbreviated, and with as many values. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Command } from '#cli/kit/command.ts';
import { requireApacheKafka, runTool } from '../support/apache/apache-kafka.ts';
import { tool } from '../support/apache/apache-tools.ts';
import { runOurs } from '../support/apache/same-command.ts';

const { dumpLogSegments, ...sameNames } = tool;
const classes = new Map<string, string>([
  ...Object.entries(sameNames).map(
    ([name, main]) => [`kafka-${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`, main] as const,
  ),
  ['kafka-dump-log', dumpLogSegments],
  ['kafka-metadata-shell', 'org.apache.kafka.shell.MetadataShell'],
  ['kafka-replica-verification', 'org.apache.kafka.tools.ReplicaVerificationTool'],
  ['kafka-storage', 'kafka.tools.StorageTool'],
]);

/** Java's parser accepts these options without a value, but its tool then fails. */
const needValues = /^--(bootstrap-(server|controller)|hmac|.*-time-period)$/;

interface JavaOption {
  readonly parser: string;
  readonly command: string;
  readonly values: string;
  readonly names: readonly string[];
}

/** The name, and the shortest prefix that Java resolves to it. */
function spellings(name: string, option: JavaOption, all: readonly JavaOption[]): string[] {
  if (!name.startsWith('--')) return [name];
  const others = all
    .filter((each) => each !== option && each.command === option.command)
    .flatMap((each) => each.names)
    .concat(option.names.filter((each) => each !== name));
  let length = 3;
  while (length < name.length && others.some((each) => each.startsWith(name.slice(0, length)))) length++;
  return [...new Set([name, name.slice(0, length)])];
}

/** Every command line here ends in the parser: at an unknown option, or at the request for help. */
async function isAccepted(run: Command, option: JavaOption, name: string, anyCommand: string): Promise<boolean> {
  const { parser, command, values } = option;
  if (parser === 'argparse') {
    const given = { none: [], one: ['1'], optional: ['1'], many: ['a=1', 'b=2'] }[values]!;
    const words = command === '' ? [name, ...given, anyCommand] : [command, name, ...given];
    const { code, stdout } = await runOurs(run, [...words.filter((word) => word !== ''), '--help']);
    return code === 0 && stdout.startsWith('usage:');
  }
  const stopsAt = async (unknown: string, ...words: string[]) => {
    const { stdout, stderr } = await runOurs(run, [name, ...words, '--unknown-2']);
    return `${stdout}${stderr}`.includes(`${unknown} is not a recognized option`);
  };
  // A required value may look like an option. An optional one may be left out, and a flag rejects one.
  if (values === 'one' || needValues.test(option.names[0])) return stopsAt('unknown-2', '--unknown-1');
  if (!(await stopsAt('unknown-1', '--unknown-1'))) return false;
  const { stdout, stderr } = await runOurs(run, [`${name}=1`, '--unknown-2']);
  return /does not take an argument/.test(stdout + stderr) === (values === 'none');
}

test('every script is compared, except those of the server', () => {
  const scripts = readdirSync(join(import.meta.dirname, '../../bin')).filter((name) => /^kafka-(?!server)/.test(name));
  assert.deepEqual(scripts.sort(), [...classes.keys()].map((name) => `${name}.sh`).sort());
});

test("the tools accept the options of Apache Kafka's parsers", async (t) => {
  if (!requireApacheKafka(t)) return;
  const source = join(import.meta.dirname, '../support/apache/java/ToolOptions.java');
  const { code, stdout, stderr } = await runTool(source, [...classes.values()]);
  assert.equal(code, 0, stderr);
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  const refused: string[] = [];
  for (const [script, main] of classes) {
    const { run } = await import(`../../cli/kafka/${script}.ts`);
    const all = lines
      .filter(([first]) => first === main)
      .map(([, parser, command, values, ...names]): JavaOption => ({ parser, command, values, names }));
    assert.ok(all.length > 1, script);
    // In argparse4j, -h and -v end the command line.
    for (const option of all.filter(({ names }) => names[0] !== '-h' && names[0] !== '-v')) {
      for (const name of option.names.flatMap((each) => spellings(each, option, all))) {
        if (await isAccepted(run, option, name, all.at(-1)!.command)) continue;
        refused.push(`${script} ${option.command} ${name} (${option.names}, ${option.values})`);
      }
    }
  }
  assert.deepEqual(refused, []);
});
