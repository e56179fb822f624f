import { allQuotas, changeQuotas, type EntityLimits, type EntityNames } from '#client/quotas.ts';
import { defaultName, entityName } from '../../common/text/entity-name.ts';
import type { DesiredState } from '../desired-state.ts';
import { byName, type Difference, type PlanContext, type Sources, type Step, stepsOf } from '../steps.ts';

interface Edit extends EntityLimits<number | null> {
  readonly change: Difference;
}

export async function planQuotas({ client, declared }: PlanContext): Promise<Step[]> {
  const present = new Map((await allQuotas(client)).map((quota) => [entityName(quota.entity), quota]));
  const set = Array.from(declared.quotas, ([name, { entity, limits }]): Edit => {
    const before = present.get(name)?.limits;
    const differing = [...limits].filter(([key, limit]) => before?.[key] !== limit);
    const details = differing.map(([key, limit]) => `${key}: ${before?.[key] ?? '(none)'} -> ${limit}`);
    const action = before === undefined ? 'add' : 'change';
    return { entity, limits: Object.fromEntries(differing), change: { action, kind: 'quota', name, details } };
  });
  const prunable = [...present].filter(([, { entity }]) => mayPrune(declared, entity));
  const removed = prunable.map(([name, { entity, limits }]): Edit => {
    const others = Object.entries(limits).filter(([key]) => !declared.quotas.get(name)?.limits.has(key));
    const details = others.map(([key, limit]) => `${key}: ${limit}`);
    const nulls = Object.fromEntries(others.map(([key]) => [key, null]));
    return { entity, limits: nulls, change: { action: 'remove', kind: 'quota', name, details } };
  });
  return [set, removed].flatMap((edits) =>
    stepsOf(
      edits.filter(({ change }) => change.details.length > 0),
      {
        changeOf: ({ change }) => change,
        send: (some, validateOnly) => changeQuotas(client, some, validateOnly),
        validates: true,
      },
    ),
  );
}

/** Strimzi and JulieOps manage only the quotas of single users. */
function mayPrune({ complete, keptPrincipals }: DesiredState, entity: EntityNames): boolean {
  const isOfOneUser = typeof entity.user === 'string' && Object.keys(entity).length === 1;
  return isOfOneUser ? !keptPrincipals.has(`User:${entity.user}`) : complete.has('quotas');
}

export async function exportQuotas({ client }: Sources): Promise<object> {
  const quotas = byName((await allQuotas(client)).map((quota) => [entityName(quota.entity), quota] as const));
  return Array.from(quotas.values(), ({ entity, limits }) => {
    const names = Object.entries(entity).map(([type, name]) => [type, name ?? defaultName] as const);
    return new Map<string, string | number>([...byName(names), ...byName(Object.entries(limits))]);
  });
}
