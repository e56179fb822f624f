import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { TierStatus } from '#engine/protocol/tier-report.ts';
import type { Client } from './client.ts';
import { KafkaError, throwIfError } from './errors.ts';

/** Returns null if tiered storage is disabled or the broker runs Apache Kafka. Throws KafkaError or NoResponse. */
export async function readTierStatus(client: Client, node: number, timeoutMs?: number): Promise<TierStatus | null> {
  const request = { topics: [], describeTierStatus: true as const };
  const response = await client.call(apiKey.DescribeLogDirs, request, { node, ...(timeoutMs && { timeoutMs }) });
  const about = `tiered storage of broker ${node}`;
  throwIfError(response.errorCode, about);
  const status = response.tierStatus ?? null;
  if (status === 'silent') throw new KafkaError(errorCode.REQUEST_TIMED_OUT, about, 'its thread does not respond');
  return status;
}
