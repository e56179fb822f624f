import { apiKey } from '#engine/protocol/api-table.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import type { AlterScrubRequest, ScrubStatus } from '#engine/protocol/scrub-report.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/** Accepting a loss rewrites a segment, and may wait for another repair. A stray log can have many files. */
const acceptTimeoutMs = 600_000;

/** Returns null for Apache Kafka. Throws KafkaError or NoResponse. */
export async function askScrubber(
  client: Client,
  node: number,
  alterScrub?: AlterScrubRequest,
): Promise<ScrubStatus | null> {
  const request = { topics: [], ...(alterScrub ? { alterScrub } : { describeScrub: true as const }) };
  const isSlow = alterScrub?.acceptLoss !== undefined || alterScrub?.removeStrayLogs !== undefined;
  const options = { node, isRepeatable: true, ...(isSlow && { timeoutMs: acceptTimeoutMs }) };
  const response = await client.call(alterScrub ? privateApiKey.AlterScrub : apiKey.DescribeLogDirs, request, options);
  throwIfError(response.errorCode, `the scrubber of broker ${node}`);
  return response.scrub ?? null;
}
