import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { HttpError } from '../../common/http-error.ts';

const isoTime = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(Z|[+-]\d\d:?\d\d)?)?$/;

/** A time in ISO 8601. Without a zone it is UTC, wherever the server runs. Undefined for any other text. */
export function timeIn(text: string): number | undefined {
  const found = isoTime.exec(text);
  if (found === null) return undefined;
  const isWithoutZone = text.length > 10 && found[1] === undefined;
  const timeMs = Date.parse(isWithoutZone ? `${text}Z` : text);
  // Negative timestamps have special meanings in ListOffsets.
  return Number.isNaN(timeMs) ? undefined : Math.max(0, timeMs);
}

/** An offset within a partition's range. */
export interface ChosenOffset extends TopicPartition {
  readonly offset: number;
  readonly start: number;
  readonly end: number;
}

/** Names that Kafka's own tools use for the two ends. */
const ends: Readonly<Record<string, 'earliest' | 'latest'>> = {
  earliest: 'earliest',
  '-2': 'earliest',
  latest: 'latest',
  '-1': 'latest',
};

/** Resolves `earliest`, `latest`, an offset or a time in each partition. Throws HttpError for any other text. */
export async function offsetsAt(
  client: Client,
  places: readonly TopicPartition[],
  text: string,
): Promise<ChosenOffset[]> {
  const at = (place: OffsetSpec) => client.admin.offsets(places.map((each) => ({ ...each, at: place })));
  const timestampMs = timeIn(text);
  const end = Object.hasOwn(ends, text) ? ends[text] : undefined;
  if (end === undefined && timestampMs === undefined && !/^\d{1,15}$/.test(text))
    throw new HttpError(422, `this is not an offset, a time, earliest or latest: ${text}`);
  const [starts, lasts, found] = await Promise.all([
    at('earliest'),
    at('latest'),
    timestampMs === undefined ? null : at({ timestampMs }),
  ]);
  return places.map(({ topic, partition }, index) => {
    const range = { start: starts[index]!.offset, end: lasts[index]!.offset };
    let offset = end === 'earliest' ? range.start : range.end;
    if (found !== null && found[index]!.offset >= 0) offset = found[index]!.offset;
    else if (found === null && end === undefined) offset = Number(text);
    return { topic, partition, ...range, offset: Math.min(range.end, Math.max(range.start, offset)) };
  });
}
