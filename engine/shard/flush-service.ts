import type { Service } from '../threads/link.ts';

/** The coordinator thread asks a shard to flush its open logs. */
export const flushService: Service<null, null> = { name: 'flush', timeoutMs: 300_000 };
