import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import type { Transport } from '#engine/base/transport.ts';
import { listen } from '#engine/io/net/listener.ts';
import type { MemoryEvents } from './memory-events.ts';

/** Returns both ends of an accepted connection, after the server has received `first`. */
export async function acceptedConnection(
  t: TestContext,
  events: MemoryEvents,
  first: string,
): Promise<{ readonly server: Transport; readonly client: Socket }> {
  let server: Transport | undefined;
  const listener = await listen({
    host: '127.0.0.1',
    port: 0,
    accept: (transport) => {
      server = transport;
      return events;
    },
    failed: (error) => assert.fail(error),
  });
  t.after(() => new Promise<void>((resolve) => listener.close(resolve)));
  const client = connect(listener.port, '127.0.0.1');
  t.after(() => client.destroy());
  client.write(first);
  await events.until(() => events.receivedBytes >= first.length);
  return { server: server!, client };
}
