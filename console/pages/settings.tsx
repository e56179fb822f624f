import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { path } from '../addresses.ts';
import { ask } from '../api.ts';
import { Changes } from '../caller.tsx';
import { useAction, useData } from '../data.ts';
import { onSubmit, textIn } from '../forms.ts';
import { Card, Problem } from '../parts.tsx';
import { Table } from '../table.tsx';

interface Config {
  readonly name: string;
  readonly value: string | null;
  readonly is_read_only: boolean;
  readonly is_sensitive: boolean;
  readonly source: string;
}

const sources: Readonly<Record<string, string>> = {
  DYNAMIC_TOPIC_CONFIG: 'this topic',
  DYNAMIC_BROKER_CONFIG: 'this broker',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'all brokers',
  STATIC_BROKER_CONFIG: 'the broker’s file',
  DEFAULT_CONFIG: 'default',
};

interface SettingsProps {
  /** The route that lists them. */
  readonly route: () => Promise<string>;
  /** The source of values that were set here, and can be taken back. */
  readonly own: string;
}

/** Settings of a topic or of brokers, and where their values come from. */
export function Settings({ route, own }: SettingsProps) {
  const { value, problem, reload } = useData(async () => (await ask<{ data: Config[] }>(await route())).data, []);
  const [error, run, isBusy] = useAction();
  const [chosen, choose] = useState('');
  const [wanted, setWanted] = useState('');
  const send = (name: string, method: string, body?: object) =>
    run(async () => {
      await ask((await route()) + path`/${name}`, method, body);
      choose('');
      reload();
    });
  const rowOf = (config: Config) => {
    const { name, source, is_read_only: isFixed, is_sensitive: isSecret } = config;
    const shown = <pre class={source === own ? '' : 'soft'}>{isSecret ? 'hidden' : config.value}</pre>;
    return [
      <code>{name}</code>,
      chosen === name ? (
        <NewValue config={config} set={(text) => send(name, 'PUT', { value: text })} cancel={() => choose('')} />
      ) : (
        shown
      ),
      <span class="soft">{sources[source] ?? source.toLowerCase()}</span>,
      <Changes>
        <div class="actions">
          {source === own && (
            <button type="button" disabled={isBusy} onClick={() => send(name, 'DELETE')} aria-label={`Reset ${name}`}>
              Reset
            </button>
          )}
          {!isFixed && chosen !== name && (
            <button type="button" onClick={() => choose(name)} aria-label={`Change ${name}`}>
              Change
            </button>
          )}
        </div>
      </Changes>,
    ];
  };
  const found = value
    ?.filter(({ name, value: text }) => `${name} ${text ?? ''}`.toLowerCase().includes(wanted.toLowerCase()))
    .toSorted((a, b) => Number(b.source === own) - Number(a.source === own));
  return (
    <Card title="Settings">
      <Problem text={problem || error} />
      <div class="row">
        <label class="wide">
          Search
          <input type="search" value={wanted} onInput={({ currentTarget }) => setWanted(currentTarget.value)} />
        </label>
      </div>
      <Table heads={['Setting', 'Value', 'From', '']} rows={found?.map(rowOf)} empty="No matching settings." />
    </Card>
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
    </form>
  );
}
