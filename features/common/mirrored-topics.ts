import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { inChunks } from './in-chunks.ts';

/** A broker that has failed counts as live until it is fenced, and must not delay a command for long. */
export const brokerTimeoutMs = 10_000;

/** Maps each read-only topic in `names` to its mirror, according to `node` or any broker. */
export async function mirrorsOfTopics(
  client: Client,
  names: readonly string[],
  node?: number,
): Promise<Map<string, string>> {
  const mirrors = new Map<string, string>();
  const options = node === undefined ? {} : { node, timeoutMs: brokerTimeoutMs };
  for (const piece of inChunks(names)) {
    const common = { resourceType: resourceType.topic, configurationKeys: [mirrorNameKey] };
    const resources = piece.map((resourceName) => ({ ...common, resourceName }));
    const { results } = await client.call(apiKey.DescribeConfigs, { resources }, options);
    for (const { errorCode: code, errorMessage, resourceName, configs } of results) {
      if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION || code === errorCode.TOPIC_AUTHORIZATION_FAILED) continue;
      throwIfError(code, `configs of ${resourceName}`, errorMessage);
      if (configs[0]?.value) mirrors.set(resourceName, configs[0].value);
    }
  }
  return mirrors;
}
