import { useState } from 'preact/hooks';
import { groupAddress } from '../../addresses.ts';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Problem, SuccessMessage } from '../../parts.tsx';
import { toConfigUnit } from '../../setting-text.ts';
import { Table } from '../../table.tsx';
import { type Config, configsAddress, Settings, Value } from '../settings.tsx';

const deadLetterKey = 'errors.deadletterqueue.topic.name';

/** The most important share group configs, by key. */
const fields: Readonly<Record<string, { readonly label: string; readonly choices?: readonly string[] }>> = {
  'share.auto.offset.reset': { label: 'Start from', choices: ['earliest', 'latest'] },
  'share.delivery.count.limit': { label: 'Delivery attempts' },
  'share.record.lock.duration.ms': { label: 'Lock duration (ms)' },
  'millrace.share.retry.backoff.ms': { label: 'Backoff (ms, Millrace only)' },
  [deadLetterKey]: { label: 'Dead-letter topic (dlq.…)' },
  'errors.deadletterqueue.copy.record.enable': { label: 'Copy the record there', choices: ['true', 'false'] },
};

export function GroupSettings({ name }: { readonly name: string }) {
  const [round, setRound] = useState(0);
  return (
    <>
      <WriteControls needs="AlterConfigs">
        <QueueForm group={name} saved={() => setRound(round + 1)} />
      </WriteControls>
      <Settings key={round} type="group" name={name} />
    </>
  );
}

/** Empty fields keep their values. */
function QueueForm({ group, saved }: { readonly group: string; readonly saved: () => void }) {
  // A failure is not shown here, because the settings table below makes the same request and reports it.
  const { value, reload } = useData(
    () => callApi<readonly Config[]>(configsAddress({ type: 'group', name: group })),
    [],
  );
  const [problem, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  const submit = onSubmit((form) =>
    run(async () => {
      setDone('');
      const entries = Object.keys(fields)
        .map((key) => [key, toConfigUnit(key, fieldOf(form, key))] as const)
        .filter(([, text]) => text !== '');
      if (entries.length === 0) throw new Error('Fill in at least one field.');
      const configs = Object.fromEntries(entries);
      const children = (
        <>
          <Table
            heads={['Setting', 'New value']}
            rows={entries.map(([key, text]) => [<code class="name">{key}</code>, <Value name={key} value={text} />])}
            empty=""
          />
          {deadLetterKey in configs && <p class="soft">The dead-letter topic is created if it does not exist.</p>}
        </>
      );
      if (!(await confirmAction({ title: `Configure the queue ${group}?`, action: 'Configure it', children }))) return;
      await callApi(groupAddress(group, '/queue'), 'PUT', { configs });
      form.reset();
      setDone(`The queue is configured. Share consumers with group.id=${group} use these settings.`);
      reload();
      saved();
    }),
  );
  if (value === undefined) return null;
  const now = (key: string): string => value.find(({ name }) => name === key)?.value || 'none';
  return (
    <Card title="Queue (share group)">
      <Problem text={problem} />
      <form onSubmit={submit}>
        <div class="fields">
          {Object.entries(fields).map(([key, { label, choices }]) => (
            <label key={key} for={key}>
              {label}
              {choices === undefined ? (
                <input id={key} name={key} placeholder={now(key)} />
              ) : (
                <select id={key} name={key}>
                  <option value="">unchanged</option>
                  {choices.map((choice) => (
                    <option key={choice}>{choice}</option>
                  ))}
                </select>
              )}
            </label>
          ))}
        </div>
        <button type="submit" class="main" disabled={isBusy}>
          Save the queue
        </button>
      </form>
      {done !== '' && <SuccessMessage text={done} />}
    </Card>
  );
}
