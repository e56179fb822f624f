import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeApplication } from '#features/gateway/http/application.ts';
import { jsonObjects } from '#features/gateway/http/json-stream.ts';
import type { Call } from '#features/gateway/http/route.ts';

async function objectsOf(call: Call): Promise<string[]> {
  const texts: string[] = [];
  for await (const text of jsonObjects(call, 100)) {
    texts.push(text);
    call.hold(-text.length);
  }
  return texts;
}

const readers: readonly [what: string, read: (call: Call) => Promise<unknown>][] = [
  ['bodies', (call) => call.body()],
  ['streamed objects', objectsOf],
];

for (const [what, read] of readers) {
  test(`concurrent ${what} share one limit`, async () => {
    const respond = makeApplication({
      groups: [
        {
          contentType: 'application/json',
          routes: [{ method: 'POST', path: '/', summary: '', handle: async (call) => ({ got: await read(call) }) }],
        },
      ],
      maxBodyBytes: 100,
      failed: (error) => assert.fail(String(error)),
    });
    const ends = Promise.withResolvers<void>();
    const object = (length: number) => `{"a":"${'a'.repeat(length - 8)}"}`;
    const body = () =>
      new ReadableStream<Uint8Array>({
        start: async (controller) => {
          controller.enqueue(Buffer.from(object(92).slice(0, -1)));
          await ends.promise;
          controller.enqueue(Buffer.from('}'));
          controller.close();
        },
      });
    const post = async (content: string | ReadableStream<Uint8Array>) =>
      (await respond(new Request('http://localhost/', { method: 'POST', body: content, duplex: 'half' }))).status;
    const waiting = Array.from({ length: 8 }, () => post(body()));
    assert.equal(await post(object(90)), 503);
    ends.resolve();
    assert.deepEqual(await Promise.all(waiting), Array(8).fill(200));
    assert.equal(await post(object(90)), 200);
    assert.equal(await post(object(101)), 413);
  });
}
