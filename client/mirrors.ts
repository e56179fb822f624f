/** The private APIs of cluster mirroring (docs/decisions/0054). */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AlterMirroredLogsRequest } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';
import type { MirrorDescriptions, PromotionCheck, PromotionRequest } from '#engine/protocol/mirror-report.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import type { Client } from './client.ts';
import { KafkaError, throwIfError } from './errors.ts';

/** Other brokers ignore the tagged field of a private API. */
function unsupported(node: number): KafkaError {
  const reason = "it is Apache Kafka, or a proxy hides Millrace's APIs";
  return new KafkaError(errorCode.UNSUPPORTED_VERSION, `broker ${node}`, reason);
}

/** Throws KafkaError or NoResponse. */
export async function describeMirrors(client: Client, node: number, timeoutMs?: number): Promise<MirrorDescriptions> {
  const response = await client
    .call(apiKey.DescribeLogDirs, { topics: [], describeMirrors: true }, { node, timeoutMs })
    .catch((error: unknown) => {
      // Before Kafka 2.6, the request has no tagged fields.
      throw error instanceof ProtocolError && error.reason === 'field-not-in-version' ? unsupported(node) : error;
    });
  throwIfError(response.errorCode, `the mirrors of broker ${node}`);
  if (response.mirrors === undefined) throw unsupported(node);
  return response.mirrors;
}

/** `node` is the coordinator of mirrors. Throws KafkaError or NoResponse. */
export async function preparePromotion(
  client: Client,
  node: number,
  request: PromotionRequest,
): Promise<PromotionCheck> {
  const response = await client.call(
    privateApiKey.PrepareMirrorPromotion,
    { topics: [], preparePromotion: request },
    { node, isRepeatable: true },
  );
  throwIfError(response.errorCode, `the promotion of mirror ${request.mirror}`);
  if (response.promotion === undefined) throw unsupported(node);
  return response.promotion;
}

/**
 * `node` must lead the partitions. Returns a result per partition, whose error code the caller must check. Timeouts are
 * not retried. Throws KafkaError or NoResponse.
 */
export async function alterMirroredLogs(
  client: Client,
  node: number,
  request: AlterMirroredLogsRequest,
  timeoutMs?: number,
): Promise<readonly MirroredLog[]> {
  const { mirroredLogs } = await client.call(
    privateApiKey.AlterMirroredLogs,
    { alterMirroredLogs: request },
    { node, timeoutMs },
  );
  if (mirroredLogs === undefined) throw unsupported(node);
  throwIfError(mirroredLogs.errorCode, `the logs of mirror ${request.mirror} on broker ${node}`);
  return mirroredLogs.partitions;
}
