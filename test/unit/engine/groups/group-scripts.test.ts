/**
 * Each file in scripts/ is a group scenario: a list of commands, each followed by the state machine's effects. Set
 * MILLRACE_REWRITE=1 to re-record them, and review the diff.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import type { GroupConfig } from '#engine/groups/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { heartbeatCall } from './consumer-commands.ts';
import { calls, GroupScenario, identity, type Words } from './group-scenario.ts';

const folder = new URL('./scripts/', import.meta.url);
const noTags = { unknownTaggedFields: [] };

function wordsOf(parts: readonly string[]): Words {
  return Object.fromEntries(parts.map((part) => part.split('=') as [string, string]));
}

/** Parses `t-0` or `t-0=5`. */
function partitionOf(text: string): { topic: string; partition: number; offset: bigint } {
  const [, topic, partition, offset] = /^(.+)-(\d+)(?:=(-?\d+))?$/.exec(text)!;
  return { topic: topic!, partition: Number(partition), offset: BigInt(offset ?? 0) };
}

function commit(scenario: GroupScenario, name: string, parts: readonly string[]): void {
  const [offset, ...more] = parts;
  const words = wordsOf(more);
  const { topic, partition, offset: committedOffset } = partitionOf(offset!);
  const { generationId, ...member } = identity(scenario.client(name), words);
  const committed = { partitionIndex: partition, committedOffset, committedLeaderEpoch: -1 };
  const partitions = [{ ...committed, committedMetadata: words.metadata ?? null, ...noTags }];
  const topicId = scenario.topics.find(topic)?.topicId ?? zeroUuid;
  const topics = [{ name: topic, topicId, partitions, ...noTags }];
  const retentionTimeMs = BigInt(words.keep ?? -1);
  const request = { ...member, generationIdOrMemberEpoch: generationId, retentionTimeMs, topics, ...noTags };
  const producer = { producerId: BigInt(words.producer ?? -1), epoch: 0, verifiedAtMs: scenario.nowMs };
  const inTransaction = words.producer === undefined ? {} : { producer };
  scenario.call(name, { api: 'offsetCommit', request, version: Number(words.version ?? 9), ...inTransaction });
}

function fetch(scenario: GroupScenario, groupId: string, parts: readonly string[], requireStable = false): void {
  const topics = parts.map((part) => {
    const { topic, partition } = partitionOf(part);
    return { name: topic, topicId: 'AAAAAAAAAAAAAAAAAAAAAA', partitionIndexes: [partition], ...noTags };
  });
  const request = { groupId, memberId: null, memberEpoch: -1, topics: parts.length === 0 ? null : topics, ...noTags };
  scenario.call('admin', { api: 'offsetFetch', requests: [request], requireStable, repeatedBytes: 0 });
}

function deleteOffsets(scenario: GroupScenario, groupId: string, parts: readonly string[]): void {
  const topics = parts.map((part) => {
    const { topic, partition } = partitionOf(part);
    return { name: topic, partitions: [{ partitionIndex: partition, ...noTags }], ...noTags };
  });
  scenario.call('admin', { api: 'offsetDelete', request: { groupId, topics, ...noTags } });
}

function list(scenario: GroupScenario, { states, types }: Words): void {
  const filter = (given: string | undefined): string[] => (given === undefined ? [] : given.split(','));
  scenario.call('admin', { api: 'listGroups', statesFilter: filter(states), typesFilter: filter(types) });
}

/** The metrics that are not 0. */
function counts(scenario: GroupScenario): void {
  const { usage, offsets } = scenario.machine;
  const told = Object.entries({ ...usage.groups, offsets: offsets.size, ...scenario.counted });
  scenario.say(
    told
      .filter(([, count]) => count !== 0)
      .map(([name, count]) => `${name}=${count}`)
      .join(' '),
  );
}

function run(scenario: GroupScenario, command: string) {
  const [name, ...words] = command.split(' ');
  const [first, ...rest] = words;
  switch (name) {
    case 'set':
      scenario.config = { ...scenario.config, ...numbers(words) };
      return;
    case 'advance':
      return scenario.advance(Number(first));
    case 'set-clock-back':
      scenario.wallStartMs -= Number(first);
      return;
    case 'hold':
      scenario.holds = true;
      return;
    case 'release':
      return scenario.release(first === undefined ? 0 : errorCode[first as keyof typeof errorCode]);
    case 'refuse':
      return scenario.refuse(errorCode[first as keyof typeof errorCode]);
    case 'restart':
      return scenario.restart();
    case 'take-over':
      return scenario.takeOver();
    case 'commit-tail':
      return scenario.commitTail();
    case 'unload':
      return scenario.unload();
    case 'forget-topic':
      scenario.machine.topicsDeleted(
        words.map((name) => ({ name, id: zeroUuid })),
        scenario.now,
      );
      return scenario.settle();
    case 'commit':
      return commit(scenario, first!, rest);
    case 'end-transaction':
      return scenario.machine.endTransaction(BigInt(first!), rest[0] === 'commit');
    case 'fetch':
      return fetch(scenario, first!, rest);
    case 'fetch-stable':
      return fetch(scenario, first!, rest, true);
    case 'delete-offsets':
      return deleteOffsets(scenario, first!, rest);
    case 'counts':
      return counts(scenario);
    case 'timers':
      return scenario.say(`timers that are set: ${scenario.machine.deadlines.size}`);
    case 'set-consumer':
      scenario.consumerConfig = { ...scenario.consumerConfig, ...numbersOrTexts(words) };
      return;
    case 'assigned':
      return scenario.assigned(first !== 'failed');
    case 'topic':
      return scenario.topics.set(first!, Number(rest[0]));
    case 'no-topic':
      return scenario.topics.delete(first!);
    case 'consume':
      return scenario.call(first!, heartbeatCall(first!, scenario.epochs.get(first!) ?? 0, wordsOf(rest)));
    case 'describe-consumers':
      return scenario.call('admin', { api: 'consumerDescribe', groupIds: words });
    case 'describe':
      return scenario.call('admin', { api: 'describeGroups', groupIds: words });
    case 'list':
      return list(scenario, wordsOf(words));
    case 'delete':
      return scenario.call('admin', { api: 'deleteGroups', groupIds: words });
    default: {
      const call = calls[name!];
      assert(call !== undefined, `unknown command ${name}`);
      scenario.call(first!, call(scenario.client(first!), wordsOf(rest), first!));
    }
  }
}

function numbers(words: readonly string[]): Partial<GroupConfig> {
  return Object.fromEntries(Object.entries(wordsOf(words)).map(([key, value]) => [key, Number(value)]));
}

function numbersOrTexts(words: readonly string[]): object {
  return Object.fromEntries(
    Object.entries(wordsOf(words)).map(([key, value]) => [key, Number.isNaN(Number(value)) ? value : Number(value)]),
  );
}

function replay(script: string): string {
  const scenario = new GroupScenario();
  const out: string[] = [];
  for (const line of script.split('\n')) {
    if (line.startsWith('  ')) continue;
    out.push(line);
    if (line === '' || line.startsWith('#')) continue;
    run(scenario, line);
    out.push(...scenario.lines.splice(0).map((each) => `  ${each}`));
  }
  return out.join('\n');
}

for (const name of readdirSync(folder).sort()) {
  test(`the scenario in ${name} produces its recorded output`, () => {
    const file = new URL(name, folder);
    const recorded = readFileSync(file, 'utf8');
    const replayed = replay(recorded);
    if (process.env.MILLRACE_REWRITE === '1') writeFileSync(file, replayed);
    else assert.equal(replayed, recorded);
  });
}
