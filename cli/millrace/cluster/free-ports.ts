import { once } from 'node:events';
import { createServer } from 'node:net';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { LocalNode } from '#features/common/local-cluster/layout.ts';

/** Throws CommandError if another process, such as the broker of `npm start`, listens on a port of these nodes. */
export async function requireFreePorts(nodes: readonly LocalNode[], isOld: boolean): Promise<void> {
  const ports = nodes.flatMap(({ isBroker, isController, port, controllerPort }) => [
    ...(isBroker ? [port] : []),
    ...(isController ? [controllerPort] : []),
  ]);
  for (const port of ports) {
    if (await isFree(port)) continue;
    const other = isOld ? 'start a new cluster with --dir and --base-port' : 'choose other ports with --base-port';
    throw new CommandError(`Port ${port} is in use by another process. Stop that process, or ${other}.`);
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch (error) {
    if (errnoOf(error) === 'EADDRINUSE') return false;
    throw new CommandError(`Cannot listen on port ${port}: ${(error as Error).message}`);
  }
  await once(server.close(), 'close');
  return true;
}
