/** Checks that exit codes, HTTP statuses, error codes, JSON fields, tool output and metrics still match the last release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { readSource, repositoryRoot } from '#tools/source-files.ts';
import { waitTimeoutMs } from '../../support/nodes/until.ts';
import { exceptions } from './exceptions.ts';
import { differences, metricsOutcomeOf, type Outcome, outcomeOf, toolOutcomeOf } from './outcome.ts';
import { readRecording, readScript, type Step } from './script.ts';
import { Session } from './session.ts';

const steps = readScript();
const recording = readRecording();
const releasedNames = readSource('tools/surface/release/names.txt');
/** A mirror's lag may be unknown right after a change, and a benchmark's warnings and samples depend on the machine. */
const dependsOnTiming = /lag\w* was number, is null|(warnings|samples|timelines)\[\].* is gone/i;
/** This step gives up after two seconds, and on a busy machine the mirror may not have reported by then. */
const unreported = /^mirror create clash .*: \$\.(problems\[\]|sync)/;

/** An exception that excuses nothing fails the test, because it would hide a later break. */
const unusedExceptions = new Set(exceptions);

function isExcepted(difference: string): boolean {
  const exception = exceptions.find((each) => each.test(difference));
  if (exception !== undefined) unusedExceptions.delete(exception);
  return exception !== undefined;
}

function problemsOf({ name, isRepeatable }: Step, current: Outcome): string[] {
  const recorded = recording.get(name);
  assert.ok(recorded, `"${name}" is not recorded; see record.ts`);
  return differences(recorded, current)
    .filter((text) => !isExcepted(`${name}: ${text}`))
    .filter((text) => !unreported.test(`${name}: ${text}`))
    .filter((text) => isRepeatable || !dependsOnTiming.test(text));
}

test('commands and routes behave as in the last release, apart from the listed exceptions', async () => {
  await using session = new Session(repositoryRoot);
  await session.start();
  const failures: string[] = [];
  for (const step of steps) {
    const deadlineMs = performance.now() + (failures.length === 0 ? waitTimeoutMs : 1000);
    for (; ; await sleep(100)) {
      const { outcome, output, stderr = '' } = await session.run(step);
      const problems = problemsOf(step, outcome);
      if (problems.length === 0) break;
      if (step.isRepeatable && performance.now() < deadlineMs) continue;
      failures.push(
        `${step.name}\n  ${problems.join('; ')}\n  ${(stderr + output).replace(/\s+/g, ' ').slice(0, 300)}`,
      );
      break;
    }
  }
  assert.ok(failures.length === 0, failures.join('\n'));
  assert.deepEqual([...unusedExceptions], [], 'these exceptions are not needed');
});

test('the script has every recorded step, and a step for every released command and route', () => {
  assert.deepEqual(steps.map(({ name }) => name).sort(), [...recording.keys()].sort());
  const exempt = [
    // Route aliases and static documents.
    / \/(kafka\/|contexts\/\{\}\/|assets\/|openapi)/,
    // These run until they are stopped, or stop this machine's nodes, and print no JSON.
    /^(balance auto|cluster|gateway|stop)$/,
    // These commands are slow, and write the same report format as `bench produce`.
    /^bench (backlog|consume|durable|fleet|keyed|latency|neighbou?rs|partitions|run)$/,
  ];
  const names = releasedNames.matchAll(/^(?:command millrace|route) ([^?\n]+)$/gm);
  const uncovered = Array.from(names, ([, name]) => name).filter((name) => {
    const pattern = new RegExp(`^${name.replaceAll('{}', '[^/]+')}($|[ ?])`);
    return !exempt.some((each) => each.test(name)) && !steps.some(({ action }) => pattern.test(action));
  });
  assert.deepEqual(uncovered, []);
});

test('the script runs every released kafka-*.sh script, and each of its subcommands', () => {
  const uncovered = [...releasedNames.matchAll(/^command (kafka-\S+)\.sh(?: (\S+))?$/gm)].filter(
    ([, tool, subcommand]) => {
      const pattern = new RegExp(subcommand ? `^${tool}(\\.sh)? (.* )?${subcommand}( |$)` : `^${tool}\\.sh( |$)`);
      return !steps.some(({ action }) => pattern.test(action));
    },
  );
  assert.deepEqual(
    uncovered.map(([line]) => line),
    [],
  );
});

test("a tool's changed words and columns are differences, but its numbers, IDs and padding are not", () => {
  const compare = (output: string) =>
    differences(toolOutcomeOf(0, 'TOPIC  LAG\nId: MkU3OEVBNTcwNTJENDM2Qg 1.5\n{"a":1}'), toolOutcomeOf(0, output));
  assert.deepEqual(compare('TOPIC LAG\nId: -x9_OEVBNTcwNTJENDM2Qg 20\n{"a":2}\nnew'), []);
  assert.deepEqual(compare('LAG TOPIC\nId: 1.5\n{}'), ['$.a is gone', '"TOPIC LAG" is gone', '"Id: ID 0" is gone']);
});

test("a metric's changed type or labels are differences, but its values are not", () => {
  const compare = (page: string) =>
    differences(metricsOutcomeOf(200, '# TYPE m gauge\nm{a="x"} 1\n'), metricsOutcomeOf(200, page));
  assert.deepEqual(compare('# TYPE m gauge\nm{a="y"} 2\n'), []);
  assert.deepEqual(compare('# TYPE m counter\nm{b="x"} 1\n'), ['m was gauge, is counter', 'm{a} is gone']);
});

test('a removed field and a changed type, status or error code are differences, but a new field is not', () => {
  const compare = (status: number, output: string) =>
    differences(outcomeOf(404, '[{"a":1,"error_code":40401}]'), outcomeOf(status, output));
  assert.deepEqual(compare(404, '[{"a":2,"b":3,"error_code":40401}]'), []);
  assert.deepEqual(compare(200, '[{"error_code":40403}]'), [
    'status was 404, is 200',
    '$[].a is gone',
    '$[].error_code was 40401, is 40403',
  ]);
  assert.deepEqual(compare(404, '[{"a":"1","error_code":40401}]'), ['$[].a was number, is string']);
  assert.deepEqual(compare(404, '[{"a":null,"error_code":40401}]'), ['$[].a was number, is null']);
});
