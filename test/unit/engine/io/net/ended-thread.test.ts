import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { descriptorOf } from '#engine/io/net/hand-over.ts';
import { canDuplicateDescriptors } from '#native/descriptors.ts';
import { nativeSockets } from '#native/sockets.ts';

const skip = canDuplicateDescriptors ? false : 'descriptors.c was not compiled: there is no C compiler';

/** Runs in a thread that blocks forever once it has reported where it is. */
const prelude = `
  import net from 'node:net';
  import { syncBuiltinESMExports } from 'node:module';
  import { parentPort } from 'node:worker_threads';
  const stand = (where) => {
    parentPort.postMessage(where);
    for (;;);
  };
  const options = { host: '127.0.0.1', port: 0, accept: () => ({}), failed: () => {} };
  const load = () => import(${JSON.stringify(import.meta.resolve('#engine/io/net/listener.ts'))});
`;

function startThread(code: string): Worker {
  return new Worker(new URL(`data:text/javascript,${encodeURIComponent(prelude + code)}`));
}

async function connectTo(port: number, t: TestContext): Promise<Socket> {
  const client = connect(port, '127.0.0.1');
  t.after(() => client.destroy());
  await once(client, 'connect');
  return client;
}

/** Terminates the thread when it has reached that point, and waits for the client to notice. */
async function endAt(where: string, worker: Worker, client: Socket): Promise<void> {
  assert.deepEqual(await once(worker, 'message'), [where]);
  const ended = once(client.resume(), 'end');
  await worker.terminate();
  await ended;
}

test('a client is disconnected if its thread exits while accepting the connection', async (t) => {
  const worker = startThread(`
    const { listen } = await load();
    const listener = await listen(options);
    net.Socket.prototype.destroy = () => stand('accepting');
    parentPort.postMessage(listener.port);
  `);
  const [port] = await once(worker, 'message');
  await endAt('accepting', worker, await connectTo(port, t));
});

test('a client is disconnected if its thread exits just before handing the connection over', { skip }, async (t) => {
  const worker = startThread(`
    const { listen } = await load();
    const handOver = { isWanted: () => true, give: () => stand('giving') };
    const listener = await listen({ ...options, handOver });
    parentPort.postMessage(listener.port);
  `);
  const [port] = await once(worker, 'message');
  await endAt('giving', worker, await connectTo(port, t));
});

const skipAdopting = nativeSockets === null ? 'sockets.c was not compiled' : skip;

test('a client is disconnected if its thread exits just after receiving the connection', {
  skip: skipAdopting,
}, async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const accepted = once(server, 'connection');
  const client = await connectTo((server.address() as { port: number }).port, t);
  const [socket] = (await accepted) as [Socket];
  const worker = startThread(`
    net.Socket = class { constructor() { stand('taking'); } };
    syncBuiltinESMExports();
    const { adopt } = await load();
    parentPort.once('message', (fd) => {
      adopt(fd, '', { accept: () => ({}) });
      stand('taking');
    });
    parentPort.postMessage('ready');
  `);
  await once(worker, 'message');
  const taking = once(worker, 'message');
  worker.postMessage(descriptorOf(socket));
  assert.deepEqual(await taking, ['taking']);
  socket.destroy();
  const ended = once(client.resume(), 'end');
  await worker.terminate();
  await ended;
});
