import { useState } from 'preact/hooks';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { callApi } from '../../gateway/console-ui/api.ts';
import { WriteControls } from '../../gateway/console-ui/caller.tsx';
import { useAction, useData } from '../../gateway/console-ui/data.ts';
import { fieldOf, onSubmit } from '../../gateway/console-ui/forms.ts';
import { useDenialsOn } from '../../gateway/console-ui/page-access.tsx';
import { Card, NameLink, Problem, SuccessMessage, Time } from '../../gateway/console-ui/parts.tsx';
import { Table } from '../../gateway/console-ui/table.tsx';
import { purge, sendAll, sendOne } from './actions.tsx';
import { FailedRecord, type Letter, type LetterPosition, lettersAddress } from './letter.tsx';

interface Letters {
  readonly letters: readonly Letter[];
  readonly next: LetterPosition | null;
}

/** Creates the button for an action. */
type ButtonFor = (text: string, action: () => Promise<string>, kind?: string) => preact.JSX.Element;

const first: LetterPosition = { partition: 0, offset: 0 };
/** Every replay writes with this transactional ID. */
const replayId = 'millrace-dlq-replay';

export function DeadLettersPage({ topic }: { readonly topic: string }) {
  const [{ group, from }, setSearch] = useState({ group: '', from: first });
  const query = new URLSearchParams({ group, partition: String(from.partition), offset: String(from.offset) });
  const address = `${lettersAddress(topic)}?${query}`;
  const { value, problem, reload } = useData(() => callApi<Letters>(address), [address]);
  const [error, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  const denialOnId = useDenialsOn('transactionalId', [replayId], 'Write');
  const denialOnTopic = useDenialsOn('topic', [replaysTopic], 'Write');
  const denial = denialOnId(replayId) ?? denialOnTopic(replaysTopic);
  const button: ButtonFor = (text, action, kind = '') => {
    const act = async (): Promise<void> => {
      setDone('');
      // Reload after a failure too, since some dead letters may have been processed.
      setDone(await action().finally(reload));
    };
    return (
      <button type="button" class={kind} disabled={isBusy} onClick={() => run(act)}>
        {text}
      </button>
    );
  };
  const search = onSubmit((form) => {
    setSearch({ group: fieldOf(form, 'group'), from: first });
    reload();
  });
  return (
    <>
      <h2>{topic}</h2>
      <Problem text={problem || error} />
      <SuccessMessage text={done} />
      <Card title="Dead letters">
        <form class="row" onSubmit={search}>
          <label class="wide">
            Group
            <input name="group" placeholder="all" />
          </label>
          <button type="submit">Show</button>
        </form>
        {problem === '' && <LetterTable topic={topic} letters={value?.letters} button={button} denial={denial} />}
        {value?.next && (
          <button type="button" onClick={() => setSearch({ group, from: value.next! })}>
            Next page
          </button>
        )}
      </Card>
      {value !== undefined && <AllLetters topic={topic} group={group} button={button} denial={denial} />}
    </>
  );
}

interface TableProps {
  readonly topic: string;
  readonly letters: readonly Letter[] | undefined;
  readonly button: ButtonFor;
  /** Why the caller may not replay any dead letter. */
  readonly denial: string | undefined;
}

function LetterTable({ topic, letters, button, denial }: TableProps) {
  const targets = letters?.filter(({ refusal }) => refusal === null).map(({ target }) => target ?? '');
  const denialOn = useDenialsOn('topic', targets ?? [], 'Write');
  return (
    <Table
      heads={['Time', 'Group', 'Source', '#Deliveries', 'Cause', 'Replayed', 'Target', '']}
      rows={letters?.map((letter) => [
        <Time ms={letter.timestampMs} />,
        letter.group && <NameLink page="groups" name={letter.group} />,
        <FailedRecord key={`${letter.partition} ${letter.offset}`} topic={topic} letter={letter} />,
        letter.deliveryCount ?? '?',
        <span class="name">{letter.message}</span>,
        letter.replayedMs === null ? <span class="soft">no</span> : <Time ms={letter.replayedMs} />,
        <span class="name">
          {letter.target}
          {letter.refusal !== null && <span class="soft"> (refused: {letter.refusal})</span>}
        </span>,
        <WriteControls denial={denial ?? denialOn(letter.target ?? '')}>
          {letter.refusal === null &&
            button(letter.replayedMs === null ? 'Replay' : 'Replay again', () => sendOne(topic, letter))}
        </WriteControls>,
      ])}
      empty="No dead letters here."
    />
  );
}

function AllLetters({ topic, group, button, denial }: Omit<TableProps, 'letters'> & { readonly group: string }) {
  return (
    <WriteControls>
      <Card title="Bulk actions">
        <div class="row">
          <WriteControls denial={denial}>
            {button(group === '' ? 'Replay all' : 'Replay all for this group', () => sendAll(topic, group), 'main')}
          </WriteControls>
          <WriteControls needs="Delete">
            {button('Delete replayed', () => purge(topic, true))}
            {button('Delete all', () => purge(topic, false), 'danger')}
          </WriteControls>
        </div>
      </Card>
    </WriteControls>
  );
}
