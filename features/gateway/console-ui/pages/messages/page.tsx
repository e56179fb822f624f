import { useEffect, useRef, useState } from 'preact/hooks';
import { WriteControls } from '../../caller.tsx';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { writeJson } from '../../json-text.ts';
import { Card, Loading, OmittedNotice, Problem } from '../../parts.tsx';
import { PositionValue, positionOf } from '../../place.tsx';
import { count } from '../../texts.ts';
import type { Message } from './message.ts';
import { MessageList } from './message-list.tsx';
import { type SearchQuery, useRecords } from './records.ts';
import { NewMessage } from './write.tsx';

export function Messages({ topic }: { readonly topic: string }) {
  const { shown, empty, offline, problem, isBusy, isLive, unfinished, start, goOn, showLast, exactly } =
    useRecords(topic);
  const [error, run] = useAction();
  /** The record to produce again. */
  const [draft, setDraft] = useState<Message>();
  const writeAgain = (message: Message) => run(async () => setDraft(await exactly(message)));
  return (
    <>
      <Search start={start} isBusy={isBusy} />
      <Problem text={problem || error} />
      <Card>
        <OmittedNotice reason="Not shown, because they are offline" names={offline} />
        {isLive && <p class="soft">Records appear as they are written, before their transactions commit or abort.</p>}
        {shown === undefined && problem === '' && <Loading />}
        {shown !== undefined && <MessageList messages={shown} empty={empty} writeAgain={writeAgain} />}
        {unfinished !== undefined && (
          <p>
            <button type="button" disabled={isBusy} onClick={goOn}>
              Continue
            </button>{' '}
            <span class="soft">{count(unfinished)} records scanned</span>
          </p>
        )}
        {shown !== undefined && shown.length > 0 && (
          <button type="button" onClick={() => download(topic, shown)}>
            Download these {shown.length}
          </button>
        )}
      </Card>
      <WriteControls needs="Write">
        <NewMessage
          key={draft && `${draft.partition} ${draft.offset}`}
          topic={topic}
          draft={draft}
          written={() => isLive || showLast()}
        />
      </WriteControls>
    </>
  );
}

const places = {
  last: 'the latest',
  live: 'now on, live',
  earliest: 'the beginning',
  offset: 'an offset',
  time: 'a time',
};

function Search({ start, isBusy }: { readonly start: (wanted: SearchQuery) => void; readonly isBusy: boolean }) {
  const [from, setFrom] = useState('last');
  const place = useRef<HTMLFormElement>(null);
  const search = (form: HTMLFormElement): void =>
    start({ from: positionOf(form), partition: fieldOf(form, 'partition'), filter: fieldOf(form, 'filter') });
  useEffect(() => search(place.current!), []);
  return (
    <Card>
      <form class="row" ref={place} onSubmit={onSubmit(search)}>
        <label>
          Show records from
          <select name="place" value={from} onChange={({ currentTarget }) => setFrom(currentTarget.value)}>
            {Object.entries(places).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <PositionValue kind={from} />
        <label>
          Partition
          <input name="partition" type="number" min="0" placeholder="all" />
        </label>
        <label class="wide">
          Filter
          <input name="filter" placeholder={'value.total > 100 && key ~ "eu-"'} />
        </label>
        <button type="submit" class="main" disabled={isBusy}>
          Show
        </button>
        <WriteControls needs="Write">
          <button type="button" onClick={() => document.querySelector<HTMLElement>('input[name=key]')?.focus()}>
            New record
          </button>
        </WriteControls>
      </form>
    </Card>
  );
}

function download(topic: string, messages: readonly Message[]): void {
  const lines = messages.map((message) => writeJson(message)).join('\n');
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([lines, '\n'], { type: 'application/x-ndjson' }));
  link.download = `${topic}.jsonl`;
  link.click();
  URL.revokeObjectURL(link.href);
}
