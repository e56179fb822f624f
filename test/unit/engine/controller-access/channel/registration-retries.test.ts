import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControllerRegistration } from '#engine/controller-access/channel/controller-registration.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

test('a controller retries the registration of new certificates, although the image has its earlier one', () => {
  const identity = { incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ', endpoints: [], features: [] };
  const own = { ...identity, id: 1, zkMigrationReady: false };
  const clock = new SteppedClock();
  const codes: number[] = [errorCode.NOT_CONTROLLER, errorCode.NONE];
  const sent: unknown[] = [];
  const registration = new ControllerRegistration({
    ...identity,
    nodeId: 1,
    clock,
    logger: new MemoryLogger(),
    ask: (_key, request, respond) => {
      sent.push((request as { expiries?: object }).expiries);
      respond({ errorCode: codes.shift() });
    },
  });
  const certificates = [{ listener: 'SSL', store: 'keystore', subject: 'CN=a', serial: '1', notAfterMs: 1 }];
  registration.imageChanged(own);
  registration.setCertificates(certificates);
  registration.imageChanged(own);
  clock.advance(10_000);
  assert.deepEqual(sent, [{ certificates }, { certificates }]);
});
