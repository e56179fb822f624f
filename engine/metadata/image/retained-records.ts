import type { ClientQuotaRecord } from '../../protocol/generated/client-quota-record.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import type { AclChange, StandardAcl } from '../acls.ts';
import { type ClientQuota, entityOf, type QuotaChange, type QuotaEntity } from '../client-quotas.ts';
import { retainedKey } from './retained-key.ts';

/** Prefixes of the keys of ACLs and quotas, among the records that the image keeps as they are. */
const kind = { acl: retainedKey.acl(''), quota: 'quota:' } as const;

type Retained = Iterable<readonly [key: string, record: MetadataRecord]>;

export function* aclsIn(retained: Retained): Generator<StandardAcl, void, undefined> {
  for (const [key, { message }] of retained) if (key.startsWith(kind.acl)) yield message as StandardAcl;
}

function* quotasIn(retained: Retained): Generator<ClientQuota, void, undefined> {
  for (const [key, record] of retained) if (key.startsWith(kind.quota)) yield quotaOf(record);
}

function quotaOf({ message }: MetadataRecord): ClientQuota {
  const { entity, key, value } = message as ClientQuotaRecord;
  return { entity: entityOf(entity), key, value };
}

/** The key of a quota's record, built from its entity and quota type. */
export function quotaKey({ entity, key }: Omit<ClientQuota, 'value'>): string {
  return kind.quota + JSON.stringify([key, entity]);
}

type Committed = ReadonlyMap<string, MetadataRecord>;

/** Null: no ACL changed. */
export function changedAcls(retained: Committed, changed: ReadonlySet<string>): AclChange | null {
  const set: StandardAcl[] = [];
  const removed: string[] = [];
  for (const key of changed) {
    if (!key.startsWith(kind.acl)) continue;
    const record = retained.get(key);
    if (record === undefined) removed.push(key.slice(kind.acl.length));
    else set.push(record.message as StandardAcl);
  }
  return set.length + removed.length === 0 ? null : { all: false, set, removed };
}

export function allAcls(retained: Committed): AclChange {
  return { all: true, set: [...aclsIn(retained)], removed: [] };
}

/** Null: no quota changed. */
export function changedQuotas(retained: Committed, changed: ReadonlySet<string>): QuotaChange | null {
  const set: ClientQuota[] = [];
  const removed: Omit<ClientQuota, 'value'>[] = [];
  for (const name of changed) {
    if (!name.startsWith(kind.quota)) continue;
    const record = retained.get(name);
    if (record !== undefined) {
      set.push(quotaOf(record));
      continue;
    }
    const [key, entity] = JSON.parse(name.slice(kind.quota.length)) as [string, QuotaEntity];
    removed.push({ key, entity });
  }
  return set.length + removed.length === 0 ? null : { all: false, set, removed };
}

export function allQuotas(retained: Committed): QuotaChange {
  return { all: true, set: [...quotasIn(retained)], removed: [] };
}
