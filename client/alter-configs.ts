import { apiKey } from '#engine/protocol/api-table.ts';
import type { Client } from './client.ts';
import { type ConfigResource, targetOf } from './describe-configs.ts';
import { throwIfError } from './errors.ts';

export interface ConfigChanges {
  readonly set?: ReadonlyMap<string, string>;
  readonly remove?: readonly string[];
  /** Validates the changes without applying them. */
  readonly validateOnly?: boolean;
}

const operation = { set: 0, remove: 1 } as const;

/** Throws KafkaError. */
export async function alterConfigs(
  client: Client,
  resource: ConfigResource,
  { set = new Map(), remove = [], validateOnly = false }: ConfigChanges,
): Promise<void> {
  const configs = [
    ...[...set].map(([name, value]) => ({ name, value, configOperation: operation.set })),
    ...remove.map((name) => ({ name, value: '', configOperation: operation.remove })),
  ];
  const resources = [{ resourceType: resource.type, resourceName: resource.name, configs }];
  const { responses } = await client.call(
    apiKey.IncrementalAlterConfigs,
    { resources, validateOnly },
    targetOf(resource),
  );
  for (const each of responses) throwIfError(each.errorCode, `configs of ${resource.name}`, each.errorMessage);
}
