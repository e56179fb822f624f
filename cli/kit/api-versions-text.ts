import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import { type ApiRow, apiKey, apiRow, apiTable } from '#engine/protocol/api-table.ts';
import { thrownText } from './exception-text.ts';
import { kafkaVersion } from './option-program.ts';

interface Node {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly isFenced: boolean;
}

interface Range {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

/**
 * Lists a node's APIs with the highest mutually supported versions, or the reason why the request failed. Rethrows
 * anything but Kafka and connection errors.
 */
export async function apiVersionsText(client: Client, node: Node): Promise<string> {
  const name = `${node.host}:${node.port} (id: ${node.id} rack: ${node.rack} isFenced: ${node.isFenced})`;
  try {
    const request = { clientSoftwareName: 'millrace', clientSoftwareVersion: kafkaVersion };
    const response = await client.call(apiKey.ApiVersions, request, { node: node.id });
    throwIfError(response.errorCode, 'ApiVersions');
    return `${name} -> (\n\t${apiLines(response.apiKeys).join(',\n\t')}\n)`;
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    return `${name} -> ERROR: ${thrownText(error)}`;
  }
}

function apiLines(ranges: readonly Range[]): string[] {
  const lines = new Map(ranges.map((range) => [range.apiKey, lineOf(range, apiRow(range.apiKey))]));
  for (const { key, name, listeners } of apiTable) {
    if (listeners.includes('broker') && !lines.has(key)) lines.set(key, `${name}(${key}): UNSUPPORTED`);
  }
  return [...lines].sort(([a], [b]) => a - b).map(([, line]) => line);
}

function lineOf({ apiKey: key, minVersion: min, maxVersion: max }: Range, row: ApiRow | undefined): string {
  const versions = min === max ? String(min) : `${min} to ${max}`;
  if (row === undefined) return `UNKNOWN(${key}): ${versions}`;
  const usable = Math.min(row.schemaMaxVersion, max);
  const use =
    row.schemaMaxVersion < min
      ? 'unusable: node too new'
      : max < row.schemaMinVersion
        ? 'unusable: node too old'
        : `usable: ${usable}`;
  return `${row.name}(${key}): ${versions} [${use}]`;
}
