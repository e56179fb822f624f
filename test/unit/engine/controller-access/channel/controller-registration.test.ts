import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId, Uuid } from '#engine/base/brands.ts';
import { ControllerRegistration } from '#engine/controller-access/channel/controller-registration.ts';
import { systemClock } from '#engine/io/clock.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

test('a controller registers once for each set of certificates, although the active controller drops them', () => {
  const identity = { incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ' as Uuid, endpoints: [], features: [] };
  let requests = 0;
  const registration = new ControllerRegistration({
    ...identity,
    nodeId: 1 as NodeId,
    clock: systemClock,
    logger: new MemoryLogger(),
    ask: (_key, _request, respond) => {
      requests++;
      respond({ errorCode: 0 } as never);
    },
  });
  const until = (notAfterMs: number) => [
    { listener: 'SSL', store: 'keystore', subject: 'CN=a', serial: '1', notAfterMs },
  ];
  registration.setCertificates(until(1));
  registration.imageChanged(undefined);
  const counts = [1, 1, 2, 2].map((notAfterMs) => {
    registration.setCertificates(until(notAfterMs));
    registration.imageChanged({ ...identity, id: 1 as NodeId, zkMigrationReady: false });
    return requests;
  });
  assert.deepEqual(counts, [1, 1, 2, 2]);
});

test('a controller without any certificate registers a bounded number of warnings', () => {
  const sent: unknown[] = [];
  const registration = new ControllerRegistration({
    incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ' as Uuid,
    endpoints: [],
    features: [],
    nodeId: 1 as NodeId,
    clock: systemClock,
    logger: new MemoryLogger(),
    ask: (_key, request, respond) => {
      sent.push((request as { storeWarnings?: object }).storeWarnings);
      respond({ errorCode: 0 } as never);
    },
  });
  registration.imageChanged(undefined);
  for (const count of [1, 20, 30, 0])
    registration.setCertificates([], new Array(count).fill({ text: 'a'.repeat(5000), isRejection: false }));
  const registered = (count: number) => ({ texts: new Array(count).fill('a'.repeat(1000)) });
  assert.deepEqual(sent, [undefined, registered(1), registered(16), undefined]);
});

test('a controller registers its properties with each leader, because Apache Kafka drops them', () => {
  const identity = { incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ' as Uuid, endpoints: [], features: [] };
  const registeredWith = (properties: { name: string; value: string }[]) => {
    const sent: unknown[] = [];
    const registration = new ControllerRegistration({
      ...identity,
      nodeId: 1 as NodeId,
      properties,
      clock: systemClock,
      logger: new MemoryLogger(),
      ask: (_key, request, respond) => {
        sent.push((request as { properties?: object }).properties);
        respond({ errorCode: 0 });
      },
    });
    for (const epoch of [1, 1, 2, 2]) registration.imageChanged({ ...identity, id: 1, zkMigrationReady: false }, epoch);
    return sent;
  };
  const machine = [{ name: 'millrace.machine', value: 'a' }];
  assert.deepEqual([registeredWith(machine), registeredWith([])], [[machine, machine], []]);
});
