/** Without `offsets.retention.minutes`, offsets stay beyond the retention while their records do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import { GroupScenario } from './group-scenario.ts';

const searchMs = 50_000;

/** Standalone consumers' offsets in the topic `t`, by group. Later groups have committed later. */
function scenarioWith(groups: Record<string, readonly number[]>, more = {}): GroupScenario {
  const scenario = new GroupScenario();
  scenario.config = { ...scenario.config, keepsOffsetsWithRecords: true };
  scenario.topics.set('t', 100_000);
  for (const [index, [groupId, offsets]] of Object.entries(groups).entries()) {
    const common = { leaderEpoch: -1, metadata: '', expireTimestampMs: -1, topicId: zeroUuid, ...more };
    for (const [partition, offset] of offsets.entries()) {
      const value = { ...common, offset: BigInt(offset), commitTimestampMs: scenario.now.wallMs + index };
      scenario.log.push({ kind: 'offset', groupId, topic: 't', partition, value });
    }
  }
  scenario.restart();
  return scenario;
}

const partitionsOf = ({ machine }: GroupScenario, id: string) => [
  ...(machine.offsets.ofGroup(id).get('t')?.keys() ?? []),
];

test('an offset stays until the log start offset has passed it, and its group goes with the last one', () => {
  const scenario = scenarioWith({ g: [4, 5, 6] });
  const startAt = (offset: number) => new Map([['t', new Map([0, 1, 2].map((partition) => [partition, offset]))]]);
  scenario.logStarts = startAt(5);
  scenario.advance(searchMs);
  assert.deepEqual([partitionsOf(scenario, 'g'), scenario.logStartLookups], [[0, 1, 2], 0]);
  scenario.advance(20 * searchMs);
  assert.deepEqual(partitionsOf(scenario, 'g'), [1, 2]);
  scenario.logStarts = startAt(7);
  scenario.advance(2 * searchMs);
  assert.deepEqual([scenario.machine.offsets.size, scenario.machine.groups.size], [0, 0]);
});

test('an offset stays while its leader does not respond, also with a new coordinator, but not without its topic', () => {
  const scenario = scenarioWith({ g: [4] });
  scenario.advance(10 * searchMs);
  scenario.restart();
  scenario.advance(10 * searchMs);
  assert.deepEqual(partitionsOf(scenario, 'g'), [0]);
  scenario.topics.delete('t');
  scenario.advance(searchMs);
  assert.deepEqual(partitionsOf(scenario, 'g'), []);
});

test('a retention that the client has set holds', () => {
  const scenario = scenarioWith({ g: [4] }, { expireTimestampMs: 1 });
  assert.deepEqual(partitionsOf(scenario, 'g'), [0]);
  scenario.advance(searchMs);
  assert.deepEqual(partitionsOf(scenario, 'g'), []);
});

test('beyond the limit, the group that committed longest ago expires, and one that never fits displaces none', () => {
  const filling = (share: number): number[] =>
    new Array(Math.ceil((share * groupLimits.keptBytesPerPartition) / groupLimits.keptOffsetBytes)).fill(1);
  const groups = { old: filling(0.4), middle: filling(0.4), recent: filling(0.4), huge: filling(1) };
  const scenario = scenarioWith(groups);
  scenario.advance(7 * searchMs);
  assert.deepEqual(
    Object.keys(groups).map((id) => partitionsOf(scenario, id).length),
    [0, groups.middle.length, groups.recent.length, 0],
  );
  assert.equal(JSON.stringify(scenario.logger.lines).match(/exceed the limit on memory/g)?.length, 2);
});
