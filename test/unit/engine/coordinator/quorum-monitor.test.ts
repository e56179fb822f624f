import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumMonitor } from '#engine/coordinator/quorum-monitor.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

test('a node without a quorum leader logs the status of the controllers whenever it changes', () => {
  const clock = new SteppedClock();
  const logger = new MemoryLogger();
  const responses = new Map<number, boolean | null>([
    [1, false],
    [2, null],
  ]);
  let hasLeader = false;
  const watch = new QuorumMonitor({
    clock,
    logger,
    hasLeader: () => hasLeader,
    controllers: () => [
      { nodeId: 2, host: 'a', port: 1 },
      { nodeId: -1, host: 'b', port: 2 },
    ],
    isListening: (_host, port, onResponse) => onResponse(responses.get(port)!),
  });
  const said = () => logger.lines.splice(0).map(({ message }) => message);
  watch.start();
  clock.advance(2999);
  assert.deepEqual(said(), []);
  clock.advance(5000);
  const before = 'the quorum has no leader yet: waiting for a majority of the controllers; ';
  assert.deepEqual(said(), [`${before}node 2 at a:1 refuses connections, b:2 does not respond`]);
  responses.set(1, true);
  clock.advance(5000);
  assert.deepEqual(said(), [`${before}node 2 at a:1 accepts connections, b:2 does not respond`]);
  hasLeader = true;
  clock.advance(5000);
  assert.deepEqual(said(), ['the metadata quorum has a leader']);
  // An election causes no warning.
  hasLeader = false;
  clock.advance(2000);
  hasLeader = true;
  clock.advance(5000);
  watch.close();
  hasLeader = false;
  clock.advance(10_000);
  assert.deepEqual(said(), []);
});
