/** Quotas of users, client ids and addresses (KIP-546). */
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

export const quotaNames: readonly string[] = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
];
export const addressQuotaNames: readonly string[] = ['connection_creation_rate'];

/** For example `{"user": "alice", "client-id": null}`, where null is the default entity. */
export type EntityNames = Readonly<Record<string, string | null>>;

export interface EntityLimits<Limit = number> {
  readonly entity: EntityNames;
  readonly limits: Readonly<Record<string, Limit>>;
}

/** Throws KafkaError. */
export async function allQuotas(client: Client): Promise<EntityLimits[]> {
  const response = await client.call(
    apiKey.DescribeClientQuotas,
    { components: [], strict: false },
    { controller: true },
  );
  throwIfError(response.errorCode, 'quotas', response.errorMessage);
  return (response.entries ?? []).map(({ entity, values }) => ({
    entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
    limits: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

/** Null removes a quota, and omitted quotas are unchanged. Throws KafkaError. */
export async function changeQuotas(
  client: Client,
  changes: readonly EntityLimits<number | null>[],
  validateOnly = false,
): Promise<void> {
  const entries = changes.map(({ entity, limits }) => ({
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: Object.entries(limits).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }));
  const response = await client.call(apiKey.AlterClientQuotas, { entries, validateOnly }, { controller: true });
  for (const each of response.entries) throwIfError(each.errorCode, 'quotas', each.errorMessage);
}
