import { apiKey } from '#engine/protocol/api-table.ts';
import type { StrayLogQuery, StrayLogReport } from '#engine/protocol/stray-report.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/** Returns null for Apache Kafka, and for Millrace up to 0.9.0. Throws KafkaError or NoResponse. */
export async function describeStrayLogs(
  client: Client,
  node: number,
  query: StrayLogQuery = {},
): Promise<StrayLogReport | null> {
  const request = { topics: [], describeStrayLogs: query };
  const response = await client.call(apiKey.DescribeLogDirs, request, { node, isRepeatable: true });
  throwIfError(response.errorCode, `the stray logs of broker ${node}`);
  return response.strayLogs ?? null;
}
