/**
 * Tales of groups: each file in scripts/ is a list of commands, every one followed by what the machine did.
 * MILLRACE_REWRITE=1 records anew; read the diff.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import type { GroupConfig } from '#engine/groups/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { heartbeatCall } from './consumer-words.ts';
import { calls, GroupStory, identity, type Words } from './group-story.ts';

const folder = new URL('./scripts/', import.meta.url);
const noTags = { unknownTaggedFields: [] };

function wordsOf(parts: readonly string[]): Words {
  return Object.fromEntries(parts.map((part) => part.split('=') as [string, string]));
}

/** `t-0`, or `t-0=5`. */
function partitionOf(text: string): { topic: string; partition: number; offset: bigint } {
  const [, topic, partition, offset] = /^(.+)-(\d+)(?:=(-?\d+))?$/.exec(text)!;
  return { topic: topic!, partition: Number(partition), offset: BigInt(offset ?? 0) };
}

function commit(story: GroupStory, name: string, parts: readonly string[]): void {
  const [offset, ...more] = parts;
  const words = wordsOf(more);
  const { topic, partition, offset: committedOffset } = partitionOf(offset!);
  const { generationId, ...member } = identity(story.client(name), words);
  const committed = { partitionIndex: partition, committedOffset, committedLeaderEpoch: -1 };
  const partitions = [{ ...committed, committedMetadata: words.metadata ?? null, ...noTags }];
  const topicId = story.topics.find(topic)?.topicId ?? zeroUuid;
  const topics = [{ name: topic, topicId, partitions, ...noTags }];
  const retentionTimeMs = BigInt(words.keep ?? -1);
  const request = { ...member, generationIdOrMemberEpoch: generationId, retentionTimeMs, topics, ...noTags };
  story.call(name, { api: 'offsetCommit', request, version: Number(words.version ?? 9) });
}

function fetch(story: GroupStory, groupId: string, parts: readonly string[], requireStable = false): void {
  const topics = parts.map((part) => {
    const { topic, partition } = partitionOf(part);
    return { name: topic, topicId: 'AAAAAAAAAAAAAAAAAAAAAA', partitionIndexes: [partition], ...noTags };
  });
  const request = { groupId, memberId: null, memberEpoch: -1, topics: parts.length === 0 ? null : topics, ...noTags };
  story.call('admin', { api: 'offsetFetch', requests: [request], requireStable, repeatedBytes: 0 });
}

function deleteOffsets(story: GroupStory, groupId: string, parts: readonly string[]): void {
  const topics = parts.map((part) => {
    const { topic, partition } = partitionOf(part);
    return { name: topic, partitions: [{ partitionIndex: partition, ...noTags }], ...noTags };
  });
  story.call('admin', { api: 'offsetDelete', request: { groupId, topics, ...noTags } });
}

function list(story: GroupStory, { states, types }: Words): void {
  const filter = (given: string | undefined): string[] => (given === undefined ? [] : given.split(','));
  story.call('admin', { api: 'listGroups', statesFilter: filter(states), typesFilter: filter(types) });
}

/** What metrics are told, but for what is 0. */
function counts(story: GroupStory): void {
  const { usage, offsets } = story.machine;
  const told = Object.entries({ ...usage.groups, offsets: offsets.size, ...story.counted });
  story.say(
    told
      .filter(([, count]) => count !== 0)
      .map(([name, count]) => `${name}=${count}`)
      .join(' '),
  );
}

function run(story: GroupStory, command: string) {
  const [name, ...words] = command.split(' ');
  const [first, ...rest] = words;
  switch (name) {
    case 'set':
      story.config = { ...story.config, ...numbers(words) };
      return;
    case 'advance':
      return story.advance(Number(first));
    case 'set-clock-back':
      story.wallStartMs -= Number(first);
      return;
    case 'hold':
      story.holds = true;
      return;
    case 'release':
      return story.release(first === undefined ? 0 : errorCode[first as keyof typeof errorCode]);
    case 'refuse':
      return story.refuse(errorCode[first as keyof typeof errorCode]);
    case 'restart':
      return story.restart();
    case 'take-over':
      return story.takeOver();
    case 'commit-tail':
      return story.commitTail();
    case 'unload':
      return story.unload();
    case 'forget-topic':
      story.machine.topicsDeleted(
        words.map((name) => ({ name, id: zeroUuid })),
        story.now,
      );
      return story.settle();
    case 'commit':
      return commit(story, first!, rest);
    case 'fetch':
      return fetch(story, first!, rest);
    case 'fetch-stable':
      return fetch(story, first!, rest, true);
    case 'delete-offsets':
      return deleteOffsets(story, first!, rest);
    case 'counts':
      return counts(story);
    case 'timers':
      return story.say(`timers that are set: ${story.machine.deadlines.size}`);
    case 'set-consumer':
      story.consumerConfig = { ...story.consumerConfig, ...numbersOrTexts(words) };
      return;
    case 'assigned':
      return story.assigned(first !== 'failed');
    case 'topic':
      return story.topics.set(first!, Number(rest[0]));
    case 'no-topic':
      return story.topics.delete(first!);
    case 'consume':
      return story.call(first!, heartbeatCall(first!, story.epochs.get(first!) ?? 0, wordsOf(rest)));
    case 'describe-consumers':
      return story.call('admin', { api: 'consumerDescribe', groupIds: words });
    case 'describe':
      return story.call('admin', { api: 'describeGroups', groupIds: words });
    case 'list':
      return list(story, wordsOf(words));
    case 'delete':
      return story.call('admin', { api: 'deleteGroups', groupIds: words });
    default: {
      const call = calls[name!];
      assert(call !== undefined, `unknown command ${name}`);
      story.call(first!, call(story.client(first!), wordsOf(rest), first!));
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
  const story = new GroupStory();
  const out: string[] = [];
  for (const line of script.split('\n')) {
    if (line.startsWith('  ')) continue;
    out.push(line);
    if (line === '' || line.startsWith('#')) continue;
    run(story, line);
    out.push(...story.lines.splice(0).map((each) => `  ${each}`));
  }
  return out.join('\n');
}

for (const name of readdirSync(folder).sort()) {
  test(`the tale of ${name}`, () => {
    const file = new URL(name, folder);
    const recorded = readFileSync(file, 'utf8');
    const replayed = replay(recorded);
    if (process.env.MILLRACE_REWRITE === '1') writeFileSync(file, replayed);
    else assert.equal(replayed, recorded);
  });
}
