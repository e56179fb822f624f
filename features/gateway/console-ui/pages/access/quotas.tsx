import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';
import { withPermissionHint } from './with-permission-hint.ts';

/** A null name means the default entity. */
type Entity = Readonly<Record<string, string | null>>;

interface Quota {
  readonly entity: Entity;
  /** Null means unlimited. */
  readonly limits: Readonly<Record<string, number | null>>;
}

const path = '/console/api/quotas';
const refreshMs = 5000;

const clientQuotaLabels = {
  producer_byte_rate: 'Produce rate (bytes/s)',
  consumer_byte_rate: 'Fetch rate (bytes/s)',
  request_percentage: 'Request time (% of a thread)',
  controller_mutation_rate: 'Partition mutations per second',
};
const ipQuotaLabels = { connection_creation_rate: 'Connections per second' };
const names: Readonly<Record<string, string>> = { ...clientQuotaLabels, ...ipQuotaLabels };

const types: Readonly<Record<string, string>> = { user: 'User', 'client-id': 'Client id', ip: 'Address' };
const kinds = {
  user: ['user'],
  'client id': ['client-id'],
  'user with a client id': ['user', 'client-id'],
  address: ['ip'],
} as const;
type Kind = keyof typeof kinds;

function entityText(entity: Entity): string {
  return Object.keys(types)
    .filter((type) => type in entity)
    .map((type) =>
      entity[type] === null ? `every other ${types[type]!.toLowerCase()}` : `${types[type]} ${entity[type]}`,
    )
    .join(', ');
}

const save = (entity: Entity, limits: Quota['limits']) =>
  withPermissionHint('AlterConfigs', callApi(path, 'PUT', { entity, limits }));

export function Quotas() {
  const { value, problem, reload } = useData(
    () => withPermissionHint('DescribeConfigs', callApi<readonly Quota[]>(path)),
    [],
    refreshMs,
  );
  const [error, run, isBusy] = useAction();
  const [chosen, choose] = useState<Quota>();
  const [savedCount, setSavedCount] = useState(0);
  const saved = (): void => {
    choose(undefined);
    setSavedCount(savedCount + 1);
    reload();
  };
  const remove = ({ entity, limits }: Quota) =>
    run(async () => {
      const children = <p>{entityText(entity)}</p>;
      if (!(await confirmAction({ title: 'Remove all limits of this quota?', action: 'Remove them', children })))
        return;
      await save(entity, Object.fromEntries(Object.keys(limits).map((key) => [key, null])));
      saved();
    });
  return (
    <>
      <Problem text={problem || error} />
      <WriteControls needs="AlterConfigs">
        <QuotaForm
          key={`${savedCount} ${chosen === undefined ? '' : JSON.stringify(chosen.entity)}`}
          quota={chosen}
          saved={saved}
          cancelled={() => choose(undefined)}
        />
      </WriteControls>
      <Card title="Quotas">
        <Table
          heads={['For', 'Limits', '']}
          rows={value?.map((quota) => [
            <span class="name">{entityText(quota.entity)}</span>,
            Object.entries(quota.limits).map(([key, limit]) => (
              <div key={key}>
                {names[key] ?? key}: {limit === null ? 'no limit' : count(limit)}
              </div>
            )),
            <WriteControls needs="AlterConfigs">
              <div class="actions">
                <button
                  type="button"
                  disabled={isBusy}
                  onClick={() => choose(quota)}
                  aria-label={`Change ${entityText(quota.entity)}`}
                >
                  Change
                </button>
                <button
                  type="button"
                  class="danger"
                  disabled={isBusy}
                  onClick={() => remove(quota)}
                  aria-label={`Remove ${entityText(quota.entity)}`}
                >
                  Remove
                </button>
              </div>
            </WriteControls>,
          ])}
          empty="No quotas yet, so clients are not throttled."
        />
      </Card>
    </>
  );
}

interface QuotaFormProps {
  /** Undefined when adding a quota. */
  readonly quota: Quota | undefined;
  readonly saved: () => void;
  readonly cancelled: () => void;
}

function QuotaForm({ quota, saved, cancelled }: QuotaFormProps) {
  const [problem, run, isBusy] = useAction();
  const [kind, setKind] = useState<Kind>('user');
  const place = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (quota !== undefined) place.current?.querySelector('input')?.focus();
  }, []);
  const isOfAddress = quota === undefined ? kind === 'address' : 'ip' in quota.entity;
  const keys = Object.entries(isOfAddress ? ipQuotaLabels : clientQuotaLabels);
  const submit = onSubmit((form) =>
    run(async () => {
      const entity =
        quota?.entity ??
        Object.fromEntries(kinds[kind].map((type) => [type, isDefaultEntity(form, type) ? null : fieldOf(form, type)]));
      const limits = keys.flatMap(([key]): (readonly [string, number | null])[] => {
        const text = fieldOf(form, key);
        if (text !== '') return [[key, Number(text)]];
        // Clearing a field of an existing quota removes that limit.
        return quota !== undefined && key in quota.limits ? [[key, null]] : [];
      });
      if (limits.length === 0) throw new Error('Enter at least one limit.');
      await save(entity, Object.fromEntries(limits));
      saved();
    }),
  );
  return (
    <Card title={quota === undefined ? 'New quota' : entityText(quota.entity)}>
      <Problem text={problem} />
      <form ref={place} onSubmit={submit}>
        {quota === undefined && (
          <div class="row">
            <label>
              For
              <select value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value as Kind)}>
                {Object.keys(kinds).map((name) => (
                  <option key={name}>{name}</option>
                ))}
              </select>
            </label>
            {kinds[kind].map((type) => (
              <EntityName key={type} type={type} />
            ))}
          </div>
        )}
        <div class="row">
          {keys.map(([key, text]) => (
            <label key={key} class="wide">
              {text}
              <input
                name={key}
                type="number"
                min="0"
                step="any"
                placeholder="no limit"
                defaultValue={quota?.limits[key]?.toString() ?? ''}
              />
            </label>
          ))}
          <button type="submit" class="main" disabled={isBusy}>
            Set
          </button>
          {quota !== undefined && (
            <button type="button" onClick={cancelled}>
              Cancel
            </button>
          )}
        </div>
      </form>
    </Card>
  );
}

const isDefaultEntity = (form: HTMLFormElement, type: string): boolean => fieldOf(form, `${type} others`) !== '';

/** Selects a named entity or the default entity. */
function EntityName({ type }: { readonly type: string }) {
  const [isForAll, setForAll] = useState(false);
  return (
    <>
      <label class="wide">
        {types[type]}
        <input name={type} required disabled={isForAll} />
      </label>
      <label class="check">
        <input
          name={`${type} others`}
          type="checkbox"
          checked={isForAll}
          onChange={({ currentTarget }) => setForAll(currentTarget.checked)}
        />
        every other {types[type]!.toLowerCase()}
      </label>
    </>
  );
}
