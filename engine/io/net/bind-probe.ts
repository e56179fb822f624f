import { createServer } from 'node:net';
import { isPortable } from '#native/portable.ts';
import { BindError } from './bind-error.ts';

/**
 * Binds a listener once without reusePort, and closes it. With reusePort the kernel would share the port with another
 * process that has it, and two brokers would each get half of the clients. Returns the port, which is a free one if 0
 * was given. Rejects with BindError.
 */
export function probeBind(host: string, port: number): Promise<number> {
  return bindOnce(host, port, false);
}

/** Whether several threads can each listen on one port on this system (Linux, FreeBSD). */
export async function supportsReusePort(host = '127.0.0.1'): Promise<boolean> {
  if (isPortable) return false;
  try {
    await bindOnce(host, 0, true);
    return true;
  } catch (error) {
    // ENOTSUP means that the platform cannot do it; other failures will be reported when the real listener is opened.
    if (error instanceof BindError) return false;
    throw error;
  }
}

function bindOnce(host: string, port: number, reusePort: boolean): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error) => reject(new BindError(host, port, error)));
    server.listen({ host, port, reusePort }, () => {
      const address = server.address();
      const bound = address !== null && typeof address === 'object' ? address.port : port;
      server.close(() => resolve(bound));
    });
  });
}
