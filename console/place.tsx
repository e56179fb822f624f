import { useState } from 'preact/hooks';
import { fieldOf } from './forms.ts';

/** Labels for positions in a topic, keyed by the server's name for them. */
const places = { earliest: 'the beginning', latest: 'the end', offset: 'an offset', time: 'a time' } as const;
export type PlaceKind = keyof typeof places;

interface PlaceProps {
  readonly label: string;
  readonly kinds: readonly PlaceKind[];
}

/** Fields for a position in a topic. `placeOf` reads them. */
export function Place({ label, kinds }: PlaceProps) {
  const [kind, setKind] = useState(kinds[0]!);
  return (
    <>
      <label>
        {label}
        <select name="place" value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value as PlaceKind)}>
          {kinds.map((each) => (
            <option key={each} value={each}>
              {places[each]}
            </option>
          ))}
        </select>
      </label>
      <PlaceValue kind={kind} />
    </>
  );
}

/** The offset or time field, if the position needs one. */
export function PlaceValue({ kind }: { readonly kind: string }) {
  if (kind === 'offset') {
    return (
      <label>
        Offset
        <input name="offset" type="number" min="0" required />
      </label>
    );
  }
  return kind === 'time' ? (
    <label>
      Time
      <input name="time" type="datetime-local" step="1" required />
    </label>
  ) : null;
}

/** The entered position in the server's format. Times are sent in UTC, since the server's time zone may differ. */
export function placeOf(form: HTMLFormElement): string {
  const kind = fieldOf(form, 'place');
  if (kind === 'offset') return fieldOf(form, 'offset');
  return kind === 'time' ? new Date(fieldOf(form, 'time')).toISOString() : kind;
}
