import assert from 'node:assert/strict';
import { pbkdf2Sync } from 'node:crypto';
import { test } from 'node:test';
import { toBase64 } from '#engine/base/base64.ts';
import type { Digests } from '#engine/base/digests.ts';
import { digests } from '#engine/io/digests.ts';
import { utf8 } from '#engine/protocol/utf8-bytes.ts';
import { CredentialTable } from '#engine/security/sasl/credential-table.ts';
import { StoredScramUsers } from '#engine/security/sasl/credentials.ts';
import type { SaslClient, SaslServer, SaslStep } from '#engine/security/sasl/exchange.ts';
import { type ScramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { oauthClient } from '#engine/security/sasl/oauth-client.ts';
import { OauthServer } from '#engine/security/sasl/oauth-server.ts';
import { plainClient, plainServer } from '#engine/security/sasl/plain.ts';
import { ScramClient } from '#engine/security/sasl/scram-client.ts';
import { clientKey, saltPassword, scramCredential, xor } from '#engine/security/sasl/scram-keys.ts';
import { ScramServer } from '#engine/security/sasl/scram-server.ts';
import { tokenHmac } from '#engine/security/sasl/tokens.ts';

const [sha256, sha512] = scramMechanisms as [ScramMechanism, ScramMechanism];
const secret = 'the secret of the tokens';
const nowMs = 1_000_000;

async function usersWith(name: string, password: string): Promise<StoredScramUsers> {
  const table = new CredentialTable();
  for (const kind of scramMechanisms) {
    const credential = scramCredential(digests, kind, await saltPassword(digests, kind, password, 4096));
    const record = { name, mechanism: kind.number, ...credential, unknownTaggedFields: [] };
    table.apply([{ key: `scram:${kind.number}:${name}`, record }], false);
  }
  const token = {
    owner: 'User:carol',
    requester: 'User:carol',
    renewers: [],
    issueTimestamp: 0n,
    maxTimestamp: 9_000_000n,
    tokenId: 'good',
    unknownTaggedFields: [],
  };
  table.apply([{ key: 'token:good', record: { ...token, expirationTimestamp: 2_000_000n } }], false);
  table.apply([{ key: 'token:old', record: { ...token, tokenId: 'old', expirationTimestamp: 1n } }], false);
  return new StoredScramUsers(table, digests, secret, () => nowMs);
}

/** Runs a whole SASL exchange and returns the server's last step. */
async function run(client: SaslClient, server: SaslServer): Promise<SaslStep> {
  let message: Uint8Array | null = client.first();
  for (;;) {
    const step: SaslStep = await server.next(message);
    if (step.kind === 'refused') return step;
    message = await client.next(step.bytes);
    if (step.kind === 'authenticated') {
      assert.equal(message, null);
      return step;
    }
    assert(message !== null);
  }
}

test('the right password authenticates and a wrong one does not, with every mechanism', async () => {
  const users = await usersWith('a=l,ice', 'geheim');
  const servers: readonly (readonly [(password: string) => SaslClient, () => SaslServer])[] = [
    [(password) => plainClient('a=l,ice', password), () => plainServer(new Map([['a=l,ice', 'geheim']]), digests)],
    ...scramMechanisms.map(
      (kind) =>
        [
          (password: string) => new ScramClient(kind, { name: 'a=l,ice', password }, digests),
          () => new ScramServer(kind, users, digests),
        ] as const,
    ),
  ];
  for (const [client, server] of servers) {
    const step = await run(client('geheim'), server());
    assert(step.kind === 'authenticated');
    assert.deepEqual(step.session.principal, { type: 'User', name: 'a=l,ice', fromToken: false });
    assert.equal((await run(client('wrong'), server())).kind, 'refused');
  }
});

test('a delegation token authenticates as its owner until it expires', async () => {
  const users = await usersWith('alice', 'x');
  const login = (name: string): Promise<SaslStep> => {
    const password = toBase64(tokenHmac(digests, secret, name));
    return run(
      new ScramClient(sha512, { name, password, isToken: true }, digests),
      new ScramServer(sha512, users, digests),
    );
  };
  const step = await login('good');
  assert(step.kind === 'authenticated');
  assert.deepEqual(step.session, {
    principal: { type: 'User', name: 'carol', fromToken: true },
    expiresAtMs: 2_000_000,
  });
  assert.equal((await login('old')).kind, 'refused');
  assert.equal((await login('none')).kind, 'refused');
});

test('SCRAM names the password or token that a session has used, so that its removal can end the session', async () => {
  const users = await usersWith('alice', 'x');
  const credentialOf = async (name: string, password: string, isToken: boolean) => {
    const client = new ScramClient(sha512, { name, password, isToken }, digests);
    const step = await run(client, new ScramServer(sha512, users, digests));
    assert(step.kind === 'authenticated');
    return step.credential;
  };
  const hmac = toBase64(tokenHmac(digests, secret, 'good'));
  assert.deepEqual(await credentialOf('good', hmac, true), { kind: 'token', id: 'good' });
  const digest = Uint8Array.from(users.find(sha512, 'alice')!.credential.storedKey);
  assert.deepEqual(await credentialOf('alice', 'x', false), { kind: 'password', name: 'alice', digest });
});

test('CVE-2017-12610: a SASL authzid cannot impersonate another user', async () => {
  const plain = plainServer(new Map([['alice', 'a']]), digests);
  assert.equal((await plain.next(utf8('bob\0alice\0a'))).kind, 'refused');
  assert.equal((await plain.next(utf8('alice\0alice\0a'))).kind, 'authenticated');
  const users = await usersWith('alice', 'a');
  const step = await new ScramServer(sha256, users, digests).next(utf8('n,a=bob,n=alice,r=abc'));
  assert.equal(step.kind, 'refused');
  const token = { check: async () => ({ name: 'alice', expiresAtMs: 5 }) };
  const oauth = await new OauthServer(token).next(utf8('n,a=bob,\x01auth=Bearer x.y.z\x01\x01'));
  assert.equal(oauth.kind, 'refused');
});

test('CVE-2024-56128: the SCRAM server verifies the final nonce', async () => {
  const users = await usersWith('alice', 'a');
  const authenticateWith = async (change: (final: string) => string): Promise<SaslStep> => {
    const client = new ScramClient(sha256, { name: 'alice', password: 'a' }, digests);
    const server = new ScramServer(sha256, users, digests);
    const first = await server.next(client.first());
    assert(first.kind === 'challenge');
    const final = await client.next(first.bytes);
    return server.next(utf8(change(Buffer.from(final!).toString())));
  };
  assert.equal((await authenticateWith((final) => final)).kind, 'authenticated');
  // librdkafka 2.0 repeats its own nonce.
  assert.equal((await authenticateWithOldLibrdkafka(users)).kind, 'authenticated');
  const otherNonce = await authenticateWith((final) => final.replace(/r=.{4}/, 'r=AAAA'));
  assert(otherNonce.kind === 'refused' && /nonce/.test(otherNonce.reason));
  const otherHeader = await authenticateWith((final) => final.replace('c=biws', 'c=eSws'));
  assert(otherHeader.kind === 'refused' && /header/.test(otherHeader.reason));
});

async function authenticateWithOldLibrdkafka(users: StoredScramUsers): Promise<SaslStep> {
  const server = new ScramServer(sha256, users, digests);
  const bare = 'n=alice,r=mine';
  const first = await server.next(utf8(`n,,${bare}`));
  assert(first.kind === 'challenge');
  const serverFirst = Buffer.from(first.bytes).toString();
  const [, nonce, salt] = /^r=([^,]*),s=([^,]*)/.exec(serverFirst)!;
  const withoutProof = `c=biws,r=mine${nonce}`;
  const { saltedPassword } = await saltPassword(digests, sha256, 'a', 4096, Buffer.from(salt!, 'base64'));
  const key = clientKey(digests, sha256, saltedPassword);
  const signed = utf8(`${bare},${serverFirst},${withoutProof}`);
  const proof = xor(key, digests.hmac('sha256', digests.hash('sha256', key), signed));
  return server.next(utf8(`${withoutProof},p=${toBase64(proof)}`));
}

test('a SCRAM message with a mandatory extension is rejected', async () => {
  const server = new ScramServer(sha256, await usersWith('alice', 'a'), digests);
  assert.equal((await server.next(utf8('n,,m=x,n=alice,r=mine'))).kind, 'refused');
});

test('a recorded SASL exchange cannot be replayed', async () => {
  const users = await usersWith('alice', 'a');
  const client = new ScramClient(sha256, { name: 'alice', password: 'a' }, digests);
  const server = new ScramServer(sha256, users, digests);
  const first = await server.next(client.first());
  assert(first.kind === 'challenge');
  const final = await client.next(first.bytes);
  assert.equal((await server.next(final!)).kind, 'authenticated');
  const second = new ScramServer(sha256, users, digests);
  await second.next(client.first());
  assert.equal((await second.next(final!)).kind, 'refused');
});

test('CVE-2021-38153: secrets are compared in constant time', async () => {
  const compared: number[] = [];
  const watched: Digests = {
    ...digests,
    equal(left, right) {
      compared.push(left.length, right.length);
      return digests.equal(left, right);
    },
  };
  const comparedBy = async (server: SaslServer, client: SaslClient): Promise<number[]> => {
    compared.length = 0;
    await run(client, server);
    return [...compared];
  };
  const plain = (name: string, password: string): Promise<number[]> =>
    comparedBy(plainServer(new Map([['alice', 'right']]), watched), plainClient(name, password));
  const wrong = await plain('alice', 'wrong');
  assert(wrong.length > 0);
  assert.deepEqual(await plain('nobody', 'a much longer password'), wrong);
  const users = await usersWith('alice', 'right');
  const scram = (name: string): Promise<number[]> =>
    comparedBy(new ScramServer(sha256, users, watched), new ScramClient(sha256, { name, password: 'no' }, digests));
  const known = await scram('alice');
  assert(known.length > 0);
  assert.deepEqual(await scram('nobody'), known);
});

test('a SCRAM exchange costs the server far less than one password guess costs an attacker', async () => {
  const users = await usersWith('alice', 'a');
  const guess = { ...digests, stretch: async () => saltedPassword };
  const { salt } = users.find(sha256, 'alice')!.credential;
  const times: { server: number; guess: number }[] = [];
  const { saltedPassword } = await saltPassword(digests, sha256, 'a', 4096, salt);
  // The best of many tries counts, because other processes disturb the measurement.
  for (let n = 0; n < 50; n++) {
    const client = new ScramClient(sha256, { name: 'alice', password: 'a' }, guess);
    const server = new ScramServer(sha256, users, digests);
    const startMs = performance.now();
    const first = await server.next(client.first());
    assert(first.kind === 'challenge');
    assert.equal((await server.next((await client.next(first.bytes))!)).kind, 'authenticated');
    const betweenMs = performance.now();
    pbkdf2Sync('a', salt, 4096, 32, 'sha256');
    times.push({ server: betweenMs - startMs, guess: performance.now() - betweenMs });
  }
  const best = (which: 'server' | 'guess'): number => Math.min(...times.map((each) => each[which]));
  assert(best('server') * 3 < best('guess'), JSON.stringify([best('server'), best('guess')]));
});

test('an unknown user gets the same kind of challenge as an existing one', async () => {
  const users = await usersWith('alice', 'right');
  const challenge = async (name: string): Promise<string> => {
    const step = await new ScramServer(sha512, users, digests).next(utf8(`n,,n=${name},r=abc`));
    assert(step.kind === 'challenge');
    return Buffer.from(step.bytes)
      .toString()
      .replace(/^r=[^,]*/, '');
  };
  const known = await challenge('alice');
  const unknown = await challenge('nobody');
  assert.equal(unknown.length, known.length);
  assert.equal(await challenge('nobody'), unknown);
  assert.notEqual(await challenge('somebody'), unknown);
});

test('the SCRAM client rejects an invalid server signature, nonce or iteration count', async () => {
  const client = (): ScramClient => new ScramClient(sha256, { name: 'alice', password: 'a' }, digests);
  const nonceOf = (one: ScramClient): string => /r=([^,]*)/.exec(Buffer.from(one.first()).toString())![1]!;
  const respond = async (rest: string, prefix?: string): Promise<unknown> => {
    const one = client();
    return one.next(utf8(`r=${prefix ?? nonceOf(one)}more,${rest}`));
  };
  await assert.rejects(respond('s=AAAA,i=1'), /iterations/);
  await assert.rejects(respond('s=AAAA,i=100000000'), /iterations/);
  await assert.rejects(respond('s=AAAA,i=4096', 'other'), /nonce/);
  const fooled = client();
  await fooled.next(utf8(`r=${nonceOf(fooled)}more,s=AAAA,i=4096`));
  await assert.rejects(async () => fooled.next(utf8('v=AAAA')), /could not prove/);
});

test('OAUTHBEARER reports an invalid token to the client, and then fails', async () => {
  const server = new OauthServer({ check: async () => 'it has expired' });
  const first = await server.next(oauthClient('a.b.c', new Map([['logicalCluster', 'lkc']])).first());
  assert.deepEqual(first, { kind: 'challenge', bytes: utf8('{"status":"invalid_token"}') });
  assert.deepEqual(await server.next(Uint8Array.of(1)), {
    kind: 'refused',
    reason: 'it has expired',
    told: '{"status":"invalid_token"}',
  });
});
