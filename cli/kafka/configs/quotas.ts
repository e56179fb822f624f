/** Quotas of users, client ids and addresses (KIP-546). */

import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { EntryData } from '#engine/protocol/generated/describe-client-quotas-response.js';
import { CommandError } from '#features/common/command-error.ts';
import { doubleText } from '../../kit/double-text.ts';
import { OptionError } from '../../kit/option-parser.ts';
import type { Changes, Entity, EntityType } from './options.ts';

/** Entity types with their protocol and display names, in output order. */
const kinds: readonly (readonly [type: EntityType, protocol: string, noun: string])[] = [
  ['users', 'user', 'user-principal'],
  ['clients', 'client-id', 'client-id'],
  ['ips', 'ip', 'ip'],
];
const match = { name: 0, default: 1, any: 2 } as const;

function protocolName(type: EntityType): string {
  return kinds.find(([known]) => known === type)![1];
}

/** Throws KafkaError. */
export async function describeQuotas(
  client: Client,
  entities: readonly Entity[],
  write: (text: string) => void,
): Promise<void> {
  for (const { entity, values } of await readQuotas(client, entities)) {
    const names = kinds.flatMap(([, protocol, noun]) => {
      const found = entity.find(({ entityType }) => entityType === protocol);
      if (found === undefined) return [];
      return found.entityName === null ? `the default ${noun}` : `${noun} '${found.entityName}'`;
    });
    const quotas = values.map(({ key, value }) => `${key}=${doubleText(value)}`).sort();
    write(`Quota configs for ${names.join(', ')} are ${quotas.join(', ')}\n`);
  }
}

/** Throws KafkaError. */
async function readQuotas(client: Client, entities: readonly Entity[]): Promise<readonly EntryData[]> {
  const components = entities.map(({ type, name }) => ({
    entityType: protocolName(type),
    matchType: name === undefined ? match.any : name === '' ? match.default : match.name,
    match: name || null,
  }));
  const response = await client.call(apiKey.DescribeClientQuotas, { components, strict: true });
  throwIfError(response.errorCode, 'DescribeClientQuotas', response.errorMessage);
  return response.entries ?? [];
}

/** Throws OptionError or KafkaError. */
export async function alterQuotas(
  client: Client,
  entities: readonly Entity[],
  { set, remove }: Changes,
): Promise<void> {
  const added = [...set].map(([key, text]) => {
    const value = Number(text);
    if (text === '' || Number.isNaN(value)) {
      throw new OptionError(`Cannot parse quota configuration value for ${key}: ${text}`);
    }
    return { key, value, remove: false };
  });
  if (remove.length > 0) {
    const known = (await readQuotas(client, entities)).flatMap(({ values }) => values.map(({ key }) => key));
    const unknown = remove.filter((key) => !known.includes(key));
    if (unknown.length > 0) throw new CommandError(`Invalid config(s): ${unknown.join(',')}`);
  }
  const entity = entities.map(({ type, name }) => ({ entityType: protocolName(type), entityName: name || null }));
  const ops = [...added, ...remove.map((key) => ({ key, value: 0, remove: true }))];
  const response = await client.call(apiKey.AlterClientQuotas, { entries: [{ entity, ops }] }, { controller: true });
  for (const each of response.entries) throwIfError(each.errorCode, 'AlterClientQuotas', each.errorMessage);
}
