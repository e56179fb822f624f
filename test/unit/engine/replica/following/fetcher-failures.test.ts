import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Script } from './fetcher-script.ts';

test('after a malformed or missing response, the fetcher backs off and starts a new session', () => {
  for (const response of [Uint8Array.of(1, 2, 3), null]) {
    const script = new Script();
    const log = script.add(0);
    script.fetcher.changed();
    script.respondToPartitions();
    assert.equal(script.asked(), '5/1');
    script.reply(response);
    assert.ok(script.isSilent());
    script.clock.advance(1000);
    assert.match(script.asked(), /^\d\/0 0@10$/);
    assert.deepEqual(log.done, []);
  }
});

test('the fetch rate counts responses, and so falls to zero while the leader is unreachable', () => {
  const script = new Script();
  const rate = () => script.fetcher.responses.perSecond(script.clock.monotonicMs());
  script.add(0);
  script.fetcher.changed();
  for (let count = 0; count < 4; count++) {
    script.clock.advance(500);
    script.respondToPartitions();
  }
  assert.equal(rate(), 2);
  script.clock.advance(30_000);
  script.reply(null);
  assert.equal(rate(), 0);
});
