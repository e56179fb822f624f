import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { maxMonitoredHosts, type SilentHost } from '#engine/protocol/silent-hosts.ts';
import { FakeBrokers } from '../../../support/worlds/fake-brokers.ts';

/** The host of broker 2 has been unreachable from the controller for longer than the timeout. */
function missing() {
  const silent: SilentHost[] = [];
  const world = new FakeBrokers({}, { hosts: { silenceMs: 1600, silent: () => silent } });
  for (const id of [2, 3]) {
    world.register(id);
    world.heartbeat(id);
  }
  silent.push({ id: 2, epoch: Number(world.brokers.get(2)!.epoch) });
  world.controller.hostsChanged();
  world.clock.advance(2000);
  const report = (extension: object, brokerEpoch = world.brokers.get(3)!.epoch) => {
    const request = { ...extension, brokerId: 3, brokerEpoch, currentMetadataOffset: 1000n };
    const response = world.send<{ errorCode: number }>(63, 2, { ...request, wantFence: false, wantShutDown: false });
    world.clock.advance(100);
    return [response.errorCode, world.image.committed.brokers.get(2)!.fenced];
  };
  return { world, field: { silentHosts: [...silent] }, report };
}

test('a witness report fences the broker once, and its next heartbeat unfences it', () => {
  const { world, field, report } = missing();
  assert.deepEqual(report({}), [0, false]);
  assert.deepEqual(report(field), [0, true]);
  assert.equal(world.heartbeat(2).isFenced, false);
  world.clock.advance(2000);
  assert.deepEqual(report(field), [0, false]);
});

test('a report with the wrong epoch is ignored', () => {
  const { field, report } = missing();
  assert.deepEqual(report(field, 1n), [errorCode.STALE_BROKER_EPOCH, false]);
});

test('a malformed or oversized report is rejected', () => {
  const { field, report } = missing();
  const truncated = { unknownTaggedFields: [{ tag: 0x4d48, data: new Uint8Array(11) }] };
  for (const bad of [truncated, { silentHosts: new Array(maxMonitoredHosts + 1).fill(field.silentHosts[0]) }]) {
    assert.deepEqual(report(bad), [errorCode.INVALID_REQUEST, false]);
  }
});

test('a witness report is evaluated at once', () => {
  const { world, field } = missing();
  const request = { ...field, brokerId: 3, brokerEpoch: world.brokers.get(3)!.epoch, currentMetadataOffset: 1000n };
  world.send(63, 2, { ...request, wantFence: false, wantShutDown: false });
  world.clock.advance(0);
  assert.equal(world.image.committed.brokers.get(2)!.fenced, true);
});
