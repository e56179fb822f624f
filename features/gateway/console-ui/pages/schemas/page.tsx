import { useState } from 'preact/hooks';
import { path, pathName, subjectPath } from '../../addresses.ts';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { Code } from '../../code.tsx';
import { useAction, useData } from '../../data.ts';
import { Card, Loading, Problem } from '../../parts.tsx';
import { pluralize } from '../../texts.ts';
import { Register } from './register.tsx';
import { formatSchema, type Schema } from './schema.ts';

/** All versions of a subject, newest first. */
export function SchemaPage({ subject }: { readonly subject: string }) {
  const load = async (): Promise<readonly Schema[]> => {
    const versions = await callApi<readonly number[]>(`${subjectPath(subject)}/versions`);
    return Promise.all(
      versions.toReversed().map((version) => callApi<Schema>(`${subjectPath(subject)}/versions/${version}`)),
    );
  };
  const { value, problem, reload } = useData(load, [subject]);
  return (
    <>
      <h2>{subject}</h2>
      <Problem text={problem} />
      {value === undefined && problem === '' && <Loading />}
      {value !== undefined && (
        <>
          <WriteControls needs="Write">
            <Compatibility subject={subject} />
          </WriteControls>
          <Versions versions={value} deleted={reload} />
          <WriteControls needs="Write">
            <Register key={value[0]?.version} subject={subject} schema={value[0]} registered={reload} />
          </WriteControls>
        </>
      )}
    </>
  );
}

function Versions({ versions, deleted }: { readonly versions: readonly Schema[]; readonly deleted: () => void }) {
  const [wanted, choose] = useState<number>();
  const [problem, run, isBusy] = useAction();
  const index = Math.max(
    0,
    versions.findIndex(({ version }) => version === wanted),
  );
  const [shown, before] = [versions[index]!, versions[index + 1]];
  const { subject, version, id } = shown;
  /** `route` selects one version, or is empty for all versions. */
  const remove = (title: string, route: string) =>
    run(async () => {
      const children = <p>Records that were written with it can still be read.</p>;
      if (!(await confirmAction({ title, children, action: 'Delete' }))) return;
      await callApi(`${subjectPath(subject)}${route}`, 'DELETE');
      if (versions.length === 1 || route === '') location.hash = '#/schemas';
      else deleted();
    });
  return (
    <Card title={`Version ${version}, id ${id}`}>
      <Problem text={problem} />
      <div class="row">
        <label>
          Version
          <select value={version} onChange={({ currentTarget }) => choose(Number(currentTarget.value))}>
            {versions.map((each) => (
              <option key={each.version}>{each.version}</option>
            ))}
          </select>
        </label>
        <WriteControls needs="Write">
          <button
            type="button"
            class="danger"
            disabled={isBusy}
            onClick={() => remove(`Delete version ${version} of ${subject}?`, `/versions/${version}`)}
          >
            Delete this version
          </button>
          <button
            type="button"
            class="danger"
            disabled={isBusy}
            onClick={() => remove(`Delete ${subject} with ${pluralize(versions.length, 'version')}?`, '')}
          >
            Delete the subject
          </button>
        </WriteControls>
      </div>
      {before !== undefined && <p class="soft">Compared with version {before.version}:</p>}
      <Code key={version} before={before && formatSchema(before)} text={formatSchema(shown)} />
    </Card>
  );
}

const levels = ['NONE', 'BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE'];

function Compatibility({ subject }: { readonly subject: string }) {
  const address = path`/config/${pathName(subject)}`;
  const load = () => callApi<{ compatibilityLevel: string }>(`${address}?defaultToGlobal=true`);
  const { value, problem, reload } = useData(load, [subject]);
  const [error, run] = useAction();
  const change = (level: string) => run(() => callApi(address, 'PUT', { compatibility: level }).then(reload));
  return (
    <Card>
      <Problem text={error || problem} />
      <label>
        Compatibility of new versions
        <select
          value={value?.compatibilityLevel ?? ''}
          disabled={value === undefined}
          onChange={({ currentTarget }) => change(currentTarget.value)}
        >
          {value === undefined && <option value="">…</option>}
          {levels.map((level) => (
            <option key={level}>{level}</option>
          ))}
        </select>
      </label>
    </Card>
  );
}
