import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import type { LoginChecks, OpenIdTokens } from '#features/gateway/open-id/provider.ts';
import { OpenIdSessions } from '#features/gateway/open-id/sessions.ts';

const minute = 60_000;
const returnTo = new URL('http://127.0.0.1:8081/log-in/done');

let nowMs: number;
let issued: number;
let isReachable: boolean;
let isRenewable: boolean;
let revoked: string[];
let failures: string[];
let begun = 0;
let sessions: OpenIdSessions;

const issue = (): OpenIdTokens => {
  issued++;
  return { token: `token-${issued}`, endsAtMs: nowMs + 10 * minute, refreshToken: isRenewable ? 'again' : null };
};

const provider = {
  newChecks: async (): Promise<LoginChecks> => ({
    state: `state-${begun++}`,
    nonce: 'nonce',
    verifier: 'secret',
  }),
  loginPage: async ({ state }: LoginChecks) => new URL(`https://login.example/?state=${state}`),
  tokensFor: async () => issue(),
  revoke: async (token: string) => void revoked.push(token),
  renewed: async () => {
    if (!isReachable) throw new HttpError(50201, 'no response');
    return issue();
  },
};

beforeEach(() => {
  nowMs = 0;
  issued = 0;
  revoked = [];
  isReachable = true;
  isRenewable = true;
  failures = [];
  sessions = new OpenIdSessions(
    provider,
    () => nowMs,
    undefined,
    ({ message }) => failures.push(message),
  );
});

async function login(next = '/'): Promise<{ session: string; next: string }> {
  const { state } = await sessions.begin(next, returnTo);
  return sessions.finish(new URLSearchParams({ state, code: 'c' }), state);
}

test('a browser that returns from the provider gets a session, and the page that it requested', async () => {
  const { session, next } = await login('/#topics');
  assert.equal(next, '/#topics');
  assert.equal(await sessions.tokenOf(session), 'token-1');
  assert.equal(await sessions.tokenOf('other'), null);
  assert.equal(await sessions.end(session), true);
  assert.deepEqual(revoked, ['again']);
  assert.equal(await sessions.tokenOf(session), null);
});

test('a login is valid once, for ten minutes, and only in the browser that started it', async () => {
  const { state } = await sessions.begin('/', returnTo);
  const response = new URLSearchParams({ state, code: 'c' });
  await assert.rejects(sessions.finish(response, undefined), /began in another browser/);
  await assert.rejects(sessions.finish(new URLSearchParams(), undefined), /this login has expired/);
  await sessions.finish(response, state);
  await assert.rejects(sessions.finish(response, state), /this login has expired/);
  const late = await sessions.begin('/', returnTo);
  nowMs += 11 * minute;
  await assert.rejects(sessions.finish(new URLSearchParams({ state: late.state }), late.state), /has expired/);
});

test('a token is refreshed shortly before it expires, once for all requests', async () => {
  const { session } = await login();
  nowMs += 9.75 * minute;
  const tokens = await Promise.all([1, 2, 3].map(() => sessions.tokenOf(session)));
  assert.deepEqual(tokens, ['token-2', 'token-2', 'token-2']);
});

test('during a provider outage, the old token is used until it expires', async () => {
  const { session } = await login();
  isReachable = false;
  nowMs += 9.75 * minute;
  assert.equal(await sessions.tokenOf(session), 'token-1');
  nowMs += minute;
  assert.equal(await sessions.tokenOf(session), null);
  assert.equal(failures[0], 'no response');
});

test('a session ends when its token cannot be refreshed, or after half a day of inactivity', async () => {
  const { session: used } = await login();
  isRenewable = false;
  const { session } = await login();
  nowMs += 10 * minute;
  assert.equal(await sessions.tokenOf(session), null);
  nowMs += 13 * 60 * minute;
  assert.equal(await sessions.tokenOf(used), null);
});

test('sessions are limited, and the least recently used is evicted first', async () => {
  const { session: first } = await login();
  const { session: second } = await login();
  for (let index = 0; index < 1998; index++) await login();
  assert.equal(await sessions.tokenOf(first), 'token-1');
  await login();
  assert.equal(await sessions.tokenOf(second), null);
  assert.equal(await sessions.tokenOf(first), 'token-1');
});

test('the logins of one address and the sessions of one user cannot evict those of others', async () => {
  sessions = new OpenIdSessions(
    provider,
    () => nowMs,
    (token) => (token === 'token-1' ? 'honest' : 'greedy'),
  );
  const { state } = await sessions.begin('/', returnTo, '192.0.2.1');
  for (let index = 0; index < 1001; index++) await sessions.begin('/', returnTo, '192.0.2.2');
  const { session } = await sessions.finish(new URLSearchParams({ state, code: 'c' }), state);
  for (let index = 0; index < 2001; index++) await login();
  assert.equal(await sessions.tokenOf(session), 'token-1');
});
