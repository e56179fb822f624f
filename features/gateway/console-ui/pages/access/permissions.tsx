import { useState } from 'preact/hooks';
import { aclResource, constantOf, operationsOn } from '#engine/security/acl-codes.ts';
import { confirmAction } from '../../agreement.tsx';
import { callApi, restRoot } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { type Rule, type RuleSet, resourceText, warningToAdd, warningToDelete, wordsOf } from '../../lock-out.ts';
import { Card, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';
import { withPermissionHint } from './with-permission-hint.ts';

interface Permissions extends RuleSet {
  readonly hasAuthorizer: boolean;
}

const maxShown = 500;

const load = () => withPermissionHint('Describe', callApi<Permissions>('/console/api/permissions'));

export function Permissions() {
  const { value, problem, reload } = useData(load, []);
  if (value?.hasAuthorizer === false) {
    return (
      <Card title="Authorization is disabled">
        <p>
          This cluster does not enforce ACLs. To enable them, set <code>authorizer.class.name</code> and{' '}
          <code>super.users</code> in the configuration of every node.
        </p>
      </Card>
    );
  }
  return (
    <>
      <Problem text={problem} />
      <WriteControls needs="Alter">
        <NewRule added={reload} />
      </WriteControls>
      <Rules known={value} deleted={reload} />
    </>
  );
}

function Rules({ known, deleted }: { readonly known: Permissions | undefined; readonly deleted: () => void }) {
  const [problem, run, isBusy] = useAction();
  const [wanted, setWanted] = useState('');
  const found = known?.rules.filter((rule) =>
    `${rule.principal} ${resourceText(rule)}`.toLowerCase().includes(wanted.toLowerCase()),
  );
  const remove = (rule: Rule) =>
    run(async () => {
      const what = `${rule.principal}: ${wordsOf(rule.operation)} on ${resourceText(rule)}.`;
      const children = (
        <p>
          {what} {warningToDelete(rule, known!)}
        </p>
      );
      if (!(await confirmAction({ title: 'Delete this ACL?', action: 'Delete it', children }))) return;
      await withPermissionHint(
        'Alter',
        callApi(`${await restRoot()}/acls?${new URLSearchParams({ ...rule })}`, 'DELETE'),
      );
      deleted();
    });
  return (
    <Card title="ACLs">
      <Problem text={problem} />
      {(known?.rules.length ?? 0) > 0 && (
        <div class="row">
          <label class="wide">
            User or resource
            <input type="search" value={wanted} onInput={({ currentTarget }) => setWanted(currentTarget.value)} />
          </label>
        </div>
      )}
      <Table
        heads={['User', 'Permission', 'Operation', 'Resource', 'Host', '']}
        rows={found?.slice(0, maxShown).map((rule) => [
          <span class="name">{rule.principal}</span>,
          rule.permission === 'ALLOW' ? <span class="good">allowed</span> : <span class="bad">denied</span>,
          wordsOf(rule.operation),
          <span class="name">{resourceText(rule)}</span>,
          rule.host === '*' ? <span class="soft">everywhere</span> : rule.host,
          <WriteControls needs="Alter">
            <button
              type="button"
              class="danger"
              disabled={isBusy}
              onClick={() => remove(rule)}
              aria-label={`Delete ${rule.principal}, ${wordsOf(rule.operation)} on ${resourceText(rule)}`}
            >
              Delete
            </button>
          </WriteControls>,
        ])}
        empty={wanted === '' ? emptyText(known) : 'No matching ACLs.'}
      />
      {(found?.length ?? 0) > maxShown && (
        <p class="soft">{count(found!.length - maxShown)} more. Filter by user or resource to see them.</p>
      )}
    </Card>
  );
}

function emptyText(known: Permissions | undefined): string {
  if (known?.isOpenWithoutRule === true) return 'No ACLs yet, so all users have full access.';
  return 'No ACLs yet, so only super users have access.';
}

const resources = Object.entries(aclResource).map(([name, code]) => [constantOf(name), code] as const);

function NewRule({ added }: { readonly added: () => void }) {
  const [problem, run, isBusy] = useAction();
  const [resource, setResource] = useState('TOPIC');
  const code = resources.find(([name]) => name === resource)![1];
  const operations = ['All', ...operationsOn[code]!].map((name) => constantOf(name));
  const submit = onSubmit((form) =>
    run(async () => {
      const rule = ruleIn(form);
      // ACLs may have been added since the page was loaded.
      const warning = warningToAdd(rule, await load());
      const request = { title: 'Add this ACL?', action: 'Add it', children: <p>{warning}</p> };
      if (warning !== '' && !(await confirmAction(request))) return;
      await withPermissionHint('Alter', callApi(`${await restRoot()}/acls`, 'POST', rule));
      form.reset();
      setResource('TOPIC');
      added();
    }),
  );
  return (
    <Card title="New ACL">
      <Problem text={problem} />
      <form class="row" onSubmit={submit}>
        <label class="wide">
          User, or User:* for all
          <input name="principal" required defaultValue="User:" />
        </label>
        <label>
          Permission
          <select name="permission">
            <option value="ALLOW">allow</option>
            <option value="DENY">deny</option>
          </select>
        </label>
        <label>
          Operation
          <select name="operation">
            <EnumOptions constants={operations} />
          </select>
        </label>
        <label>
          Resource
          <select name="resource" value={resource} onChange={({ currentTarget }) => setResource(currentTarget.value)}>
            <EnumOptions constants={resources.map(([name]) => name)} />
          </select>
        </label>
        {resource !== 'CLUSTER' && <ResourceName />}
        <label>
          Host
          <input name="host" placeholder="everywhere" />
        </label>
        <button type="submit" class="main" disabled={isBusy}>
          Add
        </button>
      </form>
    </Card>
  );
}

function EnumOptions({ constants }: { readonly constants: readonly string[] }) {
  return (
    <>
      {constants.map((name) => (
        <option key={name} value={name}>
          {wordsOf(name)}
        </option>
      ))}
    </>
  );
}

function ResourceName() {
  return (
    <>
      <label>
        Name is
        <select name="pattern">
          <option value="LITERAL">exactly</option>
          <option value="PREFIXED">beginning with</option>
        </select>
      </label>
      <label class="wide">
        Name, or * for all
        <input name="name" required />
      </label>
    </>
  );
}

function ruleIn(form: HTMLFormElement): Rule {
  const resource = fieldOf(form, 'resource');
  const isCluster = resource === 'CLUSTER';
  return {
    resource_type: resource,
    resource_name: isCluster ? 'kafka-cluster' : fieldOf(form, 'name'),
    pattern_type: isCluster ? 'LITERAL' : fieldOf(form, 'pattern'),
    principal: fieldOf(form, 'principal'),
    host: fieldOf(form, 'host') || '*',
    operation: fieldOf(form, 'operation'),
    permission: fieldOf(form, 'permission'),
  };
}
