import assert from 'node:assert/strict';
import { test } from 'node:test';
import { issuedAtMs, memberUuid } from '#engine/groups/member-uuids.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { calls, GroupScenario } from './group-scenario.ts';

const random = new SeededRandom(1);

test("only a static member's ID encodes its creation time", () => {
  for (const timeMs of [0, 1, 255, 256, 2 ** 32 - 1, 2 ** 32, 1_700_000_000_123, 2 ** 48 - 1]) {
    const id = `a-b-${memberUuid(random, timeMs)}`;
    assert.deepEqual([issuedAtMs(id, 'a-b'), issuedAtMs(id, 'a'), issuedAtMs(id, 'a-c')], [timeMs, null, null]);
  }
  assert.equal(issuedAtMs(`a-${memberUuid(random)}`, 'a'), null);
});

class ScenarioWithUuids extends GroupScenario {
  protected override load(options: Parameters<GroupScenario['load']>[0], committed?: number) {
    return super.load({ ...options, newUuid: (timeMs) => memberUuid(random, timeMs) }, committed);
  }
}

test('a restarted static member fences its old instance, even if the clock was set back in between', () => {
  const scenario = new ScenarioWithUuids();
  scenario.config = { ...scenario.config, initialRebalanceDelayMs: 0 };
  const send = (api: string, name: string): string => {
    scenario.call(name, calls[api]!(scenario.client(name), { instance: 'i' }, name));
    scenario.advance(0);
    return scenario.lines.at(-1)!;
  };
  send('join', 'first');
  send('sync', 'first');
  scenario.wallStartMs -= 3_600_000;
  scenario.restart();
  send('join', 'second');
  assert.match(send('beat', 'first'), /refused FENCED_INSTANCE_ID$/);
  send('join', 'second');
  send('join', 'unrecorded');
  scenario.restart();
  assert.match(send('beat', 'unrecorded'), /refused UNKNOWN_MEMBER_ID$/);
});
