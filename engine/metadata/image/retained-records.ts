import type { ClientQuotaRecord } from '../../protocol/generated/client-quota-record.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import type { AccessRule, RuleChange } from '../access-rules.ts';
import { type ClientQuota, entityOf, type QuotaChange, type QuotaEntity } from '../client-quotas.ts';
import { retainedKey } from './retained-key.ts';

/** Prefixes of the keys of ACLs and quotas, among the records that the image keeps as they are. */
const kind = { rule: retainedKey.acl(''), quota: 'quota:' } as const;

type Retained = Iterable<readonly [key: string, record: MetadataRecord]>;

export function* accessRulesIn(retained: Retained): Generator<AccessRule, void, undefined> {
  for (const [key, { message }] of retained) if (key.startsWith(kind.rule)) yield message as AccessRule;
}

function* quotasIn(retained: Retained): Generator<ClientQuota, void, undefined> {
  for (const [key, record] of retained) if (key.startsWith(kind.quota)) yield quotaOf(record);
}

function quotaOf({ message }: MetadataRecord): ClientQuota {
  const { entity, key, value } = message as ClientQuotaRecord;
  return { entity: entityOf(entity), key, value };
}

/** The key of a quota's record, from its entity and the limited value. */
export function quotaKey({ entity, key }: Omit<ClientQuota, 'value'>): string {
  return kind.quota + JSON.stringify([key, entity]);
}

type Committed = ReadonlyMap<string, MetadataRecord>;

/** Null: no ACL changed. */
export function changedRules(retained: Committed, changed: ReadonlySet<string>): RuleChange | null {
  const set: AccessRule[] = [];
  const removed: string[] = [];
  for (const key of changed) {
    if (!key.startsWith(kind.rule)) continue;
    const record = retained.get(key);
    if (record === undefined) removed.push(key.slice(kind.rule.length));
    else set.push(record.message as AccessRule);
  }
  return set.length + removed.length === 0 ? null : { all: false, set, removed };
}

export function allRules(retained: Committed): RuleChange {
  return { all: true, set: [...accessRulesIn(retained)], removed: [] };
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
