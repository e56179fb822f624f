/** Compares the assignors of consumer groups with those of Apache Kafka's coordinator. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { assignRanges } from '#engine/groups/consumer/assign/range.ts';
import type { AssignmentTask, Assignor } from '#engine/groups/consumer/assign/types.ts';
import { assignUniformly } from '#engine/groups/consumer/assign/uniform.ts';
import { requireApacheKafka, runTool } from '../support/apache/apache-kafka.ts';
import { changingGroup } from '../support/samples/assignment-tasks.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';

const assignors: Readonly<Record<string, Assignor>> = { uniform: assignUniformly, range: assignRanges };
const groups = scaled(400);
const tasksOfGroup = 8;

interface Case {
  readonly name: string;
  readonly line: string;
  readonly ours: string;
}

function lineOf(assignor: string, { members, topics }: AssignmentTask): string {
  const ids = [...topics.keys()];
  const [first] = members;
  const isAlike = members.every(({ subscribed }) => subscribed.symmetricDifference(first!.subscribed).size === 0);
  const words: (string | number)[] = [assignor, isAlike ? 'alike' : 'varied', ids.length];
  for (const { topicId, partitions } of topics.values()) words.push(topicId, partitions);
  words.push(members.length);
  for (const { memberId, instanceId, subscribed, assignment } of members) {
    words.push(memberId, instanceId ?? '-', subscribed.size, ...[...subscribed].map((id) => ids.indexOf(id)));
    const own = [...assignment].flatMap(([id, partitions]) =>
      partitions.map((each) => [ids.indexOf(id), each] as const),
    );
    // Java's topic order is arbitrary, so for members with equal subscriptions the comparison adopts that order.
    words.push(own.length, ...own.sort(([a], [b]) => a - b).flat());
  }
  return words.join(' ');
}

function resultText(assignor: Assignor, task: AssignmentTask): string {
  const result = assignor(task);
  const texts = task.members.map(({ memberId }) => {
    const topics = [...result.get(memberId)!].sort(([a], [b]) => (a < b ? -1 : 1));
    return [memberId, ...topics.map(([id, own]) => [id, ...own.toSorted((a, b) => a - b)].join(','))].join(' ');
  });
  return texts.map((text) => `${text};`).join('');
}

function casesOf(name: string, assignor: Assignor, isAlike: boolean): Case[] {
  const random = new SeededRandom(freshSeed);
  return Array.from({ length: groups }, (_, group) =>
    Array.from(changingGroup(random, assignor, isAlike).take(tasksOfGroup), (task, step) => ({
      name: `${name}, ${isAlike ? 'alike' : 'varied'}, group ${group}, step ${step}`,
      line: lineOf(name, task),
      ours: resultText(assignor, task),
    })),
  ).flat();
}

test("uniform and range assign partitions like Apache Kafka's, for equal and different subscriptions", async (t) => {
  if (!requireApacheKafka(t)) return;
  const cases = Object.entries(assignors).flatMap(([name, assignor]) =>
    [true, false].flatMap((isAlike) => casesOf(name, assignor, isAlike)),
  );
  const input = cases.map(({ line }) => `${line}\n`).join('');
  const { code, stdout, stderr } = await runTool(join(import.meta.dirname, 'java/Assignors.java'), [], { input });
  assert.equal(code, 0, stderr);
  const lines = stdout.trimEnd().split('\n');
  assert.equal(lines.length, cases.length);
  for (const [index, { name, line, ours }] of cases.entries()) assert.equal(ours, lines[index], `${name}: ${line}`);
});
