import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VoterMonitor } from '#engine/coordinator/voter-monitor.ts';
import type { Voter } from '#engine/raft/types.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

function voter(id: number, directoryId: string): Voter {
  const endpoints = [{ name: 'CONTROLLER', host: `host${id}`, port: 9093 }];
  return { id, directoryId, endpoints, minKraftVersion: 0, maxKraftVersion: 1 };
}

function watched(voters: readonly Voter[], kraftVersion = 1, replacesVoter = false) {
  const clock = new SteppedClock();
  const logger = new MemoryLogger();
  const place = { local: { id: 3, directoryId: 'new' }, leaderId: 1, voters, kraftVersion };
  const watch = new VoterMonitor({ clock, logger, place: () => place, replacesVoter, file: 'a b.properties' });
  watch.start();
  const said = (afterMs: number): string[] => {
    clock.advance(afterMs);
    return logger.lines.splice(0).map(({ message }) => message);
  };
  return { place, said };
}

test('a controller with a replaced disk logs the remove-controller and add-controller commands to run', () => {
  const { place, said } = watched([voter(1, 'one'), voter(2, 'two'), voter(3, 'old')]);
  assert.deepEqual(said(4000), []);
  const [message, ...others] = said(60_000);
  assert.deepEqual(others, []);
  const tool = 'bin/kafka-metadata-quorum.sh --bootstrap-controller host1:9093';
  assert.ok(
    message!.endsWith(
      `Run: ${tool} remove-controller --controller-id 3 --controller-directory-id old && ${tool} --command-config 'a b.properties' add-controller`,
    ),
    message,
  );
  place.voters = [voter(1, 'one'), voter(2, 'two'), voter(3, 'new')];
  assert.deepEqual(said(2000), ['this controller is now a voter']);
  // From here on, only an administrator removes the voter.
  place.voters = [voter(1, 'one')];
  assert.deepEqual(said(60_000), []);
});

test('a new controller logs the add-controller command, but static and current voters log nothing', () => {
  assert.match(watched([voter(1, 'one')]).said(10_000)[0]!, /To add it, run: \S+ .* add-controller$/);
  assert.deepEqual(watched([voter(1, 'one'), voter(3, 'new')]).said(100_000), []);
  assert.deepEqual(watched([voter(1, 'one'), voter(3, 'old')], 0).said(100_000), []);
  assert.deepEqual(watched([]).said(100_000), []);
});

test('a controller that is replacing its former directory gets time for both steps', () => {
  const { place, said } = watched([voter(1, 'one'), voter(3, 'old')], 1, true);
  assert.deepEqual(said(10_000), []);
  place.voters = [voter(1, 'one')];
  assert.deepEqual(said(10_000), []);
  assert.match(said(60_000)[0]!, /add-controller$/);
  assert.match(watched([voter(1, 'one')], 1, true).said(10_000)[0]!, /add-controller$/);
});
