import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { confirmAction } from '../agreement.tsx';
import { callApi } from '../api.ts';
import { WriteControls } from '../caller.tsx';
import { useAction, useData } from '../data.ts';
import { fieldOf, onSubmit, textIn } from '../forms.ts';
import { Card, Loaded, Problem, Tag } from '../parts.tsx';
import { plainDocumentation, readableValue, toConfigUnit, unitHint } from '../setting-text.ts';
import { Table } from '../table.tsx';

export interface Config {
  readonly name: string;
  readonly value: string | null;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  readonly source: string;
  readonly documentation: string | null;
}

const sources: Readonly<Record<string, string>> = {
  topic: 'this topic',
  group: 'this group',
  broker: 'this broker',
  allBrokers: 'all brokers',
  file: 'the broker’s file',
};

interface Resource {
  readonly type: 'topic' | 'broker' | 'group';
  /** Empty for all brokers. */
  readonly name: string;
}

export const configsAddress = ({ type, name }: Resource, more = {}): string =>
  `/console/api/configs?${new URLSearchParams({ type, name, ...more })}`;

/** Settings of a topic, a group or brokers, and where their values come from. `warning` is part of each confirmation. */
export function Settings({ warning = '', ...resource }: Resource & { readonly warning?: string }) {
  const data = useData(() => callApi<readonly Config[]>(configsAddress(resource)), []);
  const [problem, run, isBusy] = useAction();
  const [chosen, choose] = useState('');
  const [wanted, setWanted] = useState('');
  const own = resource.name === '' ? 'allBrokers' : resource.type;
  /** A null `text` resets the config. */
  const change = (key: string, text: string | null) =>
    run(async () => {
      const value = text === null ? null : toConfigUnit(key, text);
      const before = data.value?.find(({ name }) => name === key);
      if (!(await confirmChange(resource, key, before, value, warning))) return;
      const address = configsAddress(resource, { key });
      await (value === null ? callApi(address, 'DELETE') : callApi(address, 'PUT', { value }));
      choose('');
      data.reload();
    });
  const rowOf = (config: Config) => {
    const { name, source } = config;
    return [
      <DocumentedName config={config} />,
      chosen === name ? (
        <NewValue config={config} set={(text) => change(name, text)} cancel={() => choose('')} />
      ) : (
        <Value name={name} value={config.isSensitive ? 'hidden' : config.value} />
      ),
      <Tag kind={source === own ? 'good' : 'plain'}>{sources[source] ?? source}</Tag>,
      <WriteControls needs="AlterConfigs">
        <div class="actions">
          {source === own && (
            <button type="button" disabled={isBusy} onClick={() => change(name, null)} aria-label={`Reset ${name}`}>
              Reset
            </button>
          )}
          {!config.isReadOnly && chosen !== name && (
            <button type="button" onClick={() => choose(name)} aria-label={`Change ${name}`}>
              Change
            </button>
          )}
        </div>
      </WriteControls>,
    ];
  };
  const found = (configs: readonly Config[]) =>
    configs
      .filter(({ name, value }) => `${name} ${value ?? ''}`.toLowerCase().includes(wanted.trim().toLowerCase()))
      .toSorted((a, b) => Number(b.source === own) - Number(a.source === own) || a.name.localeCompare(b.name));
  return (
    <Card title="Settings">
      <Problem text={problem} />
      <Search setWanted={setWanted} />
      <Loaded data={data}>
        {(configs) => (
          <div class="settings">
            <Table
              heads={['Setting', 'Value', 'From', '']}
              rows={found(configs).map(rowOf)}
              empty="No matching settings."
            />
          </div>
        )}
      </Loaded>
      <WriteControls needs="AlterConfigs">{data.value !== undefined && <OtherSetting set={change} />}</WriteControls>
    </Card>
  );
}

function confirmChange(
  { type, name }: Resource,
  key: string,
  before: Config | undefined,
  value: string | null,
  warning: string,
) {
  const isSecret = before?.isSensitive ?? /password|secret|jaas|\.key$/.test(key);
  const shown = (text: string | null) => <Value name={key} value={isSecret ? 'hidden' : text} />;
  return confirmAction({
    title: `${value === null ? 'Reset' : 'Change'} ${key} of ${name === '' ? 'all brokers' : `${type} ${name}`}?`,
    action: value === null ? 'Reset it' : 'Change it',
    children: (
      <>
        <Problem text={warning} />
        <Table
          heads={['Now', 'New']}
          rows={[[shown(before?.value ?? null), value === null ? 'the inherited value' : shown(value)]]}
          empty=""
        />
        {key.includes('retention') && (
          <p class="soft">If you lower the limit, records beyond it are deleted within minutes.</p>
        )}
      </>
    ),
  });
}

function Search({ setWanted }: { readonly setWanted: (text: string) => void }) {
  return (
    <div class="row">
      <label class="wide">
        Search
        <input type="search" onInput={({ currentTarget }) => setWanted(currentTarget.value)} />
      </label>
    </div>
  );
}

/** Apache Kafka's config documentation can be very long, so text beyond this length is collapsed. */
const maxUnfolded = 200;

function DocumentedName({ config: { name, documentation } }: { readonly config: Config }) {
  const text = plainDocumentation(documentation ?? '');
  const end = text.length > maxUnfolded ? text.indexOf('. ') + 1 : 0;
  return (
    <>
      <code class="name">{name}</code> {name.startsWith('millrace.') && <Tag kind="plain">Millrace only</Tag>}
      {end === 0 ? (
        <div class="explanation">{text}</div>
      ) : (
        <details class="explanation">
          <summary>{text.slice(0, end)}</summary>
          {text.slice(end)}
        </details>
      )}
    </>
  );
}

export function Value({ name, value }: { readonly name: string; readonly value: string | null }) {
  const readable = readableValue(name, value);
  if (value === null || value === '') return <span class="soft">{value === null ? 'not set' : 'empty'}</span>;
  return readable === null ? (
    <pre>{value}</pre>
  ) : (
    <>
      {readable} <code class="explanation">{value}</code>
    </>
  );
}

interface NewValueProps {
  readonly config: Config;
  readonly set: (text: string) => unknown;
  readonly cancel: () => void;
}

function NewValue({ config, set, cancel }: NewValueProps) {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => field.current!.focus(), []);
  return (
    <form class="row" onSubmit={onSubmit((form) => set(textIn(form, 'value')))}>
      <input
        ref={field}
        class="wide"
        name="value"
        aria-label={`New value of ${config.name}`}
        defaultValue={config.value ?? ''}
      />
      <button type="submit" class="main">
        Set
      </button>
      <button type="button" onClick={cancel}>
        Cancel
      </button>
      <span class="explanation">{unitHint(config.name)}</span>
    </form>
  );
}

/** Brokers list some configs only once they are set, and initially list no cluster-wide defaults. */
function OtherSetting({ set }: { readonly set: (key: string, text: string) => unknown }) {
  return (
    <details>
      <summary>Set a setting that is not listed</summary>
      <form class="row opened" onSubmit={onSubmit((form) => set(fieldOf(form, 'key'), textIn(form, 'value')))}>
        <label class="wide">
          Setting name
          <input name="key" required />
        </label>
        <label class="wide">
          Setting value
          <input name="value" />
        </label>
        <button type="submit">Add the setting</button>
      </form>
    </details>
  );
}
