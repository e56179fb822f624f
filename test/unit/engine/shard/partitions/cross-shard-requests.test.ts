import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Responder, ShardRequests } from '#engine/shard/partitions/cross-shard-requests.ts';
import type { Mesh } from '#engine/threads/mesh.ts';

interface Sent {
  readonly thread: number;
  readonly message: { readonly type: string; readonly id: number; readonly response?: unknown };
}

/** One thread's endpoint and its sent messages. If `fits` is false, every message is too large. */
function thread(responder: Responder, fits = true) {
  const sent: Sent[] = [];
  const links = new Map([1, 2].map((number) => [number, { isDead: false }]));
  const mesh = {
    self: 0,
    link: (number: number) => links.get(number),
    sendControl: (number: number, message: Sent['message']) => {
      if (fits) sent.push({ thread: number, message });
      return fits;
    },
  };
  return { requests: new ShardRequests(mesh as unknown as Mesh, responder), sent, links };
}

test('a canceled request is canceled at the responder, and its response is dropped', () => {
  const { requests, sent } = thread(() => undefined);
  const responses: unknown[] = [];
  const asked = requests.ask(1, { kind: 'barrier' }, (response) => responses.push(response));
  asked.cancel();
  asked.cancel();
  assert.deepEqual(
    sent.map(({ message }) => [message.type, message.id]),
    [
      ['ask', 1],
      ['cancel', 1],
    ],
  );
  requests.onResponse({ type: 'response', id: 1, response: 'late' });
  assert.deepEqual(responses, []);
});

test('the responder drops canceled requests, and all requests of a thread that died', () => {
  const cancelled: string[] = [];
  const open = new Map<string, (response: unknown) => void>();
  const { requests, sent } = thread((request, respond) => {
    const { name } = request as unknown as { name: string };
    open.set(name, respond);
    return () => cancelled.push(name);
  });
  for (const [id, name] of ['a', 'b', 'c'].entries()) requests.asked(1, { type: 'ask', id, request: { name } });
  requests.asked(2, { type: 'ask', id: 0, request: { name: 'd' } });
  open.get('a')!('done');
  requests.cancelled(1, { type: 'cancel', id: 0 });
  assert.deepEqual(cancelled, [], 'already completed');
  requests.cancelled(1, { type: 'cancel', id: 1 });
  assert.deepEqual(cancelled, ['b']);
  requests.failPeer(1);
  assert.deepEqual(cancelled, ['b', 'c']);
  open.get('d')!('also done');
  assert.deepEqual(
    sent.map(({ thread: to, message }) => [to, message.response]),
    [
      [1, 'done'],
      [2, 'also done'],
    ],
  );
});

test('a response to a thread that died meanwhile is not sent to its successor', () => {
  let respond: (response: unknown) => void = () => {};
  const { requests, sent, links } = thread((_request, given) => {
    respond = given;
    return undefined;
  });
  requests.asked(1, { type: 'ask', id: 7, request: {} });
  links.get(1)!.isDead = true;
  respond('late');
  assert.deepEqual(sent, []);
});

test('a request to this thread is served locally, once, and not after it was canceled', () => {
  let respond: (response: unknown) => void = () => {};
  let cancels = 0;
  const { requests } = thread((_request, given) => {
    respond = given;
    return () => {
      cancels += 1;
    };
  });
  const responses: unknown[] = [];
  const first = requests.ask(0, { kind: 'barrier' }, (given) => responses.push(given));
  respond(1);
  first.cancel();
  const second = requests.ask(0, { kind: 'barrier' }, (given) => responses.push(given));
  second.cancel();
  respond(2);
  assert.deepEqual([responses, cancels], [[1], 1]);
});

test('a request that is too large gets no result', () => {
  const { requests } = thread(() => undefined, false);
  const responses: unknown[] = [];
  requests.ask(1, { kind: 'barrier' }, (response) => responses.push(response)).cancel();
  assert.deepEqual(responses, [undefined]);
});
