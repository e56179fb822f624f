import { useEffect, useRef, useState } from 'preact/hooks';
import { path, relativeUrl } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { useAction } from '../../data.ts';
import { readJson } from '../../json-text.ts';
import type { Message } from './message.ts';

interface SearchResult {
  readonly records: readonly Message[];
  readonly scanned: number;
  readonly isWhole: boolean;
  readonly unavailablePartitions?: readonly string[];
  readonly next: Readonly<Record<string, number>>;
  /** The position from which a backward search resumes; absent if the search is complete. */
  readonly before?: string;
}

/** The search criteria. */
export interface SearchQuery {
  /** `last`, `live`, or a position that the server accepts. */
  readonly from: string;
  readonly partition: string;
  readonly filter: string;
}

export interface Records {
  /** Undefined until the first read completes. */
  readonly shown: readonly Message[] | undefined;
  /** The message to display if `shown` is empty. */
  readonly empty: string;
  readonly offline: readonly string[] | undefined;
  readonly problem: string;
  readonly isBusy: boolean;
  readonly isLive: boolean;
  /** The number of records that the last search scanned, if it can be resumed. */
  readonly unfinished: number | undefined;
  readonly start: (wanted: SearchQuery) => void;
  readonly goOn: () => void;
  /** Shows the latest matching records, including any just produced. */
  readonly showLast: () => void;
  /** Fetches a record with its original bytes, so that it can be produced again. */
  readonly exactly: (message: Message) => Promise<Message>;
}

const maxLive = 500;

const newestFirst = (a: Message, b: Message): number => b.timestamp - a.timestamp || b.offset - a.offset;

/** Reads records of a topic, and follows it live. */
export function useRecords(topic: string): Records {
  const [found, setFound] = useState<SearchResult>();
  const [shown, setShown] = useState<readonly Message[]>();
  const [isLive, setLive] = useState(false);
  const [problem, run, isBusy] = useAction();
  const source = useRef<EventSource | undefined>(undefined);
  const wanted = useRef<SearchQuery>({ from: 'last', partition: '', filter: '' });
  const address = path`/console/api/topics/${topic}/messages`;
  const query = (from: string): URLSearchParams => {
    const { partition, filter } = wanted.current;
    return new URLSearchParams({ from, filter, readable: 'true', ...(partition !== '' && { partition }) });
  };
  const read = (from: string, isMore: boolean, more = '') =>
    run(async () => {
      const response = await callApi<SearchResult>(`${address}?${query(from)}${more}`);
      const records = from === 'last' ? response.records.toSorted(newestFirst) : response.records;
      setFound(response);
      setShown((before = []) => (isMore ? [...before, ...records] : records));
    });
  const stop = (): void => {
    source.current?.close();
    source.current = undefined;
  };
  const start = (next: SearchQuery): void => {
    stop();
    wanted.current = next;
    setLive(next.from === 'live');
    if (next.from !== 'live') {
      read(next.from, false);
      return;
    }
    setFound(undefined);
    setShown([]);
    source.current = new EventSource(relativeUrl(`${path`/topics/${topic}/events`}?${query('latest')}`));
    source.current.onmessage = ({ data }) =>
      setShown((now = []) => [readJson(data) as Message, ...now].slice(0, maxLive));
  };
  useEffect(() => stop, []);
  const goOn = (): void => {
    if (found!.before !== undefined) {
      read('last', true, `&before=${found!.before}`);
      return;
    }
    const places = Object.entries(found!.next).map(([partition, offset]) => `${partition}:${offset}`);
    read(places.join(','), true);
  };
  const exactly = async ({ partition, offset }: Message): Promise<Message> => {
    const place = new URLSearchParams({ partition: `${partition}`, from: `${offset}`, limit: '1', original: 'true' });
    const [record] = (await callApi<SearchResult>(`${address}?${place}`)).records;
    if (record?.offset !== offset) throw new Error('The record no longer exists.');
    return record;
  };
  const showLast = (): void => start({ ...wanted.current, from: 'last' });
  const unfinished = found === undefined || (found.isWhole && found.before === undefined) ? undefined : found.scanned;
  const empty = emptyText(isLive, unfinished !== undefined, wanted.current.filter !== '');
  const offline = found?.unavailablePartitions;
  return { shown, empty, offline, problem, isBusy, isLive, unfinished, start, goOn, showLast, exactly };
}

function emptyText(isLive: boolean, isUnfinished: boolean, hasFilter: boolean): string {
  if (isLive) return 'Waiting for records…';
  if (isUnfinished) return 'Nothing found so far. The search is not finished.';
  return hasFilter ? 'No record matches the filter.' : 'No records here.';
}
