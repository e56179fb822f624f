import { Gateway, type GatewayOptions } from '#features/gateway/gateway.ts';
import type { MemoryLogger } from '../worlds/memory-logger.ts';

/** A gateway on this thread, for a broker without authentication. It listens on a free port. */
export function startGatewayBeside(
  bootstrap: string,
  logger: MemoryLogger,
  more: Partial<GatewayOptions> = {},
): Promise<Gateway> {
  return Gateway.start({
    cluster: { bootstrap },
    callers: { bootstrap, mechanisms: [] },
    listeners: [{ host: '127.0.0.1', port: 0 }],
    schemas: { name: '_schemas', replicationFactor: 3 },
    version: '1.0.0',
    logger,
    ...more,
  });
}
