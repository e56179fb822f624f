/** All package exports in one bundle, because separate bundles would each contain the client and its codecs. */
import type { QueueOptions } from './queue-types.ts';

export { startBroker, startCluster } from './index.ts';
export { UnrecoverableError } from './unrecoverable-error.ts';

/** Tests that only start a broker do not load the queue. */
export async function openQueue(options: QueueOptions): Promise<object> {
  return (await import('./queue.ts')).openQueue(options);
}
