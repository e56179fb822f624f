import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { channelLink, linkToServer } from '#engine/io/channel-link.ts';
import type { Link, Service } from '#engine/threads/link.ts';
import { LinkError } from '#engine/threads/link-error.ts';
import { waitTimeoutMs } from '../../../support/nodes/until.ts';

/** Responds with the ID of the thread. */
const act: Service<'respond' | 'hang' | 'die', number> = { name: 'act', timeoutMs: waitTimeoutMs };

function startThread(t: TestContext, workerData: { name: string; servesAll?: boolean; diesOfRequests?: boolean }) {
  const worker = new Worker(new URL('./channel-link-thread.ts', import.meta.url), { workerData });
  t.after(() => worker.terminate());
  const death = new Promise<Error>((resolve) => worker.once('error', resolve));
  return { worker, id: worker.threadId, death };
}

function nextConnection(link: Link): Promise<void> {
  return new Promise((resolve) => {
    link.onConnected = resolve;
  });
}

function failsWith(response: Promise<unknown>, reason: string): Promise<void> {
  return assert.rejects(response, (error) => error instanceof LinkError && error.reason === reason);
}

for (const [kind, servesAll] of [
  ['a link between two threads', false],
  ['a link to a thread that serves all', true],
] as const) {
  test(`${kind} fails requests when that thread dies or hangs, and reaches its successor`, async (t) => {
    const name = randomUUID();
    using link = servesAll ? linkToServer(name) : channelLink(name);
    link.open();
    const first = startThread(t, { name, servesAll });
    await nextConnection(link);
    assert.equal(await link.call(act, 'respond'), first.id);

    const lost = failsWith(link.call(act, 'die'), 'died');
    assert.match((await first.death).message, /told to die/);
    const second = startThread(t, { name, servesAll });
    await lost;
    assert.equal(await link.call(act, 'respond'), second.id);

    await failsWith(link.call({ ...act, timeoutMs: 20 }, 'hang'), 'timeout');
    const stuck = failsWith(link.call(act, 'respond'), 'died');
    await second.worker.terminate();
    const third = startThread(t, { name, servesAll });
    await stuck;
    assert.equal(await link.call(act, 'respond'), third.id);

    const abandoned = failsWith(link.call(act, 'hang'), 'closed');
    link[Symbol.dispose]();
    await abandoned;
  });
}

test('a retried request waits for a thread to start, and for its successor if it dies', async (t) => {
  const name = randomUUID();
  using link = channelLink(name);
  link.open();
  await failsWith(link.call(act, 'respond'), 'not-running');
  const response = link.call({ ...act, isRetried: true }, 'respond');
  await startThread(t, { name, diesOfRequests: true }).death;
  const successor = startThread(t, { name });
  assert.equal(await response, successor.id);
});

test('a thread that serves all responds to each of its callers', async (t) => {
  const name = randomUUID();
  using first = linkToServer(name);
  using second = linkToServer(name);
  const { id } = startThread(t, { name, servesAll: true });
  await Promise.all([first, second].map(nextConnection));
  assert.deepEqual(await Promise.all([first.call(act, 'respond'), second.call(act, 'respond')]), [id, id]);
});
