/** The lists of the overview. */
import type { ComponentChildren } from 'preact';
import {
  type BrokerHealth,
  type CertificateHealth,
  type HealthReport,
  isUnknown,
  type Unknown,
} from '../../../console/health/report.ts';
import { useIsComplete } from '../../page-access.tsx';
import { Bar, Card, NameLink, Tag } from '../../parts.tsx';
import { bytes, count, pluralize, time } from '../../texts.ts';

type Row = readonly [name: ComponentChildren, figure: ComponentChildren];

interface Listed {
  readonly rows: readonly Row[];
  /** Explains an empty or incomplete list. */
  readonly note: string;
}

interface PanelProps<Part> {
  readonly title: string;
  readonly part: Part | Unknown;
  readonly list: (part: Part) => Listed;
}

function Panel<Part>({ title, part, list }: PanelProps<Part>) {
  const { rows, note } = isUnknown(part) ? { rows: [], note: `Unknown. ${part.unknown}` } : list(part);
  return (
    <Card title={title}>
      {rows.length > 0 && (
        <ul class="pairs">
          {rows.map(([name, figure], index) => (
            <li key={index}>
              <span>{name}</span> <span>{figure}</span>
            </li>
          ))}
        </ul>
      )}
      {note !== '' && <p class="explanation">{note}</p>}
    </Card>
  );
}

export function LaggingGroups({ groups }: Pick<HealthReport, 'groups'>) {
  const visible = useIsComplete() ? '' : 'visible ';
  return (
    <Panel
      title="Highest lag"
      part={groups}
      list={({ lagging, unknownCount }) => ({
        rows: lagging.map(({ name, state, lag }) => [
          <NameLink page="groups" name={name} />,
          <>
            {state === 'Empty' && (
              <Tag kind="warn" title="The group has no members.">
                empty
              </Tag>
            )}{' '}
            {count(lag)}
          </>,
        ]),
        note:
          unknownCount > 0
            ? `The lag of ${pluralize(unknownCount, 'group')} is unknown or hidden from you.`
            : lagging.length === 0
              ? `No ${visible}group has any lag.`
              : '',
      })}
    />
  );
}

export function DeadLetters({ deadLetters }: Pick<HealthReport, 'deadLetters'>) {
  const visible = useIsComplete() ? '' : 'visible ';
  return (
    <Panel
      title="Dead letters"
      part={deadLetters}
      list={({ topics, moreCount, unknownCount }) => ({
        rows: topics.map((each) => [<NameLink page="dead-letters" name={each.topic} />, count(each.count)]),
        note: [
          topics.length + moreCount + unknownCount === 0 ? `No ${visible}topic holds dead letters.` : '',
          moreCount > 0 ? `There are more in ${pluralize(moreCount, 'other topic')}.` : '',
          unknownCount > 0 ? `You are not authorized to check ${pluralize(unknownCount, 'topic')}.` : '',
        ]
          .join(' ')
          .trim(),
      })}
    />
  );
}

const maxDisks = 5;

/** `share` orders the rows, so a disk with a problem counts as fuller than any other. */
function diskRows({ id, isUp, disks }: BrokerHealth): { share: number; row: Row }[] {
  const name = <a href="#/brokers">Broker {id}</a>;
  if (isUnknown(disks))
    return [{ share: 2, row: [name, isUp ? <span title={disks.unknown}>?</span> : <Tag kind="bad">down</Tag>] }];
  return disks.map(({ path, state, totalBytes, usableBytes }) => {
    if (state !== 'online')
      return {
        share: 2,
        row: [
          name,
          <Tag kind="bad" title={path}>
            {state}
          </Tag>,
        ],
      };
    if (!totalBytes || usableBytes === null) return { share: 1, row: [name, '?'] };
    const share = 1 - usableBytes / totalBytes;
    const bar = (
      <span title={`${path}: ${bytes(usableBytes)} free`}>
        <Bar share={share} label={`Disk usage of ${path} on broker ${id}`} isUsage />
      </span>
    );
    return { share, row: [name, bar] };
  });
}

export function Disks({ brokers }: Pick<HealthReport, 'brokers'>) {
  const list = (known: readonly BrokerHealth[]): Listed => {
    const all = known.flatMap(diskRows).sort((a, b) => Math.floor(100 * b.share) - Math.floor(100 * a.share));
    const unknown = known
      .filter(({ isUp }) => isUp)
      .map(({ disks }) => disks)
      .find(isUnknown);
    const more = all.length > maxDisks ? `These are the fullest of ${all.length}.` : '';
    return { rows: all.slice(0, maxDisks).map(({ row }) => row), note: unknown?.unknown ?? more };
  };
  return <Panel title="Disks" part={brokers} list={list} />;
}

const dayMs = 86_400_000;

export function Certificates({ certificates, atMs }: Pick<HealthReport, 'certificates' | 'atMs'>) {
  const list = ({ earliest, count: all, unsupportedBrokers }: CertificateHealth): Listed => ({
    rows: earliest.map(({ subject, notAfterMs, isDue, brokers }) => [
      <span class="certificate" title={`${subject}, on broker ${brokers.join(', ')}`}>
        {subject}
      </span>,
      <Tag
        kind={notAfterMs <= atMs ? 'bad' : isDue ? 'warn' : 'plain'}
        title={`Valid until ${time(notAfterMs).slice(0, 16)}`}
      >
        {notAfterMs <= atMs ? 'expired' : pluralize(Math.floor((notAfterMs - atMs) / dayMs), 'day')}
      </Tag>,
    ]),
    note:
      unsupportedBrokers.length > 0
        ? `Unknown on ${pluralize(unsupportedBrokers.length, 'broker')}, because Apache Kafka does not report them.`
        : all === 0
          ? 'No running broker uses a certificate.'
          : all > earliest.length
            ? `These expire first, of ${all}.`
            : '',
  });
  return <Panel title="Certificate expiry" part={certificates} list={list} />;
}
