import { addressBytes } from '../base/host-address.ts';

/** The keys of quotas (KIP-13, 124, 599, 612). */
export type QuotaKey =
  | 'producer_byte_rate'
  | 'consumer_byte_rate'
  | 'request_percentage'
  | 'controller_mutation_rate'
  | 'connection_creation_rate';

export const quotaEntity = { user: 'user', client: 'client-id', ip: 'ip' } as const;

const clientQuotaKeys: ReadonlySet<string> = new Set<QuotaKey>([
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
]);
const ipQuotaKeys: ReadonlySet<string> = new Set<QuotaKey>(['connection_creation_rate']);

/** The quota keys that an entity may have, or an error message for an invalid entity. */
export function keysOfEntity(types: readonly string[]): ReadonlySet<string> | string {
  if (types.length === 0) return 'Invalid empty client quota entity';
  for (const [index, type] of types.entries()) {
    if (types.indexOf(type) !== index) return `Invalid client quota entity, duplicate entity entry ${type}`;
    const isKnown = type === quotaEntity.user || type === quotaEntity.client || type === quotaEntity.ip;
    if (!isKnown) return `Unhandled client quota entity type: ${type}`;
  }
  if (!types.includes(quotaEntity.ip)) return clientQuotaKeys;
  if (types.length === 1) return ipQuotaKeys;
  return 'Invalid quota entity combination, IP entity should not be combined with User or ClientId';
}

/**
 * Whether this is a valid host name or address. A network cannot have a quota. Apache Kafka's controller also rejects
 * unresolvable names, whereas here each broker reports them when it resolves them.
 */
export function isHost(name: string): boolean {
  if (addressBytes(name) !== null) return true;
  // Three numbers or fewer are short for an address, as in `127.1`.
  const isShort = /^\d+(\.\d+){0,2}$/.test(name);
  return isShort || (/^[\w.-]{1,253}$/.test(name) && !/^[\d.]+$/.test(name));
}

/** The maximum values of the integer quotas. */
const maxOf: Readonly<Record<string, { readonly max: number; readonly type: string }>> = {
  producer_byte_rate: { max: 2 ** 63, type: 'LONG' },
  consumer_byte_rate: { max: 2 ** 63, type: 'LONG' },
  connection_creation_rate: { max: 2 ** 31 - 1, type: 'INT' },
};

/** The reason why a quota cannot have this value; null if it can. */
export function quotaProblem(keys: ReadonlySet<string>, key: string, value: number): string | null {
  if (!keys.has(key)) return `Invalid configuration key ${key}`;
  if (!(value > 0)) return `Quota ${key} must be greater than 0`;
  const whole = maxOf[key];
  if (whole === undefined) return null;
  if (value > whole.max) return `Proposed value for ${key} is too large for a ${whole.type}.`;
  return value % 1 > 1e-6 ? `${key} cannot be a fractional value.` : null;
}
