import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Responder, ShardRequests } from '#engine/shard/partitions/cross-shard-requests.ts';
import { controlLinks } from '#engine/threads/control-links.ts';
import type { LinkMessage } from '#engine/threads/link.ts';
import type { Mesh } from '#engine/threads/mesh.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** Shard 0 with its links to shards 1 and 2, and its sent messages. If `fits` is false, every message is too large. */
function shard(responder: Responder, fits = true) {
  const sent: [thread: number, message: LinkMessage][] = [];
  const mesh = {
    links: [{ thread: 1 }, { thread: 2 }],
    sendControl: (thread: number, message: LinkMessage) => {
      if (fits) sent.push([thread, message]);
      return fits;
    },
  };
  const links = controlLinks(mesh as unknown as Mesh, new SteppedClock());
  return { requests: new ShardRequests(links, 0, responder), sent, links };
}

test('a shard that dies takes only its own requests with it, in both directions', () => {
  const cancelled: unknown[] = [];
  const open = new Map<unknown, (response: unknown) => void>();
  const { requests, sent, links } = shard((request, respond) => {
    open.set(request, respond);
    return () => cancelled.push(request);
  });
  const responses: unknown[] = [];
  for (const peer of [1, 2]) {
    requests.ask(peer, { kind: 'barrier' }, (response) => responses.push([peer, response]));
    links.get(peer)!.receive({ kind: 'request', id: 0, service: 'shard', request: `of ${peer}` });
  }
  sent.length = 0;
  links.get(1)!.peerStarted();
  assert.deepEqual([responses, cancelled], [[[1, undefined]], ['of 1']]);
  for (const respond of open.values()) respond('done');
  assert.deepEqual(sent, [[2, { kind: 'response', id: 0, response: 'done' }]]);
  links.get(2)!.receive({ kind: 'response', id: 0, response: true });
  assert.deepEqual(responses.at(-1), [2, true]);
});

test('a request to this shard is served locally, once, and not after it was canceled', () => {
  let respond: (response: unknown) => void = () => {};
  let cancels = 0;
  const { requests } = shard((_request, given) => {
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
  const { requests } = shard(() => undefined, false);
  const responses: unknown[] = [];
  requests.ask(1, { kind: 'barrier' }, (response) => responses.push(response)).cancel();
  assert.deepEqual(responses, [undefined]);
});

test('requests to another shard are not limited in number, because every member of a group may wait in one', () => {
  const { requests, sent } = shard(() => undefined);
  for (let count = 0; count < 20_000; count++) requests.ask(1, { kind: 'barrier' }, () => assert.fail('it completed'));
  assert.equal(sent.length, 20_000);
});
