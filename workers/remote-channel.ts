import { randomUUID } from 'node:crypto';
import { BroadcastChannel } from 'node:worker_threads';
import { Link, type LinkMessage } from '#engine/remote/link.ts';

/**
 * One end of the link between a shard and the remote thread. It is opened by name, so either thread can restart
 * independently.
 */
export function openRemoteLink(directories: readonly { readonly path: string }[], shard: number): Link & Disposable {
  const channel = new BroadcastChannel(`millrace remote ${shard} ${directories[0]?.path}`).unref();
  let isOpen = true;
  const link = new Link(randomUUID().slice(0, 8), (message) => {
    if (isOpen) channel.postMessage(message);
  });
  channel.onmessage = ({ data }) => link.receive(data as LinkMessage);
  return Object.assign(link, {
    [Symbol.dispose]: () => {
      isOpen = false;
      channel.close();
    },
  });
}
