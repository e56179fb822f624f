import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkMutualTrust } from '#engine/io/tls/trial-handshake.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';

const [old, next] = [new TestCertificates(), new TestCertificates()];
const both = [old.authority.certificate, next.authority.certificate];

for (const clientCertificates of ['none', 'required'] as const) {
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const of = (authority: TestCertificates, trusted = [authority.authority.certificate]) =>
      authority.material('node', ['localhost'], { clientCertificates, maxVersion, trusted });
    const terms = `${maxVersion}, certificates of clients ${clientCertificates}`;

    test(`a CA is rotated in three steps (${terms})`, async () => {
      const steps = [of(old), of(old), of(old, both), of(next, both), of(next)];
      for (let at = 1; at < steps.length; at++) await assert.doesNotReject(checkMutualTrust(steps[at - 1], steps[at]));
    });

    test(`a CA rotation that skips a step is rejected (${terms})`, async () => {
      const error = { name: 'KeyStoreError', message: /could not connect \([A-Z_]+\): first add the new authority/ };
      await assert.rejects(checkMutualTrust(of(old), of(next, both)), error);
      await assert.rejects(checkMutualTrust(of(old, both), of(next)), error);
      await assert.rejects(checkMutualTrust(of(old), of(old, [both[1]])), error);
    });

    test(`the check is skipped for a broker that does not trust its own certificate (${terms})`, () =>
      assert.doesNotReject(checkMutualTrust(of(old, [both[1]]), of(next, [both[0]]))));
  }
}
