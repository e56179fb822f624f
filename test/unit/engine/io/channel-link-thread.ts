/** The other thread of channel-link.test.ts. It does what each request says. */
import { parentPort, threadId, workerData } from 'node:worker_threads';
import { channelLink, serveAll } from '#engine/io/channel-link.ts';
import type { Link } from '#engine/threads/link.ts';

const { name, servesAll, diesOfRequests } = workerData as { name: string; servesAll: boolean; diesOfRequests: boolean };

function register(link: Link): void {
  link.serve<string, number>({ name: 'act' }, (action, reply) => {
    if (action === 'die' || diesOfRequests) throw new Error('the thread was told to die');
    if (action === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    reply(null, threadId);
  });
}

if (servesAll) serveAll(name, register);
else {
  const link = channelLink(name);
  register(link);
  link.open();
}
// A link does not keep its thread alive, but a port with a listener does.
parentPort!.on('message', () => {});
