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
