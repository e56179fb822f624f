import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Peer } from '#engine/broker/request.ts';
import { isRevoked } from '#engine/connections/revoked-sessions.ts';
import { digests } from '#engine/io/digests.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import type { CredentialChange } from '#engine/metadata/delta.ts';
import { CredentialTable } from '#engine/security/sasl/credential-table.ts';
import { StoredScramUsers } from '#engine/security/sasl/credentials.ts';
import type { UsedCredential } from '#engine/security/sasl/exchange.ts';
import { plainClient } from '#engine/security/sasl/plain.ts';
import { SaslListeners, type SaslListenersOptions } from '#engine/security/sasl/sasl-listeners.ts';

const properties = `process.roles=broker
node.id=1
controller.listener.names=C
controller.quorum.bootstrap.servers=c:1
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
sasl.jaas.config=m required user_kept="1" user_changed="1" user_deleted="1";`;

test('only the sessions of a changed or deleted password or token end, by default after a minute', async () => {
  const fixed = parseBrokerConfig(parseProperties(properties));
  let config = resolveBroker(fixed, noDynamicConfigs);
  const table = new CredentialTable();
  const users = new StoredScramUsers(table, digests, 'secret', () => 0);
  const sasl = new SaslListeners({ digests, users, config: () => config } as unknown as SaslListenersOptions);
  const store = (name: string, value: number | null): void => {
    const password = value === null ? null : { storedKey: Uint8Array.of(value) };
    const token = value === null ? null : { tokenId: name, expirationTimestamp: BigInt(value) };
    table.apply(
      [
        { key: `scram:2:${name}`, record: password },
        { key: `token:${name}`, record: token },
      ] as CredentialChange[],
      false,
    );
  };
  const peers: [name: string, peer: Peer][] = [];
  for (const name of ['kept', 'changed', 'deleted']) {
    const open = (mechanism: string, credential: UsedCredential | undefined) =>
      peers.push([
        name,
        { identity: { listenerName: 'L' }, saslSession: { mechanism, credential, revokedAtMs: Infinity } } as Peer,
      ]);
    store(name, 1);
    const step = await sasl.of('L').start('PLAIN')!.next(plainClient(name, '1').first());
    assert.ok(step.kind === 'authenticated');
    open('PLAIN', step.credential);
    open('SCRAM-SHA-512', { kind: 'password', name, digest: Uint8Array.of(1) });
    open('SCRAM-SHA-512', { kind: 'token', id: name });
  }
  const revokedAt = (nowMs: number) => peers.filter(([, peer]) => isRevoked(peer, sasl, nowMs)).map(([name]) => name);
  assert.deepEqual(revokedAt(0), []);
  store('changed', 0);
  store('deleted', null);
  const ofBroker = new Map([['sasl.jaas.config', 'm required user_kept="1" user_changed="2";']]);
  config = resolveBroker(fixed, { ...noDynamicConfigs, ofBroker });
  for (const nowMs of [1000, 60_999]) assert.deepEqual(revokedAt(nowMs), []);
  assert.deepEqual(revokedAt(61_000), ['changed', 'changed', 'changed', 'deleted', 'deleted', 'deleted']);
});
